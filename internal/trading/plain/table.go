package plain

import (
	"math/bits"

	"example.com/ledger/internal/base/budget"
)

// A table finds orders by their keys. Unlike a keytable, it can delete. It uses the last freed place first, which is
// still in the processor's cache.
type table struct {
	slots  []uint64 // the upper half of a key, and the place of its order; with linear probing
	orders []order  // the place 0 is unused
	free   []uint32
}

const (
	// slotsPerOrder keeps probes short, because the end of each is a mispredicted branch.
	slotsPerOrder = 4
	upperHalf     = 1<<64 - 1<<32
)

// reserve makes room for n further orders.
func (t *table) reserve(mem *budget.Budget, n int) (err error) {
	if t.orders, err = budget.Grow(mem, t.orders, n+1); err != nil {
		return err
	}
	t.orders = t.orders[:max(1, len(t.orders))]
	if t.free, err = budget.Grow(mem, t.free, cap(t.orders)-len(t.free)); err != nil {
		return err
	}
	needed := slotsPerOrder*(len(t.orders)-len(t.free)) + 2*n // few of those n will be there at once
	if needed <= len(t.slots) {
		return nil
	}
	slots, err := budget.MakeDense[uint64](mem, 1<<bits.Len(uint(needed)))
	if err != nil {
		return err
	}
	mask := uint64(len(slots) - 1)
	for _, slot := range t.slots {
		if slot == 0 {
			continue
		}
		i := slot >> 32 & mask
		for slots[i] != 0 {
			i = (i + 1) & mask
		}
		slots[i] = slot
	}
	budget.Free(mem, t.slots)
	t.slots = slots
	return nil
}

// find returns the slot of a key, and the place of its order. If there is none, the place is 0 and the slot is free.
func (t *table) find(key uint64) (slot uint64, place uint32) {
	mask := uint64(len(t.slots) - 1)
	for i := key >> 32 & mask; ; i = (i + 1) & mask {
		s := t.slots[i]
		if s == 0 || ((s^key)&upperHalf == 0 && t.orders[uint32(s)].key == key) {
			return i, uint32(s)
		}
	}
}

// insert adds an empty order in the free slot that find has returned.
func (t *table) insert(slot, key uint64) (place uint32) {
	if last := len(t.free) - 1; last >= 0 {
		place, t.free = t.free[last], t.free[:last]
	} else {
		place, t.orders = uint32(len(t.orders)), t.orders[:len(t.orders)+1]
	}
	t.orders[place] = order{}
	t.link(slot, key, place)
	return place
}

func (t *table) link(slot, key uint64, place uint32) {
	t.slots[slot], t.orders[place].key = key&upperHalf|uint64(place), key
}

// remove deletes the order with a key.
func (t *table) remove(key uint64) { t.free = append(t.free, t.unlink(key)) }

// rename gives an order another key. It fails if that key is taken.
func (t *table) rename(from, to uint64) (ok bool) {
	if _, other := t.find(to); other != 0 {
		return false
	}
	place := t.unlink(from)
	slot, _ := t.find(to)
	t.link(slot, to, place)
	return true
}

// unlink frees the slot of a key. It moves later slots back, so that no probe ends too early.
func (t *table) unlink(key uint64) (place uint32) {
	hole, place := t.find(key)
	mask := uint64(len(t.slots) - 1)
	for i := (hole + 1) & mask; t.slots[i] != 0; i = (i + 1) & mask {
		if home := t.slots[i] >> 32; (i-home)&mask >= (i-hole)&mask {
			t.slots[hole], hole = t.slots[i], i
		}
	}
	t.slots[hole] = 0
	return place
}
