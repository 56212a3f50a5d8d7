//go:build !portable

package disk

import "golang.org/x/sys/unix"

// InPlace is by the type of the file system.
func (f *osFile) InPlace() bool {
	switch f.system() {
	case unix.EXT4_SUPER_MAGIC, unix.TMPFS_MAGIC, unix.RAMFS_MAGIC:
		return true
	}
	return false
}

// system returns the type of the file system, or 0 where it doesn't tell.
func (f *osFile) system() uint32 {
	var s unix.Statfs_t
	err := unix.EBADF
	if cerr := f.raw.Control(func(fd uintptr) {
		err, _ = uninterrupted(func() error { return unix.Fstatfs(int(fd), &s) }).(unix.Errno)
	}); cerr != nil || err != 0 {
		return 0
	}
	return uint32(s.Type) // it is signed where words have 32 bits
}
