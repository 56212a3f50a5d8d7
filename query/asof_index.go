package query

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sort"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
)

// A joinIndex holds the right records of a join by key, and within a key by time.
type joinIndex struct {
	keys    *keytable.Table // a key's value is its first position and its end
	columns [][]int64       // the times, then the values
}

func (j *joinPlan) buildIndex(ctx context.Context, mem *Budget) error {
	x := &joinIndex{keytable.New(len(j.keys), make([]uint64, 2), mem), make([][]int64, 1+j.values())}
	var ids []uint32
	for b, err := range j.read(ctx, x.keys) {
		if err == nil {
			ids, err = appendWithin(mem, ids, b.ids)
		}
		if err == nil {
			x.columns[0], err = appendWithin(mem, x.columns[0], b.times)
		}
		for c := 1; c < len(x.columns) && err == nil; c++ {
			x.columns[c], err = appendWithin(mem, x.columns[c], b.values[c-1])
		}
		if err != nil {
			return err
		}
	}
	j.index = x
	return x.sort(ids, mem)
}

func appendWithin[T budget.Word](mem *Budget, s, more []T) ([]T, error) {
	if len(s) > math.MaxInt32-len(more) {
		return nil, fmt.Errorf("%w: more than %d records to sort", ErrTooMany, math.MaxInt32)
	}
	s, err := budget.Move(mem, s, len(more))
	if err != nil {
		return nil, fmt.Errorf("%w to join streams that are not in time order", err)
	}
	return append(s, more...), nil
}

func (x *joinIndex) sort(ids []uint32, mem *Budget) error {
	for _, id := range ids {
		if id != keytable.Absent {
			x.keys.Value(id)[1]++
		}
	}
	total := uint64(0)
	for id := range uint32(x.keys.Len()) {
		v := x.keys.Value(id)
		v[0], v[1], total = total, total, total+v[1]
	}
	positions, err := budget.Make[uint32](mem, int(total))
	if err != nil {
		return err
	}
	defer budget.Free(mem, positions)
	for i, id := range ids {
		if id != keytable.Absent {
			v := x.keys.Value(id)
			positions[v[1]] = uint32(i)
			v[1]++
		}
	}
	budget.Free(mem, ids)
	for id := range uint32(x.keys.Len()) {
		v, times := x.keys.Value(id), x.columns[0]
		slices.SortFunc(positions[v[0]:v[1]], func(a, b uint32) int {
			return cmp.Or(cmp.Compare(times[a], times[b]), cmp.Compare(a, b))
		})
	}
	for c, column := range x.columns {
		if x.columns[c], err = budget.Make[int64](mem, len(positions)); err != nil {
			return err
		}
		gatherInto(&x.columns[c], column, positions)
		budget.Free(mem, column)
	}
	return nil
}

// searchHints has the positions where a joiner's last searches ended, by the low bits of the key's number. Workers
// share an index, so it cannot hold them. A hint that another key has left only makes a search longer.
type searchHints [1 << 14]uint32

// find returns the position of a key's last record at or before ts, or -1. It searches outwards
// from the previous result, because times are usually almost in order.
func (x *joinIndex) find(id uint32, ts int64, hints *searchHints) int {
	if id == keytable.Absent {
		return -1
	}
	v, times := x.keys.Value(id), x.columns[0]
	first, end := int(v[0]), int(v[1])
	hint := &hints[id%uint32(len(hints))]
	lo := min(max(int(*hint), first), end)
	hi := lo
	for step := 1; lo > first && times[lo-1] > ts; step *= 2 {
		lo = max(first, lo-step)
	}
	for step := 1; hi < end && times[hi] <= ts; step *= 2 {
		hi = min(end, hi+step)
	}
	lo += sort.Search(hi-lo, func(i int) bool { return times[lo+i] > ts })
	*hint = uint32(lo)
	if lo == first {
		return -1
	}
	return lo - 1
}
