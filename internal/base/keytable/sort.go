package keytable

import (
	"cmp"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
)

// Sorted returns all ids in the order of their keys. signed says which columns are signed; nil
// means none.
func (t *Table) Sorted(signed []bool) ([]uint32, error) {
	ids, err := budget.Make[uint32](t.mem, t.n)
	if err != nil {
		return nil, err
	}
	for i := range ids {
		ids[i] = uint32(i)
	}
	return ids, t.Sort(ids, signed)
}

func signBit(signed []bool, column int) uint64 {
	if column < len(signed) && signed[column] {
		return 1 << 63
	}
	return 0
}

// Compare compares the keys of two ids.
func (t *Table) Compare(a, b uint32, signed []bool) int {
	return CompareKeys(t.Key(a), t.Key(b), signed)
}

// CompareKeys compares two keys, which may be of different tables.
func CompareKeys(key, other []uint64, signed []bool) int {
	for c, k := range key {
		if k != other[c] {
			return cmp.Compare(k^signBit(signed, c), other[c]^signBit(signed, c))
		}
	}
	return 0
}

// Sort puts different ids in the order of their keys.
func (t *Table) Sort(ids []uint32, signed []bool) error {
	if slices.IsSortedFunc(ids, func(a, b uint32) int { return t.Compare(a, b, signed) }) {
		return nil
	}
	both, err := budget.Make[uint64](t.mem, 2*len(ids))
	if err != nil {
		return err
	}
	defer budget.Free(t.mem, both)
	for i, id := range ids {
		both[i] = uint64(id)
	}
	t.sortRun(both[:len(ids)], both[len(ids):], 0, signed)
	for i := range ids {
		ids[i] = uint32(both[i])
	}
	return nil
}

// sortRun sorts items that agree in the columns before c. An item's lower half is an id. Its upper
// half receives the 32 most significant bits in which the keys differ.
func (t *Table) sortRun(items, spare []uint64, c int, signed []bool) {
	rows, stride, sign := t.rows[c:], t.Stride(), signBit(signed, c)
	least, most := ^uint64(0), uint64(0)
	for i, item := range items {
		k := rows[int(uint32(item))*stride] ^ sign
		spare[i], least, most = k, min(least, k), max(most, k)
	}
	length := bits.Len64(most - least)
	shift := max(0, length-32)
	for i, item := range items {
		items[i] = (spare[i]-least)>>shift<<32 | item&^tagMask
	}
	radixSort(items, spare[:len(items)], length-shift)
	if shift == 0 {
		c++
	}
	for from, to := 0, 0; from < len(items) && c < t.width; from = to {
		for to < len(items) && items[to]>>32 == items[from]>>32 {
			to++
		}
		if to-from > 1 {
			t.sortRun(items[from:to], spare, c, signed)
		}
	}
}

// radixSort sorts items by their upper halves, which have length bits.
func radixSort(items, spare []uint64, length int) {
	if len(items) < 48 {
		slices.Sort(items)
		return
	}
	from, to := items, spare
	for shift := uint(32); int(shift) < 32+length; shift += 8 {
		var next [256]uint32
		for _, x := range from {
			next[uint8(x>>(shift&63))]++
		}
		total := uint32(0)
		for digit, n := range next {
			next[digit], total = total, total+n
		}
		for _, x := range from {
			at := &next[uint8(x>>(shift&63))]
			to[*at] = x
			*at++
		}
		from, to = to, from
	}
	copy(items, from)
}
