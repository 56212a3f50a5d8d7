package query

import (
	"math"

	"example.com/ledger/internal/base/kernel"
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

// quotient is compute for xRound. It starts with the method that the last window needed.
func (b *block) quotient(t *term, sel []uint32, depth int) vector {
	r := b.register(depth)
	if !b.estimated[t] {
		x, y := b.compute(t.a, sel, depth), b.compute(t.b, sel, depth+1)
		if x.narrow != nil && y.narrow != nil {
			return r.divide(x, b.register(depth+1).asDivisors(y))
		}
	}
	if v, ok := b.estimateQuotient(t, sel, depth); ok {
		return v
	}
	x, y := b.compute(t.a, sel, depth), b.compute(t.b, sel, depth+1)
	return r.operate(xRound, x, y, b.register(depth+1))
}

// asDivisors returns narrow values with a null 1 in place of those that are not above 0. The result may be in r.
func (r *register) asDivisors(v vector) vector {
	if v.positive() {
		return v
	}
	n := len(v.narrow)
	out := vector{narrow: sized(&r.narrow, n), null: r.nulls(v.null, n)}
	for i, x := range v.narrow {
		invalid := bit(int64(x) <= 0) // a branch would often be mispredicted
		out.narrow[i] = x&(invalid-1) | invalid
		out.null[i] = bit(out.null[i])|invalid != 0
	}
	out.measure()
	return out
}

// divide returns x/y, rounded half to even, for narrow values and y above 0. The result is in r, where x may be too.
func (r *register) divide(x, y vector) vector {
	if x.max >= kernel.DivideSmallMax {
		x.measure()
	}
	out := vector{narrow: sized(&r.narrow, len(x.narrow)), null: r.either(x.null, y.null), max: x.max}
	if max(x.max, y.max) < kernel.DivideSmallMax {
		kernel.DivideSmall(out.narrow, x.narrow, y.narrow)
		return out
	}
	for i, d := range y.narrow {
		out.narrow[i] = uint64(roundedQuotient(int64(x.narrow[i]), int64(d)))
	}
	return out
}

// estimatedMax is the size of quotients from which estimates leave too many roundings undecided.
const estimatedMax = 1 << 45

// estimateQuotient is quotient for wide operands. It gives up if a quotient reaches estimatedMax.
func (b *block) estimateQuotient(t *term, sel []uint32, depth int) (vector, bool) {
	b.setEstimated(t, true)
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
		case math.IsNaN(q): // also for a divisor of 0, whose sign is a factor of the dividend
			if out.null == nil {
				out.null = r.nulls(nil, len(x.values))
			}
			out.narrow[i], out.null[i] = 0, true
		case math.Abs(q) >= estimatedMax:
			return vector{}, false
		default:
			out.narrow[i] = exactQuotient(&x, &y, i)
		}
	}
	b.setEstimated(t, wide)
	out.measure()
	return out, true
}

// exactQuotient returns the rounded quotient of value i, which is narrow and not null.
func exactQuotient(x, y *estimate, i int) uint64 {
	n, _ := x.exact(i)
	d, _ := y.exact(i)
	return n.Rounded(d)[0]
}

// remainder returns x % d for narrow values and a constant above 0. The result is in r, where x may be too.
func (r *register) remainder(x vector, d uint64) vector {
	out := sized(&r.narrow, len(x.narrow))
	kernel.Remainder(out, x.narrow, d, x.max)
	return vector{narrow: out, null: x.null, max: min(x.max, float64(d))}
}
