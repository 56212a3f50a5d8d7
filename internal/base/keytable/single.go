package keytable

import (
	"fmt"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel/prefetch"
)

// A Single is a table for a caller that has one key at a time, because what it does next depends on the
// answer. It is always hashed: checking the bounds for a direct index pays only for a batch.
type Single struct{ t *Table }

// NewSingle returns a table for keys of width words. A new key's value is a copy of initial.
func NewSingle(width int, initial []uint64, mem *budget.Budget) Single {
	return Single{New(width, initial, mem)}
}

// Find returns the value of a key, which the caller may change, and whether the key is there.
func (s Single) Find(key []uint64) (value []uint64, found bool) {
	if s.t.n == 0 {
		return nil, false
	}
	slot, _ := s.slot(key)
	if *slot == 0 {
		return nil, false
	}
	return s.t.Value(uint32(*slot) - 1), true
}

// Insert is Find that adds a key which is not there. It invalidates the values that were returned before.
func (s Single) Insert(key []uint64) (value []uint64, found bool, err error) {
	t := s.t
	if t.n >= keysMax {
		return nil, false, fmt.Errorf("%w: more than %d", budget.ErrTooMany, keysMax)
	}
	if t.n >= hashCapacity(len(t.slots)) {
		if err := t.buildHashed(t.n + 1); err != nil {
			return nil, false, err
		}
	}
	slot, tag := s.slot(key)
	if *slot != 0 {
		return t.Value(uint32(*slot) - 1), true, nil
	}
	if t.rows, err = budget.Move(t.mem, t.rows, t.Stride()); err != nil {
		return nil, false, err
	}
	t.rows = append(t.rows, key...)
	t.rows = append(t.rows, t.initial...)
	t.n++
	*slot = tag | uint64(t.n)
	return t.Value(uint32(t.n) - 1), false, nil
}

// Expect says that a key will be looked up soon, so that its cache miss overlaps the caller's work until then.
func (s Single) Expect(key []uint64) {
	if len(s.t.slots) > cachedSlots {
		prefetch.Line(uintptr(unsafe.Pointer(&s.t.slots[Home(hashKey(key), s.t.shift)])))
	}
}

// slot returns the slot that has the key or is free for it, and the key's tag. It reads a row only where the
// tags are equal, so a new key costs one cache miss.
func (s Single) slot(key []uint64) (slot *uint64, tag uint64) {
	t, h := s.t, hashKey(key)
	tag = h & tagMask
	for at := Home(h, t.shift); ; at = (at + 1) & uint64(len(t.slots)-1) {
		slot = &t.slots[at]
		if *slot == 0 || *slot&tagMask == tag && slices.Equal(t.Key(uint32(*slot)-1), key) {
			return slot, tag
		}
	}
}
