package query

import (
	"math"
	"slices"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/schema"
)

// Int64s is a faster At for many rows. It fills dst with a column's stored values from a row on,
// with the column's Scale. If it returns false, use At: a value may be null, a quotient or too large.
func (r *Result) Int64s(dst []int64, row, column int) bool {
	ids, c := r.rows[row:row+len(dst)], &r.Columns[column]
	if c.Kind.IsID() {
		return false
	}
	if column >= r.Keys {
		return r.p.aggs[column-r.Keys].integers(r.g, ids, dst)
	}
	negative := r.g.laneAt(r.p.keyWord(column)).read(ids, dst, 0)
	if r.p.cut != nil && column == 0 {
		var previous, start int64
		for i, n := range dst {
			if i == 0 || n != previous {
				start, _ = r.p.cut.bounds(n)
			}
			previous, dst[i] = n, start
		}
	}
	return c.Kind.Signed() || !negative
}

// Rounded is Int64s that also accepts quotients. They are rounded to the column's Scale, as for printing.
func (r *Result) Rounded(dst []int64, row, column int) bool {
	if column < r.Keys || r.Columns[column].Kind.IsID() {
		return r.Int64s(dst, row, column)
	}
	for ids := range slices.Chunk(r.rows[row:row+len(dst)], keytable.Batch) {
		if !r.p.aggs[column-r.Keys].rounded(r.g, ids, dst) {
			return false
		}
		dst = dst[len(ids):]
	}
	return true
}

// rounded is Rounded for at most keytable.Batch groups.
func (a *boundAgg) rounded(g *groups, ids []uint32, dst []int64) bool {
	var divisors [keytable.Batch]int64
	shift := a.digits - a.scale
	switch f := a.formula; {
	case shift == 0:
		return a.integers(g, ids, dst)
	case a.divisor != exact.Int{}:
		return false
	case a.fn == fnAvg && g.readSums(a.from[0], ids, dst):
		g.readSums(a.count, ids, divisors[:])
	case a.fn == fnVWAP && g.readSums(a.from[0], ids, dst) && g.readSums(a.from[1], ids, divisors[:]):
	case f != nil && f.op == '/' && f.a.integers(g, ids, dst) && f.b.integers(g, ids, divisors[:]):
		shift = a.digits + f.b.scale - f.a.scale
	default:
		return false
	}
	if shift > schema.ScaleMax {
		return false
	}
	factor := int64(exact.PowersOfTen[shift][0])
	limit := math.MaxInt64 / factor
	for i, x := range dst[:len(ids)] {
		if divisors[i] <= 0 || x > limit || x < -limit {
			return false
		}
		dst[i] = roundedQuotient(x*factor, divisors[i])
	}
	return true
}

func (f *formula) integers(g *groups, ids []uint32, dst []int64) bool {
	if f.op == xAggregate {
		return g.p.aggs[f.index].integers(g, ids, dst)
	}
	if f.op != '+' && f.op != '-' || f.a.scale != f.b.scale || len(ids) > keytable.Batch {
		return false
	}
	other, sign := make([]int64, len(ids)), 1-2*int64(bit(f.op == '-'))
	ok := f.a.integers(g, ids, dst) && f.b.integers(g, ids, other)
	for i, y := range other {
		ok = ok && max(dst[i], y) < 1<<62 && min(dst[i], y) > -1<<62
		dst[i] += sign * y
	}
	return ok
}

// readSums reports whether the sums or counts fit int64, and copies them if so.
func (g *groups) readSums(acc int, ids []uint32, dst []int64) bool {
	g.lane(acc).read(ids, dst, 0)
	for i := 0; g.excess != nil && g.excess[acc] != nil && i < len(ids); i++ {
		var fits bool
		if dst[i], fits = g.total(ids[i], acc).Int64(); !fits {
			return false
		}
	}
	return true
}

// integers is Int64s for groups.
func (a *boundAgg) integers(g *groups, ids []uint32, dst []int64) bool {
	switch {
	case a.fn == fnCount:
		return !g.lane(a.count).read(ids, dst, 0)
	case a.digits != a.scale:
		return false
	case a.fn == fnSum || a.fn == fnNotional:
		return g.readSums(a.from[0], ids, dst)
	case a.fn == fnFormula:
		return a.formula.integers(g, ids, dst)
	case a.fn == fnDistinct:
		for i, id := range ids {
			dst[i] = int64(a.values[id].num[0])
		}
		return true
	case oneValue[a.fn] == 0 || a.wide || a.count > 0 || g.p.width == 0:
		return false
	}
	flip := order(0, a.signed && (a.fn == fnMin || a.fn == fnMax))
	return !g.lane(a.from[0]).read(ids, dst, flip) || a.signed
}

// read copies each group's word xor flip, and reports whether any result is negative.
//
//go:noinline
func (l lane) read(ids []uint32, dst []int64, flip uint64) bool {
	all := int64(0)
	for i, id := range ids {
		dst[i] = int64(l.Rows[int(id)*l.Stride] ^ flip)
		all |= dst[i]
	}
	return all < 0
}

// filter removes the groups, at most keytable.Batch, for which t does not hold.
func (c *calculation) filter(t *groupTest, ids []uint32) []uint32 {
	if t.left == nil && (t.op == opAnd) != t.opposite {
		for _, kid := range t.kids {
			ids = c.filter(kid, ids)
		}
		return ids
	}
	if t.left == nil {
		return c.filterAny(t.kids, ids)
	}
	var values [keytable.Batch]int64
	n := uint64(0)
	if limit, ok := t.limit(); ok && c.r.p.aggs[t.left.index].rounded(c.r.g, ids, values[:]) {
		keep := [3]bool{t.op.holds(-1), t.op.holds(0), t.op.holds(1)}
		for i, id := range ids {
			ids[n], c.group = id, id
			if t.left.digits > t.left.scale && values[i] == limit { // rounding may hide a difference
				n += bit(c.holds(t))
				continue
			}
			n += bit(keep[bit(values[i] >= limit)+bit(values[i] > limit)] != t.opposite)
		}
		return ids[:n]
	}
	if kept, ok := c.filterByEstimates(t, ids); ok {
		return kept
	}
	for _, c.group = range ids {
		ids[n] = c.group
		n += bit(c.holds(t))
	}
	return ids[:n]
}

// filterAny is filter for alternatives. Each alternative tests only the groups that the earlier ones have refused.
func (c *calculation) filterAny(alternatives []*groupTest, ids []uint32) []uint32 {
	refused, tested := slices.Clone(ids), make([]uint32, 0, len(ids))
	for _, t := range alternatives {
		passed := c.filter(t, append(tested[:0], refused...))
		refused = subtract(refused, passed)
	}
	return subtract(ids, refused)
}

// subtract removes some of the ids, which are given in the same order.
func subtract(ids, removed []uint32) []uint32 {
	kept := ids[:0]
	for _, id := range ids {
		if len(removed) > 0 && removed[0] == id {
			removed = removed[1:]
		} else {
			kept = append(kept, id)
		}
	}
	return kept
}

// limit returns the rounded value that t compares an aggregate with, if that is what it does.
func (t *groupTest) limit() (int64, bool) {
	if t.left == nil || t.op == opNull || t.left.op != xAggregate || t.right.op != xNumber {
		return 0, false
	}
	stored, exact := intValue(t.right.k.num, t.right.scale).scaled(t.left.digits)
	limit, fits := stored.Int64()
	return limit, exact && fits
}
