//go:build unix

package descriptors

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// standard is the number of standard descriptors: input, output and error.
const standard = 3

// Reserve puts the null device on each standard descriptor that is closed, so that no file or socket gets it.
func Reserve() {
	for fd := range uintptr(standard) {
		if _, err := unix.FcntlInt(fd, unix.F_GETFD, 0); err == nil {
			continue
		}
		filler, err := unix.Open(os.DevNull, unix.O_RDWR, 0)
		if err != nil { // a chroot may lack it, and nothing can be written to a directory either
			filler, err = unix.Open("/", unix.O_RDONLY, 0)
		}
		if err == nil && filler >= standard { // another thread was faster
			_ = unix.Close(filler)
		}
	}
}

// IsStandard reports whether an open file or socket has the descriptor 0, 1 or 2.
func IsStandard(c syscall.Conn) (is bool) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { is = fd < standard }) // a closed one has none
	}
	return is
}

func duplicate(f *os.File) (*os.File, error) {
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, standard)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: f.Name(), Err: err}
	}
	return os.NewFile(uintptr(fd), f.Name()), nil
}
