package query

import (
	"math"

	"example.com/ledger/internal/base/kernel"
)

// operate applies an operator to x and y, which is empty for an operator with one operand. The
// result is in r, where x may be too. y may be in other.
func (r *register) operate(o operator, x, y vector, other *register) vector {
	narrow := x.wide == nil && y.wide == nil
	if narrow && o.bound(x.max, y.max) >= narrowMax {
		x.measure()
		y.measure()
	}
	n := x.len()
	out := vector{null: r.either(x.null, y.null), max: o.bound(x.max, y.max)}
	if o == '%' || o == xSign || o == xRound {
		out.null = r.nulls(out.null, n)
	}
	switch {
	case narrow && o == '*' && max(x.max, y.max) <= math.MaxInt32:
		out.narrow = sized(&r.narrow, n)
		kernel.MultiplySmall(out.narrow, x.narrow, y.narrow)
	case narrow && out.max < narrowMax:
		out.narrow = sized(&r.narrow, n)
		operateNarrow(o, out, x.narrow, y.narrow)
	case narrow && o == '*':
		out.wide = sized(&r.wide, n)
		for i, a := range x.narrow {
			w := &out.wide[i]
			w[1], w[0] = kernel.MulSigned(a, y.narrow[i])
			w[2] = uint64(int64(w[1]) >> 63)
		}
	default:
		a, b := r.widened(x), other.widened(y)
		if out.wide = sized(&r.wide, n); b == nil {
			b = a
		}
		for i := range a {
			var ok bool
			if out.wide[i], ok = o.apply(a[i], b[i]); !ok {
				out.null[i] = true
			}
		}
	}
	return out
}

func operateNarrow(o operator, v vector, x, y []uint64) {
	out := v.narrow[:len(x)]
	switch o {
	case '+', '-', '&', '|':
		kernel.Combine(byte(o), out, x, y)
	case '*':
		for i, b := range y[:len(x)] {
			out[i] = x[i] * b
		}
	case xNegate:
		for i, a := range x {
			out[i] = -a
		}
	case xAbs:
		kernel.Absolute(out, x)
	case xSign:
		for i, a := range x {
			out[i], v.null[i] = uint64(int64(a)>>63|1), v.null[i] || a == 0
		}
	default:
		for i, b := range y[:len(x)] {
			switch {
			case b == 0:
				out[i], v.null[i] = 0, true
			case o == '%':
				out[i] = uint64(int64(x[i]) % int64(b))
			default:
				out[i] = uint64(roundedQuotient(int64(x[i]), int64(b)))
			}
		}
	}
}

// roundedQuotient is int192.rounded for 64 bits.
func roundedQuotient(n, d int64) int64 {
	q, r := n/d, n%d
	return q + int64(bit(2*uint64(max(r, -r))+uint64(q&1) > uint64(d)))*(n>>63|1)
}

// choose takes x where the window's mask is set, and y elsewhere.
func (r *register) choose(mask []uint64, sel []uint32, x, y vector, other *register) vector {
	n, out := x.len(), vector{max: max(x.max, y.max)}
	if x.null != nil || y.null != nil {
		out.null = blend(&r.null, mask, sel, r.nulls(x.null, n), other.nulls(y.null, n))
	}
	switch narrow := x.wide == nil && y.wide == nil; {
	case narrow && sel == nil:
		out.narrow = sized(&r.narrow, n)
		kernel.Blend(out.narrow, mask, x.narrow, y.narrow)
	case narrow:
		out.narrow = blend(&r.narrow, mask, sel, x.narrow, y.narrow)
	default:
		out.wide = blend(&r.wide, mask, sel, r.widened(x), other.widened(y))
	}
	return out
}

func blend[T any](scratch *[]T, mask []uint64, sel []uint32, yes, no []T) []T {
	out := sized(scratch, len(yes))
	choices := [2][]T{no, yes} // a condition on the side defeats the prediction of a branch
	for i := range out {
		at := uint32(i)
		if sel != nil {
			at = sel[i]
		}
		out[i] = choices[mask[at/64]>>(at%64)&1][i]
	}
	return out
}
