package budget

import (
	"slices"
	"unsafe"
)

// hugePage is the size of a transparent huge page on the usual systems.
const hugePage = 2 << 20

func bytesFor[T any](n int) int64 {
	var item T
	return int64(n) * int64(unsafe.Sizeof(item))
}

func raw[T any](s []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(s))), bytesFor[T](len(s)))
}

// Make reserves and allocates n items. Large slices get huge pages where the system has them,
// because random access to a table is otherwise dominated by page faults and TLB misses.
func Make[T any](b *Budget, n int) ([]T, error) {
	if err := b.Reserve(bytesFor[T](n)); err != nil {
		return nil, err
	}
	s := make([]T, n)
	if bytesFor[T](n) >= 2*hugePage {
		useHugePages(raw(s))
	}
	return s, nil
}

// MakeDense is Make for a slice whose pages will all be used, such as a hash table. A new page that is read before it
// is written would fault twice, and the second fault interrupts every core of the process.
func MakeDense[T any](b *Budget, n int) ([]T, error) {
	const worthACall = 128 << 10
	s, err := Make[T](b, n)
	if bytesFor[T](len(s)) >= worthACall {
		populatePages(raw(s))
	}
	return s, err
}

// Grow is slices.Grow for a slice that is nil or comes from this budget.
func Grow[T any](b *Budget, s []T, more int) ([]T, error) {
	return grow(b, s, more, func(to []T) { copy(to, s) })
}

// A Word is an item without pointers, whose pages can be returned to the system at once.
type Word interface {
	~uint32 | ~uint64 | ~int64 | ~[3]uint64
}

// Move is Grow, except that it frees the old slice while copying it.
func Move[T Word](b *Budget, s []T, more int) ([]T, error) {
	return grow(b, s, more, func(to []T) {
		for piece := range slices.Chunk(s, hugePage/2) {
			to = to[copy(to, piece):]
			discard(piece)
		}
	})
}

func grow[T any](b *Budget, s []T, more int, fill func([]T)) ([]T, error) {
	if more <= cap(s)-len(s) {
		return s, nil
	}
	larger, err := Make[T](b, max(len(s)+more, 2*cap(s)))
	if err != nil {
		if larger, err = Make[T](b, len(s)+max(more, len(s)/4)); err != nil {
			return s, err
		}
	}
	fill(larger)
	b.Release(bytesFor[T](cap(s)))
	return larger[:len(s)], nil
}

// Free releases a slice from this budget. Its contents are lost.
func Free[T Word](b *Budget, s []T) {
	discard(s[:cap(s)])
	b.Release(bytesFor[T](cap(s)))
}

func discard[T Word](s []T) {
	if bytesFor[T](len(s)) >= hugePage {
		dropPages(raw(s))
	}
}
