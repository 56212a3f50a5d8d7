package budget

import (
	"slices"
	"sync"
	"unsafe"
	"weak"

	"example.com/ledger/internal/base/parallel"
)

// The runtime clears a large allocation in one step, and a few such allocations start a garbage collection. Both keep a
// processor from synced appends for milliseconds. So while such appends arrive, queries reuse their large slices.
const (
	clearBytes  = 64 << 10 // how much is cleared between two calls of GiveWay
	recycledMin = 256 << 10
	recycledMax = 8 << 20 // larger slices should return their pages to the system
	sparesMax   = 16
)

// spares lists the recycled slices, oldest first. The pointers are weak, so the next collection frees unused spares.
var spares struct {
	sync.Mutex
	list []spare
}

type spare struct {
	first weak.Pointer[byte]
	size  int64
}

func isRecyclable(size int64) bool {
	return size >= recycledMin && size <= recycledMax && parallel.Synced.IsRecent()
}

// Recycle offers the memory of a whole slice from Make or Grow to a later Make, and reports whether it was accepted.
// The caller must not use the slice again. Recycle does not release the slice's reservation.
func Recycle[T Word](s []T) bool {
	size := bytesFor[T](cap(s))
	if !isRecyclable(size) {
		return false
	}
	first := weak.Make(&raw(s[:cap(s)])[0])
	spares.Lock()
	defer spares.Unlock()
	if len(spares.list) == sparesMax {
		spares.list = slices.Delete(spares.list, 0, 1)
	}
	spares.list = append(spares.list, spare{first, size})
	return true
}

// takeSpare removes and returns a spare that has size bytes, or up to a quarter more. It returns nil if there is none.
func takeSpare(size int64) *byte {
	spares.Lock()
	defer spares.Unlock()
	for i, s := range slices.Backward(spares.list) {
		first := s.first.Value()
		if first != nil && s.size >= size && s.size <= size+size/4 {
			spares.list = slices.Delete(spares.list, i, i+1)
			return first
		}
	}
	return nil
}

// makeRecycled returns n zero items in recycled memory, or nil if no spare fits.
func makeRecycled[T any](n int) []T {
	switch any((*T)(nil)).(type) {
	case *uint32, *uint64, *int64, *[3]uint64:
	default: // the collector does not look for pointers in a spare
		return nil
	}
	if !isRecyclable(bytesFor[T](n)) {
		return nil
	}
	first := takeSpare(bytesFor[T](n))
	if first == nil {
		return nil
	}
	s := unsafe.Slice((*T)(unsafe.Pointer(first)), n)
	for piece := range slices.Chunk(raw(s), clearBytes) {
		parallel.GiveWay()
		clear(piece)
	}
	return s
}
