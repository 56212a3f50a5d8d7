package query

import (
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
)

// idMultiplier spreads ids over the high bits of a product.
const idMultiplier = 0x9e3779b97f4a7c15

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
	id *= idMultiplier
	i, _ := bits.Mul64((id^id>>32)*idMultiplier, uint64(len(t.slots)))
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
func (t *idTable[V]) reserve(mem *Budget) error {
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

// An idSet is a set of ids that mostly arrive in rising order. An id is a member if it is in
// exactly one of rising and flipped.
type idSet struct {
	rising  []uint64
	highest uint64            // the last of rising, or 0
	flipped idTable[struct{}] // bitmaps of 64 ids, none above highest
}

func (s *idSet) has(id uint64) bool {
	if id > s.highest {
		return false
	}
	return containsSorted(s.rising, id) != s.isFlipped(id)
}

// containsSorted starts by interpolating, because ids mostly grow evenly.
func containsSorted(ids []uint64, id uint64) bool {
	if len(ids) == 0 || id < ids[0] {
		return false
	}
	last := float64(len(ids) - 1)
	density, at := last/(float64(ids[len(ids)-1]-ids[0])+1), 0
	for range 4 {
		at = int(max(0, min(last, float64(at)+float64(int64(id-ids[at]))*density)))
	}
	if near := ids[max(0, at-4):min(len(ids), at+5)]; near[0] <= id && id <= near[len(near)-1] {
		return slices.Contains(near, id)
	}
	_, found := slices.BinarySearch(ids, id)
	return found
}

func (s *idSet) isFlipped(id uint64) bool {
	if s.flipped.n == 0 {
		return false
	}
	word, _ := s.flipped.find(id / 64)
	return word.amount>>(id%64)&1 != 0
}

// flip adds an id that is not a member, or removes one that is.
func (s *idSet) flip(id uint64) {
	if id > s.highest {
		s.rising, s.highest = append(s.rising, id), id
		return
	}
	word, i := s.flipped.find(id / 64)
	s.flipped.set(i, id/64, word.amount^1<<(id%64))
}

// sorted returns the members.
func (s *idSet) sorted() []uint64 {
	ids := slices.DeleteFunc(slices.Clone(s.rising), s.isFlipped)
	for word := range s.flipped.all {
		for rest := uint64(word.amount); rest != 0; rest &= rest - 1 {
			if id := word.id*64 + uint64(bits.TrailingZeros64(rest)); s.has(id) {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return ids
}
