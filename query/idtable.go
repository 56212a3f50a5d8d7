package query

import (
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
)

// spreader spreads ids over the high bits of a product.
const spreader = 0x9e3779b97f4a7c15

// An idTable is a hash table with linear probing. Unlike a keytable.Table it supports removal,
// and unlike a map it can be prefetched and charged to a budget. Call reserve before any other method.
type idTable[V any] struct {
	slots []idSlot[V]
	n     int
}

type idSlot[V any] struct {
	value  V
	id     uint64
	amount int64 // 0 marks an empty slot
}

func (t *idTable[V]) home(id uint64) int {
	id *= spreader
	i, _ := bits.Mul64((id^id>>32)*spreader, uint64(len(t.slots)))
	return int(i)
}

// find returns the slot of an id, or the empty slot for it.
func (t *idTable[V]) find(id uint64) (*idSlot[V], int) {
	for i := t.home(id); ; i = (i + 1) & (len(t.slots) - 1) {
		if s := &t.slots[i]; s.amount == 0 || s.id == id {
			return s, i
		}
	}
}

// set changes the amount in the slot that find returned. 0 removes the id, which moves other slots.
func (t *idTable[V]) set(i int, id uint64, amount int64) {
	s := &t.slots[i]
	if s.amount == 0 {
		t.n++
	}
	if s.id, s.amount = id, amount; amount != 0 {
		return
	}
	t.n--
	mask := len(t.slots) - 1
	for j := (i + 1) & mask; t.slots[j].amount != 0; j = (j + 1) & mask {
		if (j-t.home(t.slots[j].id))&mask >= (j-i)&mask {
			t.slots[i], i = t.slots[j], j
		}
	}
	t.slots[i] = idSlot[V]{}
}

// room returns how many ids can be added. Small tables stay sparse, which shortens probes.
func (t *idTable[V]) room() int {
	if len(t.slots) <= 1<<10 {
		return len(t.slots)/2 - t.n
	}
	return len(t.slots)/4*3 - t.n
}

// reserve makes room for two ids.
func (t *idTable[V]) reserve(mem *budget.Budget) error {
	if t.room() >= 2 {
		return nil
	}
	old := *t
	slots, err := budget.MakeDense[idSlot[V]](mem, max(8, 2*len(t.slots)))
	if err != nil {
		return err
	}
	clear(slots) // a new page that is read before it is written faults twice
	t.slots = slots
	for s := range old.all {
		to, _ := t.find(s.id)
		*to = *s
	}
	mem.Release(old.bytes())
	return nil
}

func (t *idTable[V]) all(yield func(*idSlot[V]) bool) {
	for i := range t.slots {
		if s := &t.slots[i]; s.amount != 0 && !yield(s) {
			return
		}
	}
}

func (t *idTable[V]) bytes() int64 { return int64(len(t.slots)) * budget.Footprint[idSlot[V]]() }

func (t *idTable[V]) clone() idTable[V] { return idTable[V]{slices.Clone(t.slots), t.n} }
