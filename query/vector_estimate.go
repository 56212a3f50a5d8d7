package query

import (
	"math"
	"math/bits"
	"slices"

	"example.com/ledger/internal/format/exact"
)

// With eight decimals, a price times a quantity no longer fits 64 bits, and wide arithmetic is slow. Floating point
// gives a product with a small relative error, which nearly always decides a rounding or a comparison. The factors
// are kept, so that the few other values can be computed exactly.
//
// That saves most of `query -s 'max(px * qty)' --by seq --top 10` on executions.

// An estimate holds a term's approximate values for the selected records of a window.
type estimate struct {
	term    *term
	values  []float64 // NaN for null
	factors []vector  // the exact values of the subterms that are not products, from left to right
}

// keepsError reports whether the operation has a small relative error if its operands have. A sum can cancel.
func (o operator) keepsError() bool { return o == '*' || o == xNegate || o == xAbs || o == xSign }

// estimateError bounds the relative error of an estimate of t. It allows eight roundings for each operation.
func (t *term) estimateError() float64 { return float64(t.size) * 0x1p-50 }

func (b *block) setEstimated(t *term, estimated bool) {
	if b.estimated == nil {
		b.estimated = map[*term]bool{}
	}
	b.estimated[t] = estimated
}

// around returns the range in which an estimate of t can lie if the exact value is k.
func (t *term) around(k exact.Int) (lo, hi float64) {
	x := k.Float()
	margin := 2 * t.estimateError() * math.Abs(x) // k is rounded too
	return x - margin, x + margin
}

// estimate is compute in floating point. Each factor occupies one register from depth on.
func (b *block) estimate(t *term, sel []uint32, depth int) estimate {
	e := estimate{term: t}
	e.values = e.fill(b, t, sel, depth)
	return e
}

// fill returns the approximate values of the subterm t, and adds its factors.
func (e *estimate) fill(b *block, t *term, sel []uint32, depth int) []float64 {
	if !t.op.keepsError() {
		depth += len(e.factors)
		v := b.compute(t, sel, depth)
		e.factors = append(e.factors, v)
		return b.register(depth).floatsOf(v)
	}
	x := e.fill(b, t.a, sel, depth)
	switch {
	case t.op == xNegate:
		scaleFloats(x, -1)
	case t.op == xAbs:
		for i, a := range x {
			x[i] = math.Abs(a)
		}
	case t.op == xSign:
		for i, a := range x {
			x[i] = a / math.Abs(a) // NaN for 0
		}
	case t.b.op == xNumber:
		scaleFloats(x, t.b.k.Float())
	default:
		for i, factor := range e.fill(b, t.b, sel, depth)[:len(x)] {
			x[i] *= factor
		}
	}
	return x
}

func scaleFloats(x []float64, factor float64) {
	for i := range x {
		x[i] *= factor
	}
}

func (r *register) floatsOf(v vector) []float64 {
	out := sized(&r.floats, v.len())
	for i, x := range v.narrow {
		out[i] = float64(int64(x))
	}
	for i, x := range v.wide {
		out[i] = x.Float()
	}
	for i, null := range v.null {
		if null {
			out[i] = math.NaN()
		}
	}
	return out
}

// exact returns value i. It is false for null.
func (e *estimate) exact(i int) (exact.Int, bool) {
	if math.IsNaN(e.values[i]) {
		return exact.Int{}, false
	}
	x, _ := productAt(e.term, e.factors, i)
	return x, true
}

// productAt computes value i of t. It takes factors in the order of fill, and returns the remaining ones.
func productAt(t *term, factors []vector, i int) (exact.Int, []vector) {
	if !t.op.keepsError() {
		return factors[0].at(i), factors[1:]
	}
	x, factors := productAt(t.a, factors, i)
	var y exact.Int
	switch {
	case t.b == nil:
	case t.b.op == xNumber:
		y = t.b.k
	default:
		y, factors = productAt(t.b, factors, i)
	}
	x, _ = t.op.apply(x, y)
	return x, factors
}

// compareEstimate sets the bits of the values for which t holds.
func (t *test) compareEstimate(m []uint64, e estimate) {
	lo, hi := t.term.around(t.k)
	for word := range m {
		values := e.values[64*word : min(64*word+64, len(e.values))]
		var below, above uint64
		for _, x := range slices.Backward(values) {
			below, above = 2*below+bit(x < lo), 2*above+bit(x > hi)
		}
		m[word] = below*bit(t.holds[0]) | above*bit(t.holds[2])
		for open := (1<<len(values) - 1) &^ (below | above); open != 0; open &= open - 1 {
			i := bits.TrailingZeros64(open)
			x, ok := e.exact(64*word + i)
			m[word] |= bit(ok && t.holds[1+x.Cmp(t.k)] || !ok && t.null) << i
		}
	}
}
