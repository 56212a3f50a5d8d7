package sim

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"

	"example.com/ledger/internal/base/disk"
)

// A file is a description.
type file struct {
	d        *Disk
	n        *node
	path     string
	id       int
	writable bool
	closed   bool
	marked   bool
	errors   int // how many of the node's failed writings back it was told of
}

func (f *file) op(kind Kind) Op { return Op{Kind: kind, Path: f.path, Desc: f.id} }

// do runs one operation of an open description.
func (f *file) do(op Op, run func(verdict error) error) error {
	return f.d.doFailing(op, func(verdict error) error {
		if f.closed {
			return os.ErrClosed
		}
		return run(verdict)
	})
}

func (f *file) ReadAt(p []byte, off int64) (n int, err error) {
	op := f.op(OpRead)
	op.Off, op.Len = off, len(p)
	var end error
	err = f.do(op, func(verdict error) error {
		if verdict != nil {
			return verdict
		}
		if off < 0 {
			return syscall.EINVAL
		}
		for n < len(p) && off+int64(n) < int64(len(f.n.data)) {
			b := f.d.buf[:min(len(p)-n, len(f.d.buf), len(f.n.data)-int(off)-n)]
			rawCopy(b, f.n.data[int(off)+n:])
			n += copy(p[n:], b)
		}
		if n < len(p) {
			end = io.EOF
		}
		return nil
	})
	if err != nil {
		return n, err
	}
	return n, end
}

func (f *file) WriteAt(p []byte, off int64) (n int, err error) {
	op := f.op(OpWrite)
	op.Off, op.Len = off, len(p)
	err = f.do(op, func(verdict error) error {
		short, isShort := errors.AsType[*ShortWrite](verdict)
		switch {
		case isShort:
			p, verdict = p[:min(short.N, len(p))], short.Err
		case verdict != nil:
			return verdict
		}
		if !f.writable {
			return syscall.EBADF
		}
		if off < 0 {
			return syscall.EINVAL
		}
		n, err = f.n.write(f.d, p, off)
		return errors.Join(err, verdict)
	})
	return n, err
}

func (f *file) Size() (size int64, err error) {
	err = f.do(f.op(OpSize), func(verdict error) error {
		size = int64(len(f.n.data))
		return verdict
	})
	if err != nil {
		return 0, err
	}
	return size, nil
}

func (f *file) Sync() error     { return f.sync(OpSync) }
func (f *file) DataSync() error { return f.sync(OpDataSync) }

func (f *file) sync(kind Kind) error {
	return f.do(f.op(kind), func(verdict error) error {
		if verdict == nil {
			f.n.sync()
		} else {
			f.n.failWriteback(verdict)
		}
		if f.errors < f.n.errors {
			f.errors = f.n.errors
			f.n.reported = true
			return f.n.err
		}
		return nil
	})
}

// Mark and Marked do not touch the disk, so they are no operations.
func (f *file) Mark() error {
	f.d.mu.Lock()
	defer f.d.mu.Unlock()
	if !f.marked {
		f.marked = true
		f.n.marks++
	}
	return nil
}

func (f *file) Marked() (bool, error) {
	f.d.mu.Lock()
	defer f.d.mu.Unlock()
	if f.marked {
		return f.n.marks > 1, nil
	}
	return f.n.marks > 0, nil
}

// Confirm is a sync and then a read, which finds no sector that is still undecided.
func (f *file) Confirm(want []byte) error {
	if err := f.DataSync(); err != nil {
		return err
	}
	op := f.op(OpRead)
	op.Len = len(want)
	return f.do(op, func(verdict error) error {
		if verdict != nil {
			return verdict
		}
		if !f.n.hasSettled(f.d, want) {
			return disk.ErrNotStored
		}
		return nil
	})
}

// hasSettled reports whether the file begins with want in every image.
func (n *node) hasSettled(d *Disk, want []byte) bool {
	n.notice(d)
	tooShort := func(size int64) bool { return size < int64(len(want)) }
	if len(n.data) < len(want) || slices.ContainsFunc(n.sizes, tooShort) || !rawEqual(n.content()[:len(want)], want) {
		return false
	}
	for _, s := range n.dirty {
		wanted := d.part(want, s.at)
		for _, old := range s.old {
			if old == nil {
				old = make([]byte, d.sector)
			}
			if !bytes.HasPrefix(old, wanted) {
				return false
			}
		}
	}
	return true
}

func (f *file) Map(n int, writable bool) (disk.Mapping, error) {
	op := f.op(OpMap)
	op.Len, op.Writable = n, writable
	m := &mapping{f: f, n: f.n, writable: writable}
	err := f.do(op, func(verdict error) error {
		switch {
		case verdict != nil:
			return verdict
		case n < 1 || n > len(f.n.data):
			return fmt.Errorf("%d bytes asked of a file of %d", n, len(f.n.data))
		case writable && !f.writable:
			return syscall.EACCES
		}
		f.n.own()
		f.n.opens++
		f.n.maps++
		if writable {
			if f.n.stores == 0 {
				f.n.seen = clone(f.n.data)
			}
			f.n.stores++
		}
		f.d.mapped[f.n] = true
		m.epoch = f.n.epoch
		m.bytes = f.n.data[:n:n]
		return nil
	})
	if err != nil {
		return nil, err
	}
	return m, nil
}

// Close closes the description even if it returns an error.
func (f *file) Close() error {
	return f.do(f.op(OpClose), func(verdict error) error {
		f.closed = true
		if f.marked {
			f.n.marks--
		}
		f.n.opens--
		f.d.free(f.n)
		return verdict
	})
}

// A mapping is a slice of its file's cache.
type mapping struct {
	f        *file
	n        *node
	bytes    []byte
	writable bool
	ended    bool
	epoch    int
}

func (m *mapping) Bytes() []byte { return m.bytes }

func (m *mapping) WillNeed(off, n int) {}

func (m *mapping) Populate() {}

// Unmap ends the mapping even if it returns an error.
func (m *mapping) Unmap() error {
	return m.f.d.doFailing(m.f.op(OpUnmap), func(verdict error) error {
		if m.ended {
			return os.ErrClosed
		}
		m.ended = true
		m.n.opens--
		if m.epoch == m.n.epoch {
			m.leave()
		}
		m.f.d.free(m.n)
		return verdict
	})
}

// leave takes the mapping off its file. The last one leaves the memory behind,
// overwritten: on a real disk its use would be a fault.
func (m *mapping) leave() {
	n := m.n
	n.notice(m.f.d)
	n.maps--
	if m.writable {
		n.stores--
		if n.stores == 0 {
			n.seen = nil
		}
	}
	if n.maps > 0 {
		return
	}
	delete(m.f.d.mapped, n)
	was := n.data
	n.data = clone(was)
	for i := range was {
		was[i] = 0xDB
	}
}
