package parquet

import (
	"math"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
)

// unsortedMax is the size up to which a dictionary is in the order of first occurrence. Frequent
// values then have low indexes, which compress well. A larger dictionary gains more from being sorted.
const unsortedMax = 1 << 12

// A dictionary has the distinct values of a column chunk.
type dictionary struct {
	entries []int64
	indexes []uint32 // of the chunk's values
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
	return true, d.renumber(table, c.Field.Kind.Signed())
}

// renumber replaces the table's ids, whose order is not reproducible, by indexes of entries.
func (d *dictionary) renumber(table *keytable.Table, signed bool) (err error) {
	order := d.indexes
	if table.Len() > unsortedMax {
		if order, err = table.Sorted([]bool{signed}); err != nil {
			return err
		}
	}
	d.entries = d.entries[:0]
	indexes, ranks := d.indexes, make([]uint32, table.Len()) // index+1
	for i := 0; len(d.entries) < len(ranks); i++ {
		if id := order[i]; ranks[id] == 0 {
			d.entries = append(d.entries, int64(table.Key(id)[0]))
			ranks[id] = uint32(len(d.entries))
		}
	}
	for i, id := range indexes {
		indexes[i] = ranks[id] - 1
	}
	return nil
}

// distinct returns the entries that the chunk's values [from, to) use.
func (d *dictionary) distinct(from, to int) (values []int64) {
	used := make([]bool, len(d.entries))
	for _, index := range d.indexes[from:to] {
		used[index] = true
	}
	for index, v := range d.entries {
		if used[index] {
			values = append(values, v)
		}
	}
	return values
}
