package readers

import (
	"errors"
	"math"
	"os"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"example.com/ledger/shapes"
)

const ringSlots = 1 << 16

// A ring is the baseline: records in shared memory, without checksums, durability or a check for overruns.
type ring struct {
	count   atomic.Uint32
	waiting atomic.Uint32
	_       [56]byte
	slots   [ringSlots]shapes.Fill
}

// mapRing maps the file path, which it creates if necessary.
func mapRing(path string) (_ *ring, unmap func() error, err error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	size := int(unsafe.Sizeof(ring{}))
	if err := f.Truncate(int64(size)); err != nil {
		return nil, nil, err
	}
	b, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_POPULATE)
	if err != nil {
		return nil, nil, err
	}
	return (*ring)(unsafe.Pointer(&b[0])), func() error { return unix.Munmap(b) }, nil
}

const (
	futexWait = 0
	futexWake = 1
)

func (r *ring) put(f shapes.Fill) {
	n := r.count.Load()
	r.slots[n%ringSlots] = f
	r.count.Store(n + 1)
	if r.waiting.Load() != 0 {
		r.waiting.Store(0)
		_, _, _ = unix.RawSyscall(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&r.waiting)), futexWake, math.MaxInt32)
	}
}

// get waits for record n. It sleeps on the word that put clears, so that it never sleeps while that word is 0.
func (r *ring) get(n uint32, spin bool) shapes.Fill {
	for r.count.Load() == n {
		if spin {
			continue
		}
		r.waiting.Store(1)
		if r.count.Load() == n {
			_, _, _ = unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(&r.waiting)), futexWait, 1, 0, 0, 0)
		}
	}
	return r.slots[n%ringSlots]
}
