package idtable

import (
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
)

// spreader spreads ids over the high bits of a product.
const spreader = 0x9e3779b97f4a7c15

// A Table is a hash table with linear probing. Unlike a keytable.Table it supports removal,
// and unlike a map it can be prefetched and charged to a budget. Call Reserve before any other method.
type Table[V any] struct {
	Slots []Slot[V]
	Len   int
}

// A Slot is an entry of a Table.
type Slot[V any] struct {
	Value  V
	ID     uint64
	Amount int64 // 0 marks an empty slot
}

// Home returns the slot at which the search for an ID begins.
func (t *Table[V]) Home(id uint64) int {
	id *= spreader
	i, _ := bits.Mul64((id^id>>32)*spreader, uint64(len(t.Slots)))
	return int(i)
}

// Find returns the slot of an id, or the empty slot for it.
func (t *Table[V]) Find(id uint64) (*Slot[V], int) {
	for i := t.Home(id); ; i = (i + 1) & (len(t.Slots) - 1) {
		if s := &t.Slots[i]; s.Amount == 0 || s.ID == id {
			return s, i
		}
	}
}

// Set changes the amount in the slot that find returned. 0 removes the id, which moves other slots.
func (t *Table[V]) Set(i int, id uint64, amount int64) {
	s := &t.Slots[i]
	if s.Amount == 0 {
		t.Len++
	}
	if s.ID, s.Amount = id, amount; amount != 0 {
		return
	}
	t.Len--
	mask := len(t.Slots) - 1
	for j := (i + 1) & mask; t.Slots[j].Amount != 0; j = (j + 1) & mask {
		if (j-t.Home(t.Slots[j].ID))&mask >= (j-i)&mask {
			t.Slots[i], i = t.Slots[j], j
		}
	}
	t.Slots[i] = Slot[V]{}
}

// Room returns how many ids can be added. Small tables stay sparse, which shortens probes.
func (t *Table[V]) Room() int {
	if len(t.Slots) <= 1<<10 {
		return len(t.Slots)/2 - t.Len
	}
	return len(t.Slots)/4*3 - t.Len
}

// Reserve makes room for two ids.
func (t *Table[V]) Reserve(mem *budget.Budget) error {
	if t.Room() >= 2 {
		return nil
	}
	old := *t
	slots, err := budget.MakeDense[Slot[V]](mem, max(8, 2*len(t.Slots)))
	if err != nil {
		return err
	}
	clear(slots) // a new page that is read before it is written faults twice
	t.Slots = slots
	for s := range old.All {
		to, _ := t.Find(s.ID)
		*to = *s
	}
	mem.Release(old.Bytes())
	return nil
}

// All yields the slots that are not empty, in no particular order.
func (t *Table[V]) All(yield func(*Slot[V]) bool) {
	for i := range t.Slots {
		if s := &t.Slots[i]; s.Amount != 0 && !yield(s) {
			return
		}
	}
}

// Bytes returns what the table has charged to its budget.
func (t *Table[V]) Bytes() int64 { return int64(len(t.Slots)) * budget.Footprint[Slot[V]]() }

// Clone returns a copy, which the caller must charge.
func (t *Table[V]) Clone() Table[V] { return Table[V]{slices.Clone(t.Slots), t.Len} }
