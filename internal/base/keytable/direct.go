package keytable

import (
	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel"
)

// The direct index has at most directPerKey positions per key, or directPerBatchKey per key of the
// current batch.
const (
	directPerKey      = 12
	directPerBatchKey = 256
)

// Keys that repeat pay for a sparser index: sparsePerArrival positions for each key that has arrived, up to sparseMax.
// That serves two small keys of which few pairs are in use, such as an account and a symbol.
const (
	sparsePerArrival = 16
	sparseMax        = 1 << 21
	sparseRoomShare  = 256 // bytes of the budget's room for each position
)

// An axis is one column of the keys, read as signed numbers.
type axis struct {
	least, most int64  // of all keys so far
	base, size  uint64 // the range that the direct index covers
}

func (a *axis) covers(x int64) bool { return uint64(x)-a.base < a.size }

// include widens the bounds, and reports whether the direct index still covers them.
func (a *axis) include(column []uint64) bool {
	lo, hi := kernel.MinMax(column, true)
	a.least, a.most = min(a.least, int64(lo)), max(a.most, int64(hi))
	return a.covers(a.least) && a.covers(a.most) && uint64(a.most-a.least) < a.size
}

// planDirect sets the ranges of the axes, and returns the size of the index if it is small enough.
// An axis that was outgrown gets spare room, so that rising keys cause few rebuilds.
func (t *Table) planDirect(more int) (int, bool) {
	limit := uint64(min(max(int64(t.n)*directPerKey, int64(more)*directPerBatchKey), t.mem.Limit()/16, keysMax))
	if !t.isShard && t.arrived > 2*int64(t.n) {
		limit = max(limit, uint64(min(t.arrived*sparsePerArrival, sparseMax, t.freeBytes()/sparseRoomShare)))
	}
	total := uint64(1)
	for c := range t.axes {
		a := &t.axes[c]
		span := uint64(a.most - a.least)
		if span >= limit {
			return 0, false
		}
		if t.direct == nil {
			a.base, a.size = uint64(a.least)-span/64, span+1+span/32
		}
		if int64(uint64(a.least)-a.base) < 0 {
			base := uint64(a.least) - span/2
			a.base, a.size = base, a.size+a.base-base
		}
		if !a.covers(a.most) {
			a.size = uint64(a.most) - a.base + 1 + span/2
		}
		if total *= a.size; total > limit {
			return 0, false
		}
	}
	return int(total), true
}

func (t *Table) freeBytes() int64 { return max(0, budget.Room(t.mem)-t.mem.Used()) }

func (t *Table) buildDirect(size int) (err error) {
	t.FreeIndex()
	if t.direct, err = budget.Make[uint32](t.mem, size+1); err != nil {
		return err
	}
	for id := range uint32(t.n) {
		at := uint64(0)
		for c, k := range t.Key(id) {
			at = at*t.axes[c].size + k - t.axes[c].base
		}
		t.direct[at] = id + 1
	}
	return nil
}

// positions returns the batch's positions in the direct index, each too large by base. With check,
// keys that it does not cover get a position beyond its end.
func (t *Table) positions(check bool) (at []uint64, base uint64) {
	if t.width == 1 {
		return t.keys[0], t.axes[0].base
	}
	at = t.scratch
	clear(at)
	for c, a := range t.axes {
		kernel.AppendDigits(at, t.keys[c], uint32(a.size), a.base)
	}
	for c := 0; check && c < t.width; c++ {
		a := t.axes[c]
		for i, k := range t.keys[c][:len(at)] {
			if k-a.base >= a.size {
				at[i] = keysMax
			}
		}
	}
	return at, 0
}

func (t *Table) lookupDirect(ids []uint32) {
	index := t.direct
	if index == nil {
		index = []uint32{0}
	}
	at, base := t.positions(true)
	kernel.LookUp(ids, index, at, base)
}

func (t *Table) insertDirect(ids []uint32) {
	at, base := t.positions(false)
	if !kernel.LookUp(ids, t.direct, at, base) {
		return
	}
	for i, id := range ids {
		if id != Absent {
			continue
		}
		slot := &t.direct[at[i]-base]
		if *slot == 0 {
			*slot = t.add(i)
		}
		ids[i] = *slot - 1
	}
}

// isTooWide reports whether the keys rule out a direct index for good. The bounds are then no longer kept.
func (a axis) isTooWide() bool { return a.least < a.most && uint64(a.most-a.least) >= keysMax }
