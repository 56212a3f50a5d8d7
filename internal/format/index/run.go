package index

import (
	"errors"
	"io"
	"path/filepath"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/runfile"
	"example.com/ledger/internal/format/streamdir"
)

// A run is the head of a run's file, and what has been learned about it. It is safe for concurrent use.
type run struct {
	head
	codec slotCodec
	fsys  disk.FS
	path  string
	file  disk.Entry

	proof   atomic.Pointer[proof]
	damaged atomic.Bool

	mu       sync.RWMutex
	mapping  disk.Mapping // nil unless lookups come again and again
	lookups  atomic.Int64
	released bool
}

// A run that is in use stays mapped.
const (
	mapAfter = 4  // lookups
	longList = 64 // hashes, whose reads cost more than a mapping
)

func openRun(fsys disk.FS, folder string, file disk.Entry, stream [16]byte) (*run, error) {
	path := filepath.Join(folder, file.Name)
	b, size, err := streamdir.ReadHead(fsys, path, headSize)
	if err != nil {
		return nil, err
	}
	h, digest, err := decodeHead(b, size)
	if err != nil || h.Stream != stream || h.name() != file.Name {
		return nil, ErrUnusable
	}
	file.Size = size
	return &run{head: h, codec: newSlotCodec(&h, digest), fsys: fsys, path: path, file: file}, nil
}

// noteLookup maps the file once that is worth it. Without a mapping, reads open the file.
func (r *run) noteLookup(hashes int) {
	weight := int64(1)
	if hashes >= longList {
		weight = mapAfter
	}
	total := r.lookups.Add(weight)
	reached := total >= mapAfter && total-weight < mapAfter
	if !reached {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.released {
		r.mapping = runfile.Map(r.fsys, r.path, r.file.Size)
	}
}

// release ends the mapping for good.
func (r *run) release() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.released = true
	runfile.Unmap(r.mapping)
	r.mapping = nil
}

// read calls f with a reader for random access.
func (r *run) read(f func(*runReader) error) error {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if r.mapping != nil {
		whole := runfile.Whole(r.mapping.Bytes())
		return disk.Guard(func() error { return f(&runReader{run: r, offsets: whole, data: whole}) })
	}
	in, err := r.open(0)
	if err != nil {
		return err
	}
	defer in.close()
	return f(in)
}

// open returns a reader that reads at least ahead bytes at a time.
func (r *run) open(ahead int64) (*runReader, error) {
	f, err := r.fsys.Open(r.path)
	if err != nil {
		return nil, err
	}
	return &runReader{run: r, from: f, ahead: ahead}, nil
}

// A runReader reads a run's file, and marks the run if it is damaged.
type runReader struct {
	*run
	from          disk.File // nil if the windows have all of it
	ahead         int64
	offsets, data runfile.Window
}

func (r *runReader) close() { _ = r.from.Close() } // it was only read

func (r *runReader) noted(err error) error {
	if errors.Is(err, ErrUnusable) {
		r.damaged.Store(true)
	}
	return err
}

// bytes returns the bytes [from, to), and moves the window there if it must.
func (r *runReader) bytes(w *runfile.Window, from, to int64) ([]byte, error) {
	if from < 0 || to < from || to > r.file.Size || to-from > slotBytesMax {
		return nil, r.noted(ErrUnusable)
	}
	b, err := w.Bytes(r.from, from, to, min(r.ahead, r.file.Size-from))
	if errors.Is(err, io.EOF) {
		err = ErrUnusable
	}
	return b, r.noted(err)
}

func (r *runReader) segments() ([]Segment, error) {
	b, err := r.bytes(&r.offsets, headSize, r.offsetAt(0))
	if err != nil {
		return nil, err
	}
	list, err := r.decodeSegments(b)
	return list, r.noted(err)
}

func (r *runReader) slotBytes(slot uint64) ([]byte, error) {
	b, err := r.bytes(&r.offsets, r.offsetAt(slot), r.offsetAt(slot+2))
	if err != nil {
		return nil, err
	}
	return r.bytes(&r.data, int64(le.Uint64(b)), int64(le.Uint64(b[offsetSize:])))
}

// slot appends the pairs of a slot to dst.
func (r *runReader) slot(dst []pair, slot uint64) ([]pair, error) {
	b, err := r.slotBytes(slot)
	if err != nil {
		return nil, err
	}
	dst, err = r.codec.decode(dst, slot, b)
	return dst, r.noted(err)
}

// search returns the pairs that have one of some sorted hashes of one slot, in the memory of found.
func (r *runReader) search(found []pair, hashes []uint64) ([]pair, error) {
	slot := r.slotOf(hashes[0])
	b, err := r.slotBytes(slot)
	if err != nil {
		return nil, err
	}
	found, err = r.codec.search(found, slot, hashes, b)
	return found, r.noted(err)
}
