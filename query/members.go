package query

import (
	"math"
	"math/bits"

	"example.com/ledger/schema"
)

// Sizes of the tables for a set with many spans, in proportion to the length of its text.
const (
	bitmapPerSpan = 1 << 13 // bits, if the values lie close together
	valuesPerSpan = 8       // values, if they are hashed
	filterPerSlot = 6       // log2 of the filter's bits per slot of the hash table
)

// members tests values against a long list without searching it. The bitmap holds the list
// itself, or the hashes of its values. In that case slots confirms each hit.
type members struct {
	bitmap     []uint64
	base, last uint64 // the first value's bits, and the position of a zero after the last value
	slots      []uint64
	shift      uint
	inverted   bool // the tables hold the values that are not in the set
}

// newMembers returns nil for a set of wide spans that are far apart.
func newMembers(x set, kind schema.Kind) *members {
	for i, s := range []set{x, x.not(domain(kind))} {
		hull := s.hull()
		m := &members{base: order(hull.lo, kind.Signed()), inverted: i == 1}
		count := uint64(0)
		for _, r := range s {
			count += min(r.hi-r.lo, math.MaxInt32) + 1
		}
		switch spans := uint64(len(s)); {
		case hull.hi-hull.lo < min(spans*bitmapPerSpan, 1<<27) && (count <= 1<<16 || count <= spans*valuesPerSpan):
			m.fillBitmap(s)
			return m
		case count <= spans*valuesPerSpan:
			m.fillHashed(s, count)
			return m
		}
	}
	return nil
}

// offsets yields the distance of each value from the first.
func (s set) offsets(yield func(uint64) bool) {
	for _, r := range s {
		for i := range r.hi - r.lo + 1 {
			if !yield(r.lo + i - s[0].lo) {
				return
			}
		}
	}
}

func (m *members) fillBitmap(s set) {
	m.last = s.hull().hi - s[0].lo + 1
	m.bitmap = make([]uint64, m.last/64+1)
	for at := range s.offsets {
		m.bitmap[at/64] |= 1 << (at % 64)
	}
}

const memberHash = 0x9e3779b97f4a7c15

// fillHashed stores offsets. A slot of 0 is free, and also confirms the first value.
func (m *members) fillHashed(s set, count uint64) {
	length := bits.Len64(count) + 1
	m.slots, m.bitmap = make([]uint64, 1<<length), make([]uint64, 1<<(length+filterPerSlot)/64)
	m.shift = uint(64 - length - filterPerSlot)
	for offset := range s.offsets {
		at := offset * memberHash >> m.shift
		m.bitmap[at/64] |= 1 << (at % 64)
		*m.slot(offset) = offset
	}
}

func (m *members) slot(offset uint64) *uint64 {
	at := offset * memberHash >> (m.shift + filterPerSlot)
	for m.slots[at] != offset && m.slots[at] != 0 {
		at = (at + 1) & uint64(len(m.slots)-1)
	}
	return &m.slots[at]
}

// into sets the bits of the values that are in the set.
func (m *members) into(mask, values []uint64) {
	for i := range mask {
		run := values[64*i : min(64*i+64, len(values))]
		if m.slots == nil {
			mask[i] = m.inBitmap(run)
		} else {
			mask[i] = m.inHashed(run)
		}
		if m.inverted {
			mask[i] ^= 1<<len(run) - 1
		}
	}
}

func (m *members) inBitmap(run []uint64) (found uint64) {
	bitmap, base, last := m.bitmap, m.base, m.last
	for i := len(run) - 1; i >= 0; i-- {
		at := run[i] - base
		at = last ^ (at^last)&-bit(at < last)
		found = found*2 + bitmap[at/64]>>(at%64)&1
	}
	return found
}

func (m *members) inHashed(run []uint64) (found uint64) {
	bitmap, base, shift := m.bitmap, m.base, m.shift&63
	for i := len(run) - 1; i >= 0; i-- {
		at := (run[i] - base) * memberHash >> shift
		found = found*2 + bitmap[at/64]>>(at%64)&1
	}
	for rest := found; rest != 0; rest &= rest - 1 {
		if offset := run[bits.TrailingZeros64(rest)] - base; *m.slot(offset) != offset {
			found &^= rest & -rest
		}
	}
	return found
}
