package query

import (
	"encoding/binary"
	"iter"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A grouped query aggregates the records without an edit as usual, and merges the corrected
// trades into the result.

// unchanged returns queries of the records without an edit: q if there is none, else one per snapshot.
func (e *tradeEdits) unchanged(q *Query) []*Query {
	if e.count == 0 {
		return []*Query{q}
	}
	var out []*Query
	for i, list := range e.lists {
		one := *q
		if q.several != nil {
			one = *q.of(i)
		}
		seqs := make([]stream.Seq, len(list))
		for k, edit := range list {
			seqs[k] = edit.seq
		}
		out = append(out, one.Where(Not(In("seq", seqs...))))
	}
	return out
}

// A sortedSource has n rows in the order of their keys.
type sortedSource[T any] struct {
	n    int
	open func() rowReader[T] // for each loop over the rows
}

type rowReader[T any] = func(i int, row *T)

// resultSource converts the rows of a result.
func resultSource[T any](r *Result, convert func(*cellReader, *T)) sortedSource[T] {
	return sortedSource[T]{r.Len(), func() rowReader[T] {
		cells := newCellReader(r)
		return func(i int, row *T) {
			cells.seek(i)
			convert(cells, row)
		}
	}}
}

// correctedSource returns a row for each corrected trade.
func correctedSource[T any](q *Query, e *tradeEdits, compare func(a, b *T) int,
	convert func(snapshot int, rec []byte, row *T)) (sortedSource[T], error) {
	each := footprint[T]() + int64(q.keyValues())*footprint[Value]()
	if err := q.budget.Reserve(int64(e.corrected) * each); err != nil {
		return sortedSource[T]{}, err
	}
	var rows []*T
	for i, list := range e.lists {
		for _, edit := range list {
			if edit.rec != nil {
				rows = append(rows, new(T))
				convert(i, edit.rec, rows[len(rows)-1])
			}
		}
	}
	slices.SortFunc(rows, compare)
	read := func(i int, row *T) { *row = *rows[i] }
	return sortedSource[T]{len(rows), func() rowReader[T] { return read }}, nil
}

// mergeSources yields the rows of all sources in order, and adds up those with equal keys.
func mergeSources[T any](sources []sortedSource[T], compare func(a, b *T) int, add func(sum, row *T)) iter.Seq[T] {
	return func(yield func(T) bool) {
		heads, at := make([]T, len(sources)), make([]int, len(sources))
		read := make([]rowReader[T], len(sources))
		for i, s := range sources {
			if read[i] = s.open(); s.n > 0 {
				read[i](0, &heads[i])
			}
		}
		var sum T
		for begun := false; ; begun = true {
			least := -1
			for i, s := range sources {
				if at[i] < s.n && (least < 0 || compare(&heads[i], &heads[least]) < 0) {
					least = i
				}
			}
			switch {
			case begun && least >= 0 && compare(&sum, &heads[least]) == 0:
				add(&sum, &heads[least])
			case begun && !yield(sum), least < 0:
				return
			default:
				sum = heads[least]
			}
			if at[least]++; at[least] < sources[least].n {
				read[least](at[least], &heads[least])
			}
		}
	}
}

// storedBits returns a column of a record in row form, as Rows.Bits does.
func storedBits(s *schema.Schema, rec []byte, id int) int64 {
	switch {
	case id == colSeq:
		return int64(binary.LittleEndian.Uint64(rec))
	case id == colTime:
		return schema.Time(rec)
	case s.Field(id).Kind.Signed():
		return s.Int(rec, id)
	}
	return int64(s.Uint(rec, id))
}

// recordField returns a field whose name has been checked.
func (q *Query) recordField(rec []byte, name string) Value {
	c, _ := lookupStored(q.s, name)
	return fieldValue(uint64(storedBits(q.s, rec, c.id)), c.kind, c.scale)
}

// recordQuantity is recordField with 0 in place of null.
func (q *Query) recordQuantity(rec []byte, name string) Value {
	v := q.recordField(rec, name)
	if null, ok := q.nulls[name]; ok && uint64(null) == v.num[0] {
		v.num = int192{}
	}
	return v
}

func (q *Query) recordKeys(rec []byte) (keys []Value) {
	for _, name := range q.by {
		c, _ := lookupAny(q.s, name, 0)
		keys = appendKey(keys, c, func(i int) uint64 { return uint64(storedBits(q.s, rec, c.id+i)) })
	}
	return keys
}
