package query

import (
	"math/big"
	"math/bits"
	"slices"

	"example.com/ledger/schema"
)

// powersOfTen holds every power of ten that an int192 can.
var powersOfTen = func() (p [digitsMax + 1]int192) {
	p[0] = int192{1}
	for i := 1; i < len(p); i++ {
		p[i] = p[i-1].times(int192{10})
	}
	return p
}()

// bitsMax is the length up to which two numbers can be added without overflow.
const bitsMax = 190

func (n int192) absolute() int192 {
	if int64(n[2]) < 0 {
		return n.neg()
	}
	return n
}

// length returns the number of bits in n, without its sign.
func (n *int192) length() int {
	sign := uint64(int64(n[2]) >> 63)
	switch {
	case n[2] != sign:
		return 128 + bits.Len64(n[2]^sign)
	case n[1] != sign:
		return 64 + bits.Len64(n[1]^sign)
	}
	return bits.Len64(n[0] ^ sign)
}

// approximate returns the absolute value of n as a float64.
func (n int192) approximate() float64 {
	m := n.absolute()
	return float64(m[2])*0x1p128 + float64(m[1])*0x1p64 + float64(m[0])
}

// times returns the product, which must fit.
func (n int192) times(o int192) int192 {
	h0, l0 := bits.Mul64(n[0], o[0])
	h1, l1 := bits.Mul64(n[0], o[1])
	h2, l2 := bits.Mul64(n[1], o[0])
	middle, c1 := bits.Add64(h0, l1, 0)
	middle, c2 := bits.Add64(middle, l2, 0)
	return int192{l0, middle, h1 + h2 + c1 + c2 + n[0]*o[2] + n[1]*o[1] + n[2]*o[0]}
}

func productFits(a, b *int192) bool { return a.length()+b.length() < bitsMax }

// divide returns the quotient and the remainder of n ≥ 0 and d > 0.
func (n int192) divide(d int192) (q, r int192) {
	if d[1]|d[2] != 0 {
		x, y := new(big.Int).QuoRem(n.big(), d.big(), new(big.Int))
		return int192Big(x), int192Big(y)
	}
	rest := n[1]
	if n[2] != 0 || rest >= d[0] {
		q[2] = n[2] / d[0]
		q[1], rest = bits.Div64(n[2]%d[0], n[1], d[0])
	}
	q[0], r[0] = bits.Div64(rest, n[0], d[0])
	return q, r
}

// rounded returns n/d for d > 0, rounded half to even.
func (n int192) rounded(d int192) int192 {
	q, r := n.absolute().divide(d)
	d.add(r.neg())
	if c := r.cmp(d); c > 0 || c == 0 && q[0]&1 == 1 {
		q.addInt(1)
	}
	if int64(n[2]) < 0 {
		return q.neg()
	}
	return q
}

// appendDecimal prints n / 10^scale.
func (n *int192) appendDecimal(b []byte, scale uint8) []byte {
	if scale > schema.ScaleMax {
		return appendBig(b, n.big(), scale)
	}
	if n.length() < 64 {
		return schema.AppendDecimal(b, int64(n[0]), scale)
	}
	if n.sign() < 0 {
		b = append(b, '-')
	}
	if scale == 0 {
		return n.absolute().appendDigits(b)
	}
	whole, rest := n.absolute().divide(powersOfTen[scale])
	b = whole.appendDigits(b)
	point := len(b)
	b = schema.AppendDecimal(b, int64(rest[0]+powersOfTen[scale][0]), 0) // a leading 1 keeps the zeros
	b[point] = '.'
	return b
}

// appendDigits prints n ≥ 0. Sums of products often exceed 64 bits, and math/big would allocate for each.
func (n int192) appendDigits(b []byte) []byte {
	const step = 1e18
	if n[1]|n[2] == 0 {
		return schema.AppendDecimalUint(b, n[0], 0)
	}
	high, low := n.divide(int192{step})
	b = high.appendDigits(b)
	at := len(b)
	b = schema.AppendDecimalUint(b, step+low[0], 0) // a leading 1 keeps the zeros
	return slices.Delete(b, at, at+1)
}
