//go:build unix

package ctxio

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"example.com/ledger/internal/descriptors"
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

// poll waits until src has something, its end or an error included, or ended has: then
// the error is that of ctx.
func poll(ctx context.Context, src, ended int32) error {
	for {
		fds := []unix.PollFd{{Fd: src, Events: unix.POLLIN}, {Fd: ended, Events: unix.POLLIN}}
		_, err := unix.Poll(fds, -1)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return err
		case fds[0].Revents != 0:
			return nil
		case fds[1].Revents != 0:
			return ctx.Err()
		}
	}
}
