package budget

import (
	"fmt"
	"math"
	"unsafe"
)

// Footprint returns the bytes of one T.
func Footprint[T any]() int64 {
	var v T
	return int64(unsafe.Sizeof(v))
}

// Append is append within a budget.
func Append[T any](mem *Budget, list *[]T, v T) error {
	grown, err := Grow(mem, *list, 1)
	if err == nil {
		*list = append(grown, v)
	}
	return err
}

const listPage = 1 << 16

// A PagedList is an array that grows without copying more than its first page.
type PagedList[T any] struct {
	pages [][]T
	size  int
}

// At returns an element. The pointer is valid until extend is called.
func (l *PagedList[T]) At(i uint32) *T { return &l.pages[i/listPage][i%listPage] }

// Extend ensures that there are at least n elements.
func (l *PagedList[T]) Extend(mem *Budget, n int) error {
	for l.size < n {
		if n > math.MaxInt32-listPage {
			return fmt.Errorf("%w: a table of %d entries", ErrTooMany, n)
		}
		page, err := Make[T](mem, min(max(16, 2*min(l.size, listPage)), listPage))
		if err != nil {
			return err
		}
		if l.size > 0 && l.size < listPage {
			mem.Release(int64(copy(page, l.pages[0])) * Footprint[T]())
			l.pages, l.size = l.pages[:0], 0
		}
		l.pages, l.size = append(l.pages, page), l.size+len(page)
	}
	return nil
}

// PendingLimit returns how many records each of a number of buffers may hold back. Together they
// take a small part of the budget.
func PendingLimit(mem *Budget, buffers int) int {
	return min(4096, int(min(1<<20, mem.Limit()>>9))/buffers)
}
