//go:build unix && (darwin || portable)

package ctxio

import (
	"context"
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// canPoll reports whether both descriptors fit into the sets of select.
func canPoll(src syscall.RawConn, ended *os.File) (fit bool) {
	err := src.Control(func(fd uintptr) { fit = max(fd, ended.Fd()) < unix.FD_SETSIZE })
	return err == nil && fit
}

// poll waits until src has data, its end or an error. If ended is ready first, the error is that of ctx. The call poll
// of macOS does not report the end of a named pipe, but select does.
func poll(ctx context.Context, src, ended int32) error {
	for {
		var ready unix.FdSet
		ready.Set(int(src))
		ready.Set(int(ended))
		_, err := unix.Select(int(max(src, ended))+1, &ready, nil, nil, nil)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return err
		case ready.IsSet(int(src)):
			return nil
		case ready.IsSet(int(ended)):
			return ctx.Err()
		}
	}
}
