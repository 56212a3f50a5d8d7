//go:build unix

package terminal

import (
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

// interruptJob does what Ctrl-C does outside raw mode, so that a script ends with its command.
func interruptJob(f *os.File) {
	if foreground, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP); err == nil && foreground > 1 {
		_ = unix.Kill(-foreground, syscall.SIGINT) // the key also ends the line
	}
}
