package query

import (
	"cmp"
	"context"

	"example.com/ledger/internal/budget"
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
