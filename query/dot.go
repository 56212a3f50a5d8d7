package query

import (
	"math"
	"math/bits"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/format/exact"
)

// fits reports whether n products of values up to a and b add up to less than 2^63.
func fits(a, b uint64, n int) bool {
	hi, lo := bits.Mul64(a, b)
	if hi != 0 {
		return false
	}
	hi, lo = bits.Mul64(lo, uint64(n))
	return hi == 0 && lo <= math.MaxInt64
}

// dotSum adds up products, and the second factors.
func (c *cursor) dotSum(s step, mask []uint64, slots []exact.Int) {
	b := c.b
	if b.blocks != nil && c.dotPacked(s, mask, slots) {
		return
	}
	if b.col(s.b).stored != nil && b.col(s.a).kind.Size() == wordSize && b.listFew(mask, s.a) {
		b.dotFew(s, slots)
		return
	}
	va, vb := b.values(s.a), b.values(s.b)
	n := va.n
	ma := c.largest(s.a, math.MaxInt32)
	mb := c.largest(s.b, math.MaxInt32)
	if !fits(ma, mb, n) { // their bounds are too wide: scan
		ma, mb = c.largest(s.a, 0), c.largest(s.b, 0)
	}
	if !fits(ma, max(mb, 1), n) || !fits(mb, 1, n) {
		c.dotExact(s, mask, slots)
		return
	}
	var dot, sum int64
	narrow := ma <= math.MaxInt32 && mb <= math.MaxInt32
	switch {
	case narrow && va.kind.Size() == 4 && vb.kind.Size() == 4:
		dot, sum = dotSumOf(words[uint32](va), words[uint32](vb), mask)
	case narrow:
		dot, sum = dotSumOf(b.values64(s.a), b.values64(s.b), mask)
	default:
		dot, sum = dotLong(b.values64(s.a), b.values64(s.b), mask)
	}
	slots[s.x].AddInt(dot)
	if s.y >= 0 {
		slots[s.y].AddInt(sum)
	}
}

// dotFew is dotSum for the positions of listFew. Exact arithmetic costs them less than a search for bounds would.
func (b *block) dotFew(s step, slots []exact.Int) {
	x, y := b.takeFew(s.a, 0), b.takeFew(s.b, 1)
	xSigned, ySigned := x.kind.Signed(), y.kind.Signed()
	for i, first := range words[uint64](x) {
		second := bitsAt(y, i)
		slots[s.x].AddMul(first, second, xSigned, ySigned)
		if s.y >= 0 {
			slots[s.y].AddMul(1, second, false, ySigned)
		}
	}
}

func dotSumOf[T uint32 | uint64](a, b []T, mask []uint64) (dot, sum int64) {
	if mask == nil {
		return kernel.DotSum(a, b)
	}
	return kernel.DotSumMasked(a, b, mask)
}

// dotLong multiplies 64-bit values, whose sums are known to fit.
func dotLong(a, b []uint64, mask []uint64) (dot, sum int64) {
	b = b[:len(a)]
	if mask == nil {
		for i, x := range a {
			q := int64(b[i])
			sum += q
			dot += int64(x) * q
		}
		return dot, sum
	}
	for i, x := range a {
		q := int64(b[i]) & -int64(mask[i/64]>>(i%64)&1)
		sum += q
		dot += int64(x) * q
	}
	return dot, sum
}

// dotExact multiplies to 128 bits and adds up in as many, or in 192 if it must.
func (c *cursor) dotExact(s step, mask []uint64, slots []exact.Int) {
	b := c.b
	x, y := b.values64(s.a), b.values64(s.b)
	sx, sy := b.col(s.a).kind.Signed(), b.col(s.b).kind.Signed()
	ma, mb := c.largest(s.a, math.MaxInt64), c.largest(s.b, math.MaxInt64)
	if dot := &slots[s.x]; ma <= math.MaxInt64 && mb <= math.MaxInt64 && fits128(ma, mb, b.n) {
		lo, hi := dot128(x, y, mask)
		dot.Add(exact.Int{lo, hi, uint64(int64(hi) >> 63)})
	} else {
		each(mask, b.n, func(i int) { dot.AddMul(x[i], y[i], sx, sy) })
	}
	if s.y >= 0 {
		c.sum(s.b, mask, &slots[s.y])
	}
}

// fits128 reports whether n products of values up to a and b add up to less than 2^127.
func fits128(a, b uint64, n int) bool {
	hi, _ := bits.Mul64(a, b)
	over, lo := bits.Mul64(hi+1, uint64(n))
	return over == 0 && lo <= math.MaxInt64
}

// dot128 adds up signed products in 128 bits.
func dot128(x, y []uint64, mask []uint64) (lo, hi uint64) {
	y = y[:len(x)]
	var c uint64
	if mask == nil {
		for i, a := range x {
			h, l := kernel.MulSigned(a, y[i])
			lo, c = bits.Add64(lo, l, 0)
			hi, _ = bits.Add64(hi, h, c)
		}
		return lo, hi
	}
	for i, a := range x {
		h, l := kernel.MulSigned(a, y[i]&-(mask[i/64]>>(i%64)&1))
		lo, c = bits.Add64(lo, l, 0)
		hi, _ = bits.Add64(hi, h, c)
	}
	return lo, hi
}
