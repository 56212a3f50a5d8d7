package query

import (
	"math"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/exact"
)

// A share of a turnover is a quotient of sums that exceed 64 bits, and exact arithmetic on those is slow. Floating
// point decides nearly every comparison for Having and Top. The other groups are compared exactly.
//
// That saves a third of `query -s 'sum(if(ts >= T, px * qty, 0)) / sum(px * qty)' --by account,sym --top 20`.

const (
	// estimatedDepth limits the nesting of operators. Four operands cannot leave the range of a float64.
	estimatedDepth = 2
	// estimateMargin is far above the relative error of such an estimate.
	estimateMargin = 0x1p-40
)

// estimates has an approximate value for each group of a batch, or NaN.
type estimates [keytable.Batch]float64

// isSurelyLess reports whether two estimates show that order of their exact values.
func isSurelyLess(x, y float64) bool { return y-x > estimateMargin*(math.Abs(x)+math.Abs(y)) }

// estimate sets dst for some groups, and reports whether the formula allows that. A sum of operands does not, because
// it can cancel.
func (f *formula) estimate(g *groups, ids []uint32, dst *estimates, depth int) bool {
	switch {
	case f.op == xNumber:
		fillWith(dst[:], f.k.num.Float()/f.k.den.Float())
		return true
	case f.op == xAggregate:
		return g.p.aggs[f.index].estimate(g, ids, dst, depth)
	case depth == estimatedDepth || (f.op != '*' && f.op != '/'):
		return false
	}
	var other estimates
	if !f.a.estimate(g, ids, dst, depth+1) || !f.b.estimate(g, ids, &other, depth+1) {
		return false
	}
	for i, y := range other[:len(ids)] {
		switch {
		case f.op == '*':
			dst[i] *= y
		case y == 0:
			dst[i] = math.NaN()
		default:
			dst[i] /= y
		}
	}
	return true
}

func (a *boundAgg) estimate(g *groups, ids []uint32, dst *estimates, depth int) bool {
	isSum := (a.fn == fnSum || a.fn == fnNotional) && a.divisor == exact.Int{}
	switch {
	case a.fn == fnFormula: // calculation.aggregate rounds the value unless it is a quotient
		return a.digits > a.scale && a.formula.estimate(g, ids, dst, depth)
	case a.fn == fnCount:
		for i, id := range ids {
			dst[i] = float64(g.words(id, a.count)[0])
		}
	case isSum:
		acc, unit := a.from[0], exact.PowersOfTen[a.scale].Float()
		for i, id := range ids {
			dst[i] = g.excessAt(id, acc).FloatOfSum(int64(g.words(id, acc)[0])) / unit
		}
	default:
		return false
	}
	return true
}

// filterByEstimates is filter for a comparison. It does nothing, and returns false, if a side has no estimate.
func (c *calculation) filterByEstimates(t *groupTest, ids []uint32) ([]uint32, bool) {
	var left, right estimates
	if t.op == opNull || !t.left.estimate(c.r.g, ids, &left, 0) || !t.right.estimate(c.r.g, ids, &right, 0) {
		return ids, false
	}
	keepsLess, keepsGreater := t.op.holds(-1) != t.opposite, t.op.holds(1) != t.opposite
	n := uint64(0)
	for i, id := range ids {
		ids[n], c.group = id, id
		switch {
		case isSurelyLess(left[i], right[i]):
			n += bit(keepsLess)
		case isSurelyLess(right[i], left[i]):
			n += bit(keepsGreater)
		default:
			n += bit(c.holds(t))
		}
	}
	return ids[:n], true
}

// withoutSmaller removes groups whose aggregate k is surely smaller than that of the group least. It may leave some.
func (r *Result) withoutSmaller(ids []uint32, k int, least uint32) []uint32 {
	var values estimates
	a := &r.p.aggs[k]
	if !a.estimate(r.g, []uint32{least}, &values, 0) {
		return ids
	}
	limit, n := values[0], uint64(0)
	a.estimate(r.g, ids, &values, 0)
	for i, id := range ids {
		ids[n] = id
		n += bit(!isSurelyLess(values[i], limit))
	}
	return ids[:n]
}
