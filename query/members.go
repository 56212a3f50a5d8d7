package query

import (
	"math"
	"math/bits"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/schema"
)

// Sizes of the tables for a set with many spans, in proportion to the length of its text.
const (
	bitmapPerSpan = 1 << 13 // bits, if the values lie close together
	valuesPerSpan = 8       // values, if they are hashed
	filterPerSlot = 7       // log2 of the filter's bits per slot of the hash table
)

// members tests values against a long list without searching it. The bitmap holds the list
// itself, or the hashes of its values. In that case slots confirms each hit.
type members struct {
	bitmap   kernel.Bitmap // its base is the first value's bits
	slots    []uint64
	inverted bool // the tables hold the values that are not in the set
}

// newMembers returns nil for a set of wide spans that are far apart.
func newMembers(x set, kind schema.Kind) *members {
	for i, s := range []set{x, x.not(domain(kind))} {
		hull := s.hull()
		m := &members{bitmap: kernel.Bitmap{Base: order(hull.lo, kind.Signed())}, inverted: i == 1}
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

// fillBitmap ends the bitmap with a zero, which stands for all values outside.
func (m *members) fillBitmap(s set) {
	m.bitmap.Factor, m.bitmap.Last = 1, s.hull().hi-s[0].lo+1
	m.mark(s)
}

func (m *members) mark(s set) {
	b := &m.bitmap
	b.Words = make([]uint64, b.Last/64+1)
	for offset := range s.offsets {
		at := b.Position(b.Base + offset)
		b.Words[at/64] |= 1 << (at % 64)
	}
}

const memberHash = 0x9e3779b97f4a7c15

// fillHashed stores offsets. A slot of 0 is free, and also confirms the first value.
func (m *members) fillHashed(s set, count uint64) {
	length := bits.Len64(count) + 1
	m.bitmap.Factor, m.bitmap.Shift = memberHash, uint(64-length-filterPerSlot)
	m.bitmap.Last = 1<<(length+filterPerSlot) - 1
	m.mark(s)
	m.slots = make([]uint64, 1<<length)
	for offset := range s.offsets {
		*m.slot(offset) = offset
	}
}

func (m *members) slot(offset uint64) *uint64 {
	at := offset * memberHash >> (m.bitmap.Shift + filterPerSlot)
	for m.slots[at] != offset && m.slots[at] != 0 {
		at = (at + 1) & uint64(len(m.slots)-1)
	}
	return &m.slots[at]
}

// into sets the bits of the values that are in the set.
func (m *members) into(mask, values []uint64) {
	m.bitmap.Test(mask, values)
	for i := 0; m.slots != nil && i < len(mask); i++ {
		for rest := mask[i]; rest != 0; rest &= rest - 1 {
			if offset := values[64*i+bits.TrailingZeros64(rest)] - m.bitmap.Base; *m.slot(offset) != offset {
				mask[i] &^= rest & -rest
			}
		}
	}
	for i := 0; m.inverted && i < len(mask); i++ {
		mask[i] ^= 1<<min(64, len(values)-64*i) - 1
	}
}
