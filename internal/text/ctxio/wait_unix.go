//go:build unix

package ctxio

import (
	"context"
	"io"
	"os"
	"syscall"

	"example.com/ledger/internal/base/descriptors"
)

// waiter returns a function that waits until a file can be read without waiting, or ctx
// has ended and it can't. Both results are nil for what isn't a file.
func waiter(ctx context.Context, src io.ReadCloser) (wait func() error, stop func()) {
	f, ok := src.(syscall.Conn)
	if !ok {
		return nil, nil
	}
	conn, err := f.SyscallConn()
	if err != nil {
		return nil, nil
	}
	descriptors.Reserve()
	// The pipe's other end is closed when ctx ends, which ends the wait for it.
	ended, end, err := os.Pipe()
	if err != nil {
		return nil, nil
	}
	if !canPoll(conn, ended) {
		ended.Close()
		end.Close()
		return nil, nil
	}
	undo := context.AfterFunc(ctx, func() { end.Close() })
	wait = func() error {
		var err error
		if cerr := conn.Control(func(fd uintptr) {
			err = poll(ctx, int32(fd),
				int32(ended.Fd()))
		}); cerr != nil {
			return cerr
		}
		return err
	}
	return wait, func() {
		if undo() {
			end.Close()
		}
		ended.Close()
	}
}
