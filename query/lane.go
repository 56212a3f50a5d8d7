package query

import (
	"math/bits"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/format/exact"
)

// extreme keeps order numbers, which are the values xor flip.
func (l lane) extreme(ids []uint32, values []uint64, flip uint64, op accumulatorOp) {
	if op == accMin {
		l.Min(ids, values, flip)
	} else {
		l.Max(ids, values, flip)
	}
}

// The loops below are not inlined, so that their variables stay in registers.

//go:noinline
func addProducts(sums []exact.Int, ids []uint32, a, b []uint64) {
	a, b = a[:len(ids)], b[:len(ids)]
	for i, id := range ids {
		hi, lo := kernel.MulSigned(a[i], b[i])
		w, sign := &sums[id], uint64(int64(hi)>>63)
		w0, carry := bits.Add64(w[0], lo, 0)
		w1, carry := bits.Add64(w[1], hi, carry)
		w2, _ := bits.Add64(w[2], sign, carry)
		w[0], w[1], w[2] = w0, w1, w2
	}
}

//go:noinline
func (l lane) wideExtreme(ids []uint32, values []exact.Int, smallest bool) {
	for i, id := range ids {
		at, x := int(id)*l.Stride, &values[i]
		keepExtreme(l.Rows[at:at+3:at+3], x[0], x[1], x[2], smallest)
	}
}

//go:noinline
func (l lane) narrowIntoWide(ids []uint32, values []uint64, smallest bool) {
	for i, x := range values[:len(ids)] {
		at, sign := int(ids[i])*l.Stride, uint64(int64(x)>>63)
		keepExtreme(l.Rows[at:at+3:at+3], x, sign, sign, smallest)
	}
}

func keepExtreme(w []uint64, lo, mid, hi uint64, smallest bool) {
	if (int64(hi) < int64(w[2]) || hi == w[2] && (mid < w[1] || mid == w[1] && lo < w[0])) == smallest {
		w[0], w[1], w[2] = lo, mid, hi
	}
}

//go:noinline
func (l lane) bySequence(ids []uint32, values []uint64, seq uint64, first bool) {
	for i, x := range values[:len(ids)] {
		if at := int(ids[i]) * l.Stride; seq < l.Rows[at+1] == first {
			l.Rows[at], l.Rows[at+1] = x, seq
		}
	}
}

//go:noinline
func (l lane) byTime(ids []uint32, values, times []uint64, seq uint64, earliest bool) {
	values, times = values[:len(ids)], times[:len(ids)]
	for i, id := range ids {
		at, ts := int(id)*l.Stride, order(times[i], true)
		w := l.Rows[at : at+3 : at+3]
		_, earlier := bits.Sub64(seq, w[2], 0)
		if _, earlier = bits.Sub64(ts, w[1], earlier); earlier == 1 == earliest {
			w[0], w[1], w[2] = values[i], ts, seq
		}
	}
}
