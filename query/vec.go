package query

import (
	"unsafe"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/schema"
)

// A vec is a run of values of one kind, close together, in native order.
type vec struct {
	p    unsafe.Pointer
	n    int
	kind schema.Kind
}

// words returns the values; T must have the kind's size.
func words[T kernel.Word](v vec) []T { return unsafe.Slice((*T)(v.p), v.n) }

// at returns the bits of record i of the segment, widened to 64.
func (b *block) at(id, i int) uint64 {
	if id == colSeq {
		return b.g.SeqAt(i)
	}
	if id == midColumn(b.s) {
		return b.at(b.mid[0], i) + b.at(b.mid[1], i)
	}
	return uint64(b.col(id).from.At(i))
}

// direct64 returns all values of a column of 64 bits in the segment, where they
// are stored as they are used; else nil.
func (b *block) direct64(id int) []uint64 {
	c := b.col(id)
	if c.kind.Size() != 8 || len(c.stored) == 0 {
		return nil
	}
	return unsafe.Slice((*uint64)(unsafe.Pointer(&c.stored[0])), len(c.stored)/8)
}

// widen returns v's values with 64 bits each, in scratch unless they have them.
func (b *block) widen(v vec, scratch *[]uint64) []uint64 {
	if v.n == 0 || v.kind.Size() == 8 {
		return words[uint64](v)
	}
	return widenTo(b.scratch(scratch, v.n), v)
}

// widenTo fills w with the values of v, which have less than 64 bits, and returns w.
func widenTo(w []uint64, v vec) []uint64 {
	switch v.kind.Size() {
	case 1:
		kernel.Widen(w, words[uint8](v), v.kind.Signed())
	case 2:
		kernel.Widen(w, words[uint16](v), v.kind.Signed())
	default:
		kernel.Widen(w, words[uint32](v), v.kind.Signed())
	}
	return w
}

// values64 returns a column's values in the window with 64 bits each.
func (b *block) values64(id int) []uint64 {
	c := b.col(id)
	if c.have&haveWidened != 0 {
		return c.widened[:b.n]
	}
	v := b.values(id)
	w := b.widen(v, &c.widened)
	if v.n > 0 && unsafe.Pointer(&w[0]) != v.p {
		c.have |= haveWidened
	}
	return w
}

// packed returns the values of a column at the selected positions, or all of
// them where sel is nil.
func (b *block) packed(id int, sel []uint32) vec {
	if sel == nil {
		return b.values(id)
	}
	c := b.col(id)
	out := vec{n: len(sel), kind: c.kind}
	if len(sel) == 0 {
		return out
	}
	w := b.scratch(&c.packed, (len(sel)*c.kind.Size()+7)/8)
	out.p = unsafe.Pointer(&w[0])
	if c.have&havePacked != 0 {
		return out
	}
	c.have |= havePacked
	if id == colSeq && !b.copied {
		fillSeqs(w, b.g.SeqAt(b.lo), sel)
		return out
	}
	return take(b.values(id), sel, w)
}

// take returns the values of v at the positions sel, in the memory of scratch. Neither is empty.
func take(v vec, sel []uint32, scratch []uint64) vec {
	return takeTo(unsafe.Pointer(&scratch[0]), v, sel)
}

// takeTo is take for memory that is aligned only for the kind of v.
func takeTo(to unsafe.Pointer, v vec, sel []uint32) vec {
	out := vec{p: to, n: len(sel), kind: v.kind}
	switch v.kind.Size() {
	case 1:
		kernel.Take(words[uint8](out), words[uint8](v), sel)
	case 2:
		kernel.Take(words[uint16](out), words[uint16](v), sel)
	case 4:
		kernel.Take(words[uint32](out), words[uint32](v), sel)
	default:
		kernel.Take(words[uint64](out), words[uint64](v), sel)
	}
	return out
}

// packed64 is packed with 64 bits a value.
func (b *block) packed64(id int, sel []uint32) []uint64 {
	if sel == nil {
		return b.values64(id)
	}
	c := b.col(id)
	v := b.packed(id, sel)
	if c.have&havePacked64 != 0 {
		return c.packedW[:v.n]
	}
	w := b.widen(v, &c.packedW)
	if v.kind.Size() < 8 {
		c.have |= havePacked64
	}
	return w
}
