//go:build unix && !darwin && !portable

package ctxio

import (
	"context"
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

func canPoll(syscall.RawConn, *os.File) bool { return true }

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
