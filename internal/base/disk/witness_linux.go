//go:build !portable

package disk

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// This file has what a reader asks of a file that another process writes. None of it needs write access.

// markAt is the byte that a mark locks. No file has it, so a file system with mandatory locks stops nobody.
const markAt = 1 << 30

// Mark takes a shared record lock. It belongs to the description, so it is seen in this process and in every container.
func (f *osFile) Mark() error {
	return f.control("mark", func(fd uintptr) error {
		return unix.FcntlFlock(fd, unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_RDLCK, Start: markAt, Len: 1})
	})
}

// A markQuery is the state of Marked. It is kept, so that an idle tail allocates nothing.
type markQuery struct {
	mu   sync.Mutex
	lock unix.Flock_t
	err  error
	run  func(fd uintptr)
}

// Marked asks whether an exclusive lock would be refused, and takes none.
func (f *osFile) Marked() (bool, error) {
	query := &f.markQuery
	query.mu.Lock()
	defer query.mu.Unlock()
	if query.run == nil {
		query.run = func(fd uintptr) { query.err = unix.FcntlFlock(fd, unix.F_OFD_GETLK, &query.lock) }
	}
	query.lock = unix.Flock_t{Type: unix.F_WRLCK, Start: markAt, Len: 1}
	err := f.raw.Control(query.run)
	if err := cmp.Or(err, query.err); err != nil {
		return false, &fs.PathError{Op: "find mark", Path: f.f.Name(), Err: err}
	}
	return query.lock.Type != unix.F_UNLCK, nil
}

// Confirm reads past the page cache, which keeps the bytes of a failed sync and no longer tries to write them.
func (f *osFile) Confirm(want []byte) error {
	system := f.system()
	inMemory := system == unix.TMPFS_MAGIC || system == unix.RAMFS_MAGIC
	return f.control("confirm", func(fd uintptr) error {
		err := uninterrupted(func() error { return unix.Fdatasync(int(fd)) })
		neverWritten := errors.Is(err, unix.EINVAL) // an image, such as squashfs
		if inMemory || neverWritten {
			return compare(int(fd), want)
		}
		if err != nil {
			return err
		}
		flags, err := unix.FcntlInt(fd, unix.F_GETFL, 0)
		if err != nil {
			return err
		}
		if _, err := unix.FcntlInt(fd, unix.F_SETFL, flags|unix.O_DIRECT); err != nil {
			return errors.Join(errors.ErrUnsupported, err)
		}
		if readsCache(int(fd), system == unix.EXT4_SUPER_MAGIC) {
			err = errors.ErrUnsupported
		} else {
			err = compare(int(fd), want)
		}
		_, restoreErr := unix.FcntlInt(fd, unix.F_SETFL, flags)
		return cmp.Or(err, restoreErr)
	})
}

// readsCache reports whether a description with O_DIRECT still reads the page cache, as on ext4 with encryption or
// data=journal.
func readsCache(fd int, ext4 bool) bool {
	var stat unix.Statx_t
	err := unix.Statx(fd, "", unix.AT_EMPTY_PATH, unix.STATX_DIOALIGN, &stat)
	if err == nil && stat.Mask&unix.STATX_DIOALIGN != 0 {
		return stat.Dio_offset_align == 0
	}
	if !ext4 { // others, such as btrfs and NFS, have direct I/O and accept the read below
		return false
	}
	// Before Linux 6.1 only a trial tells: direct I/O refuses a read that is not aligned.
	var probe [1]byte
	_, err = unix.Pread(fd, probe[:], 1)
	return err == nil
}

// compare returns ErrNotStored unless the file begins with want. Its reads are aligned as O_DIRECT requires.
func compare(fd int, want []byte) error {
	step := 64 * os.Getpagesize()
	buf, err := unix.Mmap(-1, 0, step, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Munmap(buf) }() // it is only memory
	for off := 0; off < len(want); off += step {
		var n int
		err := uninterrupted(func() (err error) {
			n, err = unix.Pread(fd, buf, int64(off))
			return err
		})
		if err != nil {
			return err
		}
		if !bytes.HasPrefix(buf[:n], want[off:min(off+step, len(want))]) {
			return ErrNotStored
		}
	}
	return nil
}

// control calls do with the descriptor, which stays open meanwhile.
func (f *osFile) control(op string, do func(fd uintptr) error) error {
	var failure error
	err := f.raw.Control(func(fd uintptr) { failure = do(fd) })
	if err := cmp.Or(err, failure); err != nil {
		return Classify(&fs.PathError{Op: op, Path: f.f.Name(), Err: err})
	}
	return nil
}
