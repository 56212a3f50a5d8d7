//go:build !portable

package disk

import "golang.org/x/sys/unix"

// A brief holder marks the directory with a shared record lock, which is independent of the flock. The mark
// is set before the flock and ends after it, with the descriptor, so a crash leaves nothing behind.

func lockBriefly(dir string) (*dirLock, error) {
	d, err := openDir(dir)
	if err != nil {
		return nil, err
	}
	_ = unix.FcntlFlock(d.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_RDLCK}) // without it nobody waits
	return lockOpenDir(d, dir)
}

func heldBriefly(dir string) bool {
	d, err := openDir(dir)
	if err != nil {
		return false
	}
	defer d.Close()
	mark := unix.Flock_t{Type: unix.F_WRLCK}
	return unix.FcntlFlock(d.Fd(), unix.F_OFD_GETLK, &mark) == nil && mark.Type != unix.F_UNLCK
}

// MarkServed shows other processes that a server applies the policies of the streams in root, although it keeps few
// of them locked. A root is no stream, so it can have the same mark.
func MarkServed(root string) (unmark func()) {
	d, err := openDir(root)
	if err != nil {
		return func() {}
	}
	_ = unix.FcntlFlock(d.Fd(), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_RDLCK}) // without it nobody is asked
	return func() { _ = d.Close() }
}

// Served reports whether root has the mark of MarkServed.
func Served(root string) bool { return heldBriefly(root) }
