package query

import (
	"math"

	"example.com/ledger/internal/kernel"
)

// A quotient is bound as (a × sign(b)) / abs(b), which is null for b = 0. Divisors are nearly always positive, and
// one look at a window's smallest then replaces the sign and the nulls. Integer division is slow, so it is left to
// the values for which floating point could round the other way.

// positive reports whether all values are narrow and above 0. It lowers max to what they need.
func (v *vector) positive() bool {
	if v.narrow == nil {
		return false
	}
	lo, hi := kernel.MinMax(v.narrow, true)
	if int64(lo) <= 0 {
		return false
	}
	v.max = float64(hi)
	return true
}

// timesSign is compute for a term a × sign(b).
func (b *block) timesSign(t *term, sel []uint32, depth int) vector {
	x, y := b.compute(t.a, sel, depth), b.compute(t.b.a, sel, depth+1)
	r, other := b.register(depth), b.register(depth+1)
	if y.positive() {
		x.null = r.either(x.null, y.null)
		return x
	}
	return r.operate('*', x, other.operate(xSign, y, vector{}, b.register(depth+2)), other)
}

// quotient is compute for xRound. It expects the operands to be as wide as in the last window.
func (b *block) quotient(t *term, sel []uint32, depth int) vector {
	if b.wideQuotients[t] {
		if v, ok := b.wideQuotient(t, sel, depth); ok {
			return v
		}
	}
	x, y := b.compute(t.a, sel, depth), b.compute(t.b, sel, depth+1)
	out := b.register(depth).divide(x, y)
	if x.wide == nil && y.wide == nil || out.wide != nil {
		delete(b.wideQuotients, t)
		return out
	}
	if b.wideQuotients == nil {
		b.wideQuotients = map[*term]bool{}
	}
	b.wideQuotients[t] = true
	return out
}

// wideQuotient is quotient without wide vectors. It gives up if a quotient is wide itself.
func (b *block) wideQuotient(t *term, sel []uint32, depth int) (vector, bool) {
	x := b.estimate(t.a, sel, depth+1)
	y := b.estimate(t.b, sel, depth+1+len(x.factors))
	r, errorMax := b.register(depth), t.estimateError()
	out := vector{narrow: sized(&r.narrow, len(x.values))}
	wide := false
	for i, dividend := range x.values {
		divisor := y.values[i]
		if math.Abs(dividend)+divisor >= narrowMax {
			wide = true
		}
		q := dividend / divisor
		nearest := math.RoundToEven(q)
		switch {
		case math.Abs(q-nearest)+math.Abs(q)*errorMax < 0.5:
			out.narrow[i] = uint64(int64(nearest))
		case math.IsNaN(q) || divisor == 0:
			if out.null == nil {
				out.null = r.nulls(nil, len(x.values))
			}
			out.narrow[i], out.null[i] = 0, true
		case math.Abs(q) >= narrowMax:
			return vector{}, false
		default:
			n, _ := x.exact(i)
			d, _ := y.exact(i)
			out.narrow[i] = n.rounded(d)[0]
		}
	}
	b.wideQuotients[t] = wide
	out.measure()
	return out, true
}

// divide returns x/y, rounded half to even. It is null where y is not above 0. The result is in r, where x may be too.
func (r *register) divide(x, y vector) vector {
	out := vector{null: r.either(x.null, y.null), max: x.max}
	if x.narrow == nil || !y.positive() {
		return r.divideEach(x, y, out)
	}
	if x.max >= kernel.DivideSmallMax {
		x.measure()
	}
	out.narrow = sized(&r.narrow, len(x.narrow))
	if max(x.max, y.max) < kernel.DivideSmallMax {
		kernel.DivideSmall(out.narrow, x.narrow, y.narrow)
		return out
	}
	for i, d := range y.narrow {
		out.narrow[i] = uint64(roundedQuotient(int64(x.narrow[i]), int64(d)))
	}
	return out
}

// divideEach is divide for values of any width and sign. The result is narrow if all quotients are.
func (r *register) divideEach(x, y, out vector) vector {
	n := x.len()
	out.null = r.nulls(out.null, n)
	wide, narrow := sized(&r.wide, n), sized(&r.narrow, n)
	allFit := true
	for i := range n {
		dividend, divisor := x.at(i), y.at(i)
		if divisor.sign() <= 0 {
			wide[i], narrow[i], out.null[i] = int192{}, 0, true
			continue
		}
		q, ok := estimatedQuotient(dividend, divisor)
		if !ok {
			q = dividend.rounded(divisor)
		}
		low, fits := q.int64()
		wide[i], narrow[i], allFit = q, uint64(low), allFit && fits
	}
	if !allFit {
		out.wide = wide
		return out
	}
	out.narrow = narrow
	out.measure()
	return out
}

// estimatedQuotient returns n/d for d > 0, rounded, unless the error of floating point could change that.
func estimatedQuotient(n, d int192) (int192, bool) {
	const errorMax = 0x1p-48 // relative; each of the eleven roundings adds at most 2^-53
	q := n.approximate() / d.approximate()
	nearest := math.RoundToEven(q)
	if math.Abs(q-nearest)+q*errorMax >= 0.5 {
		return int192{}, false
	}
	if n.sign() < 0 {
		nearest = -nearest
	}
	return int192Of(int64(nearest)), true
}

// roundedQuotient is int192.rounded for 64 bits.
func roundedQuotient(n, d int64) int64 {
	q, r := n/d, n%d
	return q + int64(bit(2*uint64(max(r, -r))+uint64(q&1) > uint64(d)))*(n>>63|1)
}
