package parquet

import (
	"cmp"
	"math"
	"slices"
	"unsafe"

	"example.com/ledger/internal/budget"
	"example.com/ledger/internal/keytable"
)

// A dictionary has the distinct values of a column chunk, in the order of the column's type. That
// order makes the file reproducible, and lets the bounds of strings be found from their indexes.
type dictionary struct {
	entries []int64
	indexes []uint32 // of the chunk's values
	ranks   []uint32 // by id
}

func asWords(values []int64) []uint64 {
	return unsafe.Slice((*uint64)(unsafe.Pointer(unsafe.SliceData(values))), len(values))
}

// build reports false if the column has more than limit distinct values.
func (d *dictionary) build(c *column, limit int) (bool, error) {
	const batch = 4096
	table := keytable.New(1, nil, budget.New(nil, math.MaxInt32)) // a row group bounds its size
	d.indexes = slices.Grow(d.indexes[:0], len(c.values))[:len(c.values)]
	for from := 0; from < len(c.values); from += batch {
		to := min(from+batch, len(c.values))
		err := table.Insert([][]uint64{asWords(c.values[from:to])}, d.indexes[from:to])
		if err != nil || table.Len() > limit {
			return false, err
		}
	}
	ids, err := table.Sorted([]bool{c.Field.Kind.Signed()})
	if err != nil {
		return false, err
	}
	values := table.Rows()
	if c.text != nil {
		slices.SortFunc(ids, func(a, b uint32) int {
			return cmp.Or(c.compare(int64(values[a]), int64(values[b])), cmp.Compare(values[a], values[b]))
		})
	}
	d.entries, d.ranks = d.entries[:0], slices.Grow(d.ranks[:0], len(ids))[:len(ids)]
	indexes, ranks := d.indexes, d.ranks
	for rank, id := range ids {
		d.entries, ranks[id] = append(d.entries, int64(values[id])), uint32(rank)
	}
	for i, id := range indexes {
		indexes[i] = ranks[id]
	}
	return true, nil
}
