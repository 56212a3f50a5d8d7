package query

import (
	"math"
	"unsafe"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/internal/format/exact"
)

// Packed columns have blocks of 1,024 values. The smallest and the largest of each are
// known before it is read, which often decides a condition, and ranges are compared and
// products added up as the values are packed: less the block's base.

// windowPacked is the number of records scanned at a time where columns are packed:
// unpacked ones stay in a core's own cache.
const windowPacked = 8 * packed.Block

// windowEnd returns the end of the window that begins at record i, at most hi. On packed
// columns it ends with a block, and has either complete ones or a part of one.
func (b *block) windowEnd(i, hi int) int {
	if b.blocks == nil {
		return min(i+b.size, hi)
	}
	if end := b.blocks.BlockEnd(i); end-i < packed.Block || end > hi {
		return min(end, hi)
	}
	return i + min(b.size, (hi-i)/packed.Block*packed.Block)
}

// complete reports whether the window has complete blocks.
func (b *block) complete() bool {
	return b.blocks != nil && b.n%packed.Block == 0 && b.n > 0 && b.blocks.BlockEnd(b.lo)-b.lo == packed.Block
}

// spanOf returns the order numbers between which a block's values are.
func spanOf(v *packed.View, isSigned bool) span {
	return span{order(uint64(v.Min), isSigned), order(uint64(v.Max), isSigned)}
}

// span returns the order numbers between which a packed column's values in the window are.
// Where the window is complete they are those of two of them.
func (b *block) span(id int) (s span, ok bool) {
	c := b.col(id)
	if b.blocks == nil || !c.from.Packed() || b.n == 0 {
		return s, false
	}
	s.lo = math.MaxUint64
	for i := b.lo; i < b.lo+b.n; i = c.from.BlockEnd(i) {
		v := c.from.Block(i)
		x := spanOf(&v, c.kind.Signed())
		s.lo, s.hi = min(s.lo, x.lo), max(s.hi, x.hi)
	}
	return s, true
}

// blockWithin returns the end, at most hi, of the block that begins with record i, if it is one
// of a packed column and all its values are in s; else 0.
func (b *block) blockWithin(id, i, hi int, s span) int {
	c := b.col(id)
	if !c.from.Packed() || c.from.BlockEnd(i)-i < packed.Block {
		return 0
	}
	v := c.from.Block(i)
	if x := spanOf(&v, c.kind.Signed()); x.lo < s.lo || x.hi > s.hi {
		return 0
	}
	return min(c.from.BlockEnd(i), hi)
}

// packedInto is leafInto for a packed column and complete blocks, of which those are
// skipped that have no bit in among, unless that is nil. It reports whether it is made for t.
func (b *block) packedInto(t *tree, m, among []uint64) bool {
	c := b.col(t.col)
	if !b.complete() || !c.from.Packed() || len(t.set) > spansMax {
		return false
	}
	const size = packed.Block / 64
	for i := 0; i < len(m); i += size {
		to := (*[size]uint64)(m[i:])
		if among != nil && isZero(among[i:i+size]) {
			clear(to[:])
			continue
		}
		v := c.from.Block(b.lo + 64*i)
		all := spanOf(&v, c.kind.Signed())
		switch t.set.against(all) {
		case none:
			clear(to[:])
		case some:
			compareBlock(&v, t.set, all, order(uint64(v.Base()), c.kind.Signed()), to)
		default:
			kernel.FillMask(to[:], packed.Block)
		}
	}
	return true
}

// compareBlock sets the bits of a block's values that are in x, and clears the others.
// The block's values are in all, and stored less base, an order number.
func compareBlock(v *packed.View, x set, all span, base uint64, m *[packed.Block / 64]uint64) {
	first := true
	for _, s := range x {
		lo, hi := max(s.lo, all.lo), min(s.hi, all.hi)
		if lo > hi {
			continue
		}
		if first {
			v.InRange(m, lo-base, hi-lo)
			first = false
			continue
		}
		var more [packed.Block / 64]uint64
		v.InRange(&more, lo-base, hi-lo)
		for i := range m {
			m[i] |= more[i]
		}
	}
}

// dotPacked is dotSum for complete blocks of two packed columns whose differences are
// small enough. With a = x+A and b = y+B, Σab is Σxy + A·Σb + B·Σx.
func (c *cursor) dotPacked(s step, mask []uint64, slots []exact.Int) bool {
	b := c.b
	p, q := b.col(s.a), b.col(s.b)
	if !b.complete() || !p.from.Packed() || !q.from.Packed() || p.kind.Size() != q.kind.Size() ||
		!fits(c.largest(s.b, math.MaxInt64/packed.Block), 1, packed.Block) {
		return false
	}
	var dot, sum exact.Int
	for i := 0; i < b.n; i += packed.Block {
		n, of := packed.Block, (*[packed.Block / 64]uint64)(nil)
		if mask != nil {
			of = (*[packed.Block / 64]uint64)(mask[i/64:])
			if n = kernel.Count(of[:], packed.Block); n == 0 {
				continue
			}
		}
		u, v := p.from.Block(b.lo+i), q.from.Block(b.lo+i)
		sx, sy, xy, ok := b.dotBlock(&u, &v, of)
		if !ok {
			return false
		}
		sy += int64(n) * v.Base()
		sum.AddInt(sy)
		dot.AddInt(xy)
		dot.AddMul(uint64(u.Base()), uint64(sy), p.kind.Signed(), true)
		dot.AddMul(uint64(v.Base()), uint64(sx), q.kind.Signed(), true)
	}
	slots[s.x].Add(dot)
	if s.y >= 0 {
		slots[s.y].Add(sum)
	}
	return true
}

// dotBlock returns the sums of x, y and xy over the packed values of two blocks; false
// where they are too large.
func (b *block) dotBlock(u, v *packed.View, mask *[packed.Block / 64]uint64) (sx, sy, xy int64, ok bool) {
	du, dv := uint64(u.Max-u.Min), uint64(v.Max-v.Min)
	if u.Size == 32 && packed.Small(du, dv) {
		sx, sy, xy = packed.Dot(u, v, mask, &b.pairs)
		return sx, sy, xy, true
	}
	if u.Size != 64 || max(du, dv) > math.MaxInt32 || !fits(du, dv, packed.Block) {
		return 0, 0, 0, false
	}
	x, y := b.scratch(&b.less[0], packed.Block), b.scratch(&b.less[1], packed.Block)
	u.Unpack(bytesOf(x), 0)
	v.Unpack(bytesOf(y), 0)
	var m []uint64
	if mask != nil {
		m = mask[:]
	}
	xy, sy = dotSumOf(x, y, m)
	return sumOf(x, m, false), sy, xy, true
}

func bytesOf(w []uint64) []byte { return unsafe.Slice((*byte)(unsafe.Pointer(&w[0])), 8*len(w)) }
