// Package runfile reads runs, the immutable sorted files of the index of IDs and of saved keys.
package runfile

import (
	"io"
	"math/bits"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
)

// Sequential is how many bytes are read or written at a time on a pass over a whole run.
const Sequential = 64 << 10

// Opening a file takes ten times as long as searching it, so runs that are in use stay mapped. But Windows could not
// remove them, and the mappings of a process are limited.
const (
	mayMap      = bits.UintSize == 64
	mappingsMax = 2048
)

var mappings atomic.Int32

// Map maps a run of at most size bytes. It returns nil if the caller must read the file instead.
func Map(fsys disk.FS, path string, size int64) disk.Mapping {
	if !mayMap || disk.KeepsOpenFiles(fsys) || mappings.Load() >= mappingsMax {
		return nil
	}
	m, err := streamdir.Map(fsys, path, size)
	if err != nil || m == nil {
		return nil
	}
	mappings.Add(1)
	return m
}

// Unmap ends a result of Map, which may be nil.
func Unmap(m disk.Mapping) {
	if m != nil {
		_ = m.Unmap() // it was only read
		mappings.Add(-1)
	}
}

// A Window has the bytes of a file from an offset on.
type Window struct {
	at int64
	b  []byte
}

// Whole returns a window with all of a file.
func Whole(b []byte) Window { return Window{b: b} }

// Bytes returns the bytes [from, to). If the window lacks them, it moves there, and reads at least ahead bytes of f.
// f is nil for a Whole window. The error is io.EOF if the file is too short.
func (w *Window) Bytes(f disk.File, from, to, ahead int64) ([]byte, error) {
	if from >= w.at && to <= w.at+int64(len(w.b)) {
		return w.b[from-w.at : to-w.at], nil
	}
	if f == nil {
		return nil, io.EOF
	}
	w.b = append(w.b[:0], make([]byte, max(to-from, ahead))...)
	n, err := f.ReadAt(w.b, from)
	w.at, w.b = from, w.b[:n]
	if int64(n) < to-from {
		return nil, err
	}
	return w.b[:to-from], nil
}
