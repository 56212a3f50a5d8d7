package query

import (
	"cmp"
	"context"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/stream"
)

// A Ranked is a record's number and the value that it is ranked by.
type Ranked struct {
	Seq   stream.Seq
	Value Value
}

// Largest returns the n records with the largest values of a field for which the
// condition holds, largest first; of equal ones those with the lower number. With
// several snapshots, equal values are in the order of Rows, and Seq counts within the record's own.
func (q *Query) Largest(ctx context.Context, n int, field string) ([]Ranked, error) {
	type entry struct{ order, place, seq uint64 }
	best := top[entry]{n: n, cmp: func(x, y entry) int {
		return cmp.Or(cmp.Compare(y.order, x.order), cmp.Compare(x.place, y.place))
	}}
	if q.err == nil {
		if _, err := lookup(q.s, field, 0); err != nil {
			return nil, err
		}
	}
	var c Column
	mem, all, place := q.memory(), *q, uint64(0)
	all.limit, all.last, all.reverse = 0, 0, false
	for rows, err := range all.Rows(ctx, field) {
		if err != nil || n <= 0 {
			return nil, err
		}
		if best.items, err = budget.Grow(mem, best.items, min(rows.Len(), n-len(best.items))); err != nil {
			return nil, err
		}
		c = rows.Columns[0]
		flip := order(0, c.Kind.Signed())
		for i, word := range rows.keyWords(0) {
			if len(best.items) < n || word^flip > best.items[0].order {
				place++
				best.add(entry{word ^ flip, place, uint64(rows.Seq(i))})
			}
		}
	}
	out, err := budget.Grow[Ranked](mem, nil, len(best.items))
	if err != nil {
		return nil, err
	}
	for _, e := range best.sorted() {
		out = append(out, Ranked{stream.Seq(e.seq), fieldValue(order(e.order, c.Kind.Signed()), c.Kind, c.Scale)})
	}
	return out, nil
}

// A top keeps the n items that come first in the order of cmp, in which no two
// are equal. They are a heap with the last of them on top.
type top[T any] struct {
	n     int
	items []T
	cmp   func(a, b T) int
}

// add keeps x if it is among the first n.
func (t *top[T]) add(x T) {
	switch {
	case len(t.items) < t.n:
		t.items = append(t.items, x)
		t.up(len(t.items) - 1)
	case t.n > 0 && t.cmp(x, t.items[0]) < 0:
		t.items[0] = x
		t.down(0)
	}
}

// up moves item i up until the one above it comes after it.
func (t *top[T]) up(i int) {
	for i > 0 {
		above := (i - 1) / 2
		if t.cmp(t.items[above], t.items[i]) > 0 {
			return
		}
		t.items[above], t.items[i] = t.items[i], t.items[above]
		i = above
	}
}

// down moves item i down until those below it come before it.
func (t *top[T]) down(i int) {
	for {
		below := 2*i + 1
		if below >= len(t.items) {
			return
		}
		if k := below + 1; k < len(t.items) && t.cmp(t.items[k], t.items[below]) > 0 {
			below = k
		}
		if t.cmp(t.items[i], t.items[below]) > 0 {
			return
		}
		t.items[i], t.items[below] = t.items[below], t.items[i]
		i = below
	}
}

// sorted returns the items in order. The top is of no use after that.
func (t *top[T]) sorted() []T {
	slices.SortFunc(t.items, t.cmp)
	return t.items
}
