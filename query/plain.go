package query

import (
	"math"
	"math/bits"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/schema"
)

// plain runs the steps over records [lo, hi) of the open segment for which t
// holds, without grouping.
func (c *cursor) plain(lo, hi int, t *tree, steps []step, slots []exact.Int) error {
	b := c.b
	for i, end := lo, 0; i < hi; i = end {
		end = b.windowEnd(i, hi)
		if err := c.proceed(); err != nil {
			return err
		}
		b.load(i, end)
		count, mask := b.n, []uint64(nil)
		if t != always {
			mask = b.eval(t)
			if count = kernel.Count(mask, b.n); count == 0 {
				continue
			}
			if count == b.n {
				mask = nil
			}
		}
		slots[0].AddInt(int64(count))
		for _, s := range steps {
			c.step(s, mask, slots)
		}
	}
	return nil
}

// step runs one step over the window; a nil mask takes all of it.
func (c *cursor) step(s step, mask []uint64, slots []exact.Int) {
	b := c.b
	switch s.op {
	case stepSum:
		c.sum(s.a, mask, &slots[s.x])
	case stepDotSum:
		c.dotSum(s, mask, slots)
	case stepMinMax:
		c.minMax(s, mask, slots)
	case stepFirst:
		i := b.lo + b.endOf(mask, true)
		if seq := b.rank(i); seq < slots[s.x][1] {
			slots[s.x] = exact.Int{b.at(s.a, i), seq}
		}
	case stepLast:
		i := b.lo + b.endOf(mask, false)
		if seq := b.rank(i); seq >= slots[s.x][1] {
			slots[s.x] = exact.Int{b.at(s.a, i), seq}
		}
	case stepEarliest, stepLatest:
		best, first := &slots[s.x], b.rank(b.lo)
		if c.part.sorted() {
			i := b.lo + b.endOf(mask, s.op == stepEarliest)
			x := exact.Int{b.at(s.a, i), order(b.at(colTime, i), true), b.rank(i)}
			if before(&x, best) == (s.op == stepEarliest) {
				*best = x
			}
			return
		}
		v, ts := b.values64(s.a), b.values64(colTime)
		each(mask, b.n, func(i int) {
			x := exact.Int{v[i], order(ts[i], true), first + uint64(i)}
			if before(&x, best) == (s.op == stepEarliest) {
				*best = x
			}
		})
	}
}

// minMax widens the smallest and the largest value so far by those of the window.
func (c *cursor) minMax(s step, mask []uint64, slots []exact.Int) {
	z, ok := c.b.span(s.a)
	within := ok && (s.x < 0 || slots[s.x][0] <= z.lo) && (s.y < 0 || slots[s.y][0] >= z.hi)
	if within {
		return // they can't change
	}
	if !ok || mask != nil || !c.b.complete() {
		z.lo, z.hi = c.b.extremesAmong(s.a, mask)
	}
	if s.x >= 0 {
		slots[s.x][0] = min(slots[s.x][0], z.lo)
	}
	if s.y >= 0 {
		slots[s.y][0] = max(slots[s.y][0], z.hi)
	}
}

// extremesAmong is extremes for a column. If few records are selected, it fetches only those.
func (b *block) extremesAmong(col int, mask []uint64) (lo, hi uint64) {
	if b.listFew(mask, col) {
		return extremes(b.takeFew(col, 0), nil)
	}
	return extremes(b.values(col), mask)
}

// endOf returns the first or the last selected position of the window.
func (b *block) endOf(mask []uint64, first bool) int {
	switch {
	case mask == nil && first:
		return 0
	case mask == nil:
		return b.n - 1
	case first:
		return firstBit(mask)
	}
	return lastBit(mask)
}

func firstBit(m []uint64) int {
	i := 0
	for m[i] == 0 {
		i++
	}
	return 64*i + bits.TrailingZeros64(m[i])
}

func lastBit(m []uint64) int {
	i := len(m) - 1
	for m[i] == 0 {
		i--
	}
	return 64*i + 63 - bits.LeadingZeros64(m[i])
}

