//go:build unix

package terminal

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// InBackground reports whether the system would stop this process for reading a terminal, as it does after & or
// under timeout.
func InBackground(f *os.File) bool {
	foreground, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP)
	own, _ := unix.Getpgid(0) // a process may always ask for its own
	return err == nil && foreground != own
}

// discardInput drops the keys that wait in a terminal in raw mode. It gives up on a program that never stops typing.
func discardInput(f *os.File) {
	const readsMax = 64
	var keys [4096]byte
	for range readsMax {
		waiting := []unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLIN}}
		_, err := unix.Poll(waiting, 0)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil || waiting[0].Revents != unix.POLLIN {
			return
		}
		_, _ = f.Read(keys[:]) // the next read reports a failure too
	}
}

// interruptJob does what Ctrl-C does outside raw mode, so that a script ends with its command.
func interruptJob(f *os.File) {
	if foreground, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP); err == nil && foreground > 1 {
		_ = unix.Kill(-foreground, syscall.SIGINT) // the key also ends the line
	}
}
