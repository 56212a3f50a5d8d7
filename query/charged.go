package query

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"unsafe"

	"example.com/ledger/internal/base/budget"
)

// oneBudget returns a copy of q whose steps all count against one run's budget.
func (q *Query) oneBudget() *Query {
	run := *q
	run.budget = q.memory()
	return &run
}

func footprint[T any]() int64 {
	var v T
	return int64(unsafe.Sizeof(v))
}

// appendCharged is append within a budget.
func appendCharged[T any](mem *Budget, list *[]T, v T) error {
	grown, err := budget.Grow(mem, *list, 1)
	if err == nil {
		*list = append(grown, v)
	}
	return err
}

// collectCharged is slices.Collect within a budget, for elements that refer to a number of keys each.
func collectCharged[T any](mem *Budget, list iter.Seq[T], keys int) ([]T, error) {
	out := []T{}
	for v := range list {
		if err := cmp.Or(mem.Reserve(int64(keys)*footprint[Value]()), appendCharged(mem, &out, v)); err != nil {
			return nil, err
		}
	}
	return out, nil
}

const listPage = 1 << 16

// A pagedList is an array that grows without copying more than its first page.
type pagedList[T any] struct {
	pages [][]T
	size  int
}

// at returns an element. The pointer is valid until extend is called.
func (l *pagedList[T]) at(i uint32) *T { return &l.pages[i/listPage][i%listPage] }

// extend ensures that there are at least n elements.
func (l *pagedList[T]) extend(mem *Budget, n int) error {
	for l.size < n {
		if n > math.MaxInt32-listPage {
			return fmt.Errorf("%w: a table of %d entries", ErrTooMany, n)
		}
		page, err := budget.Make[T](mem, min(max(16, 2*min(l.size, listPage)), listPage))
		if err != nil {
			return err
		}
		if l.size > 0 && l.size < listPage {
			mem.Release(int64(copy(page, l.pages[0])) * footprint[T]())
			l.pages, l.size = l.pages[:0], 0
		}
		l.pages, l.size = append(l.pages, page), l.size+len(page)
	}
	return nil
}
