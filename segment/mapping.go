package segment

import (
	"bytes"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"unsafe"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/lease"
)

// eager makes the last Release unmap, and At check its lease, so that stale use shows at once.
const eager = lease.Strict

// A view is a mapped file and the offsets of its columns.
type view struct {
	f    *File
	m    disk.Mapping
	data []byte
	*offsets
	// packed has the columns of a packed file whose directory was read.
	packed []atomic.Pointer[packedColumn]
	all    Segment     // all records of the file
	lease  lease.Lease // ends when the file is unmapped

	checking [4]sync.Mutex // by column, while its checksum is computed
}

// newView returns the view of a file that was just mapped. An error is that of a packed
// file's footer.
func newView(f *File, m disk.Mapping) (*view, error) {
	v := &view{f: f, m: m, data: m.Bytes()}
	if f.h.Layout() == Packed {
		foot, err := f.loadFooter(v)
		if err != nil {
			return nil, in(f.path, f.h.First, f.h.End(), err)
		}
		geo, _ := foot.Locate(f.h) // loadFooter has checked it
		v.offsets = newOffsets(f.s, geo)
		for c := range v.n {
			v.cols[c].bytes = int(foot.Columns[c].Size)
		}
		v.packed = make([]atomic.Pointer[packedColumn], v.n)
	} else {
		v.offsets = offsetsOf(f.s, f.h.Layout(), f.h.Count)
	}
	v.all = Segment{s: f.s, v: v, first: f.h.First, n: int(v.geo.Count), lease: &v.lease}
	if v.geo.Layout == Rows {
		v.all.rows = v.data[HeaderSize:v.geo.Footer]
	}
	return v, nil
}

// Acquire returns the records, and maps the file unless it is mapped. Each
// Acquire that succeeds needs one Release. If the file is mapped it takes no
// lock. Mapping fails with an error of the system, or with a *CorruptError if
// there is another file at the path now.
func (f *File) Acquire() (Segment, error) {
	if f.hold() {
		return f.view.Load().all, nil
	}
	return f.acquireSlow()
}

func (f *File) acquireSlow() (Segment, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.hold() {
		if err := f.mapFile(); err != nil {
			if !disk.Exhausted(err) {
				disk.ReportDamage(f.path)
			}
			return Segment{}, err
		}
		f.kept = true
		f.use.Store(used)
		f.refs.Store(2) // the caller and the mapping itself
	}
	return f.view.Load().all, nil
}

// Prefetch makes the processor load the memory of record i into its cache, and doesn't wait for
// it: what a read does before it touches the record then takes no time of its own. It is a hint,
// for a file in columns that is mapped, and needs no Acquire.
func (f *File) Prefetch(i int) {
	if data := f.data.Load(); data != 0 {
		o := f.offsets.Load()
		prefetch(data, &o.cols[0], o.n, i)
	}
}

// hold counts a user if the file is mapped. From 0 the count goes up under mu
// only: whoever sees it above 0 sees the view, too.
func (f *File) hold() bool {
	for {
		n := f.refs.Load()
		if n == 0 {
			return false
		}
		if f.refs.CompareAndSwap(n, n+1) {
			// Near its end a scan maps no further files, so nothing else would unmap those that it has read.
			if f.use.Load() != used && f.use.Swap(used) == awaited {
				maps.trim()
			}
			return true
		}
	}
}

// mapFile makes the view, under mu. One that is still there, because whoever
// released it last has not come to unmap it, goes on.
func (f *File) mapFile() error {
	if f.view.Load() != nil {
		return nil
	}
	if f.size > math.MaxInt {
		return fmt.Errorf("%s: segment: %d bytes are too many to map on this machine", f.path, f.size)
	}
	d, err := f.fsys.Open(f.path)
	if err != nil {
		return err
	}
	defer d.Close()
	if err := f.same(d); err != nil {
		return in(f.path, f.h.First, f.h.End(), err)
	}
	m, err := d.Map(int(f.size), false)
	if err != nil && maps.evict(maps.count()/8+1, math.MaxInt) > 0 {
		m, err = d.Map(int(f.size), false) // there may be room for a mapping now
	}
	if err != nil {
		return err
	}
	f.forget(m)
	v, err := newView(f, m)
	if err != nil {
		_ = m.Unmap()
		return err
	}
	f.view.Store(v)
	if v.geo.Layout == Columns {
		f.offsets.Store(v.offsets)
		f.data.Store(uintptr(unsafe.Pointer(unsafe.SliceData(v.data))))
	}
	maps.add(f)
	return nil
}

// same returns an error unless d is the file that Open read the header of.
func (f *File) same(d disk.File) error {
	size, err := d.Size()
	if err != nil {
		return err
	}
	if size < f.size {
		return short(size, f.size)
	}
	if size > f.size {
		return corrupt(f.size, "size", "%d bytes, %d when it was opened", size, f.size)
	}
	var now [HeaderSize]byte
	if err := readFull(d, now[:], 0); err != nil {
		return err
	}
	if !bytes.Equal(now[:], f.raw[:]) {
		return corrupt(0, "header", "not what it was when the file was opened")
	}
	return nil
}

// Release ends the use of what one Acquire returned: all that came from it is
// void. The last one unmaps a file that Evict was called on.
func (f *File) Release() {
	switch n := f.refs.Add(-1); {
	case n < 0:
		f.refs.Add(1)
		panic(tooOften)
	case n == 0:
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.refs.Load() != 0 {
			return // acquired again
		}
		if f.kept {
			f.refs.Add(1) // that was the mapping's own
			panic(tooOften)
		}
		f.unmap()
	case eager && n == 1 && !f.far: // what was asked for ahead would be fetched again
		f.evictIdle()
	}
}

const tooOften = "segment: a File was released more often than acquired"

// Evict lets the mapping go: at once if nobody uses it, else with the last
// Release. It returns whether the file is unmapped. A later Acquire may map it
// again. Call it before the file is unlinked, and when the stream is closed.
func (f *File) Evict() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.kept {
		f.kept = false
		if f.refs.Add(-1) == 0 {
			f.unmap()
		}
	}
	return f.view.Load() == nil
}

// evictIdle unmaps the file if nobody uses it, and returns whether it did. It
// waits for no lock, so that it may be called with another File's held.
func (f *File) evictIdle() bool {
	if !f.mu.TryLock() {
		return false
	}
	defer f.mu.Unlock()
	if !f.kept || !f.refs.CompareAndSwap(1, 0) {
		return false
	}
	f.kept = false
	f.unmap()
	return true
}

// unmap ends the view, under mu, when refs is 0.
func (f *File) unmap() {
	v := f.view.Load()
	if v == nil {
		return // another got here first
	}
	maps.remove(f)
	v.lease.End(&errUnmapped)
	_ = v.m.Unmap() // it can only fail if the arguments are wrong
	f.view.Store(nil)
}