// extremes returns the order numbers of the smallest and the largest value. The
// mask must not be empty.
func extremes(v vec, mask []uint64) (lo, hi uint64) {
	switch v.kind.Size() {
	case 1:
		return extremesOf(words[uint8](v), mask, v.kind)
	case 2:
		return extremesOf(words[uint16](v), mask, v.kind)
	case 4:
		return extremesOf(words[uint32](v), mask, v.kind)
	}
	return extremesOf(words[uint64](v), mask, v.kind)
}

func extremesOf[T kernel.Word](v []T, mask []uint64, k schema.Kind) (lo, hi uint64) {
	var l, h T
	if mask == nil {
		l, h = kernel.MinMax(v, k.Signed())
	} else {
		l, h = kernel.MinMaxMasked(v, mask, k.Signed())
	}
	// In the domain of the kind order numbers grow by one from value to value.
	if d := domain(k); k.Signed() {
		t := kernel.Top[T]()
		return d.lo + uint64(l^t), d.lo + uint64(h^t)
	}
	return uint64(l), uint64(h)
}

// largest returns the largest absolute value that a column can have in the
// window: by its bounds if that is below enough, else by looking.
func (c *cursor) largest(id int, enough uint64) uint64 {
	bound := c.bound(id)
	isSigned := c.b.col(id).kind.Signed()
	if m := magnitude(bound, isSigned); m <= enough {
		return m
	}
	if s, ok := c.b.span(id); ok {
		if m := magnitude(s, isSigned); m <= enough {
			return m
		}
	}
	lo, hi := extremes(c.b.values(id), nil)
	return magnitude(span{lo, hi}, isSigned)
}

// magnitude returns the largest absolute value in a span of order numbers.
func magnitude(s span, isSigned bool) uint64 {
	if !isSigned {
		return s.hi
	}
	abs := func(x uint64) uint64 {
		if x >= 1<<63 {
			return x - 1<<63
		}
		return 1<<63 - x
	}
	return max(abs(s.lo), abs(s.hi))
}

// sum adds a column up.
func (c *cursor) sum(id int, mask []uint64, to *exact.Int) {
	v := c.b.values(id)
	isSigned := v.kind.Signed()
	switch v.kind.Size() {
	case 1:
		to.AddInt(sumOf(words[uint8](v), mask, isSigned))
	case 2:
		to.AddInt(sumOf(words[uint16](v), mask, isSigned))
	case 4:
		to.AddInt(sumOf(words[uint32](v), mask, isSigned))
	default:
		if fits(c.largest(id, math.MaxInt64/uint64(v.n)), 1, v.n) {
			to.AddInt(sumOf(words[uint64](v), mask, isSigned))
			return
		}
		to.Add(c.wideSum(words[uint64](v), mask, isSigned))
	}
}

// wideSum adds up values whose sum may exceed 64 bits. The sum of their upper halves and the
// wrapped sum of the values determine it.
func (c *cursor) wideSum(values, mask []uint64, isSigned bool) exact.Int {
	halves := sized(&c.b.register(0).narrow, len(values))
	for i, x := range values {
		halves[i] = order(x, isSigned)>>32 - order(0, isSigned)>>32
	}
	upper := sumOf(halves, mask, true)
	sum := exact.Of(upper).Times(exact.Int{1 << 32})
	sum.Add(exact.Int{uint64(sumOf(values, mask, true) - upper<<32)})
	return sum
}

func sumOf[T kernel.Word](v []T, mask []uint64, isSigned bool) int64 {
	if mask == nil {
		return kernel.Sum(v, isSigned)
	}
	return kernel.SumMasked(v, mask, isSigned)
}

// each calls f for each position in the mask, or for all n.
func each(mask []uint64, n int, f func(i int)) {
	if mask == nil {
		for i := range n {
			f(i)
		}
		return
	}
	for j, m := range mask {
		for ; m != 0; m &= m - 1 {
			f(64*j + bits.TrailingZeros64(m))
		}
	}
}
