//go:build !portable

package disk

import (
	"io/fs"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

func (f *osFile) Sync() error {
	f.counted()
	return Classify(f.f.Sync())
}

// A dataSync is one fdatasync under way. They are kept in a pool, so that a
// commit allocates nothing.
type dataSync struct {
	err  error
	stat unix.Statx_t
	run  func(fd uintptr)
}

var dataSyncs = sync.Pool{New: func() any {
	s := new(dataSync)
	s.run = func(fd uintptr) {
		s.err = uninterrupted(func() error { return unix.Fdatasync(int(fd)) })
		if s.err == nil && s.unlinked(fd) {
			s.err = ErrUnlinked
		}
	}
	return s
}}

var noPath [1]byte

// unlinked reports whether a file has no name any more. It asks for nothing else: since
// Linux 6.13 the next write after a question for times is a change of metadata, which
// would make each sync a third slower.
func (s *dataSync) unlinked(fd uintptr) bool {
	_, _, errno := unix.Syscall6(unix.SYS_STATX, fd, uintptr(unsafe.Pointer(&noPath)),
		unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, unix.STATX_NLINK, uintptr(unsafe.Pointer(&s.stat)), 0)
	return errno == 0 && s.stat.Nlink == 0
}

// DataSync fails with ErrUnlinked for a file that has no name any more: who deletes a
// directory under its writer, to restore another in its place, must not be told that
// records are safe.
//
// It keeps the descriptor from being closed, and its number from being
// used again, until the call is back.
func (f *osFile) DataSync() error {
	f.counted()
	s := dataSyncs.Get().(*dataSync)
	var err error
	if f.raw.Control(s.run) != nil { // run wasn't called
		err = fs.ErrClosed
	} else {
		err = s.err
	}
	dataSyncs.Put(s)
	if err != nil {
		return Classify(&fs.PathError{Op: "fdatasync", Path: f.f.Name(), Err: err})
	}
	return nil
}
