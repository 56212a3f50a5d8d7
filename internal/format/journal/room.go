package journal

import (
	"errors"
	"io"
	"sync/atomic"
	"unsafe"

	"example.com/ledger/internal/base/disk"
)

// A RoomError is a frame that was not written, nor any part of it: the file system writes
// to other blocks than those that the file has, and there are none. It can be tried again.
type RoomError struct{ Err error }

func (e *RoomError) Error() string { return e.Err.Error() }

// Unwrap returns the system's error, which is disk.ErrNoSpace.
func (e *RoomError) Unwrap() error { return e.Err }

// pageSize is the smallest unit in which a system makes room for what is stored.
const pageSize = 4096

// Reserve sees to it that bytes [off, off+n) can be written. It does nothing where files
// are written in place: the room is there since Make. Elsewhere, as on btrfs, or on XFS
// where a copy of the file shares its blocks, it makes the pages dirty, which is when the
// system takes room for them. A full disk is a *RoomError.
func (j *Journal) Reserve(off, n int64) error {
	if !j.moves {
		return nil
	}
	end := min(off+n, j.size)
	for off &^= pageSize - 1; off < end; off += pageSize {
		if j.touchPage(off) == nil {
			continue
		}
		if err := j.rewritePage(off); err != nil {
			return err
		}
		if err := j.touchPage(off); err != nil {
			return err
		}
	}
	return nil
}

// storeMoving is append by stores that may need room. A frame's head is stored last: until
// then there is none.
func (j *Journal) storeMoving(kind uint32, payload []byte, count int, more bool, durable uint64) error {
	size := int64(FrameSize + len(payload))
	store := func() error {
		b := j.bytes[j.pos : j.pos+size]
		putFrame(b, payload, j.seed, frameWord(kind, count, more), durable)
		return nil
	}
	err := disk.Guard(store)
	if err != nil {
		if err = j.Reserve(j.pos, size); err == nil {
			err = disk.Guard(store)
		}
	}
	if err == nil {
		j.pos += size
	}
	return err
}

// touchPage writes a byte of a page, the one that is there.
func (j *Journal) touchPage(off int64) error {
	return disk.Guard(func() error {
		(*atomic.Uint32)(unsafe.Pointer(&j.bytes[off])).Or(0)
		return nil
	})
}

// rewritePage finds out by a system call why a page can't be stored into.
func (j *Journal) rewritePage(off int64) error {
	size, err := j.file.Size()
	if err != nil {
		return err
	}
	if size < j.size {
		return &disk.FaultError{Path: Name(j.N), Offset: size} // cut short by others
	}
	var b [1]byte
	if _, err := j.file.ReadAt(b[:], off); err != nil && err != io.EOF {
		return err
	}
	if _, err := j.file.WriteAt(b[:], off); errors.Is(err, disk.ErrNoSpace) {
		return &RoomError{err}
	} else if err != nil {
		return err
	}
	return nil
}
