package exact

import (
	"math"
	"math/big"
	"math/bits"
	"slices"

	"example.com/ledger/schema"
)

// PowersOfTen holds every power of ten that an Int can.
var PowersOfTen = func() (p [DigitsMax + 1]Int) {
	p[0] = Int{1}
	for i := 1; i < len(p); i++ {
		p[i] = p[i-1].Times(Int{10})
	}
	return p
}()

// BitsMax is the length up to which two numbers can be added without overflow.
const BitsMax = 190

// Absolute returns n without its sign.
func (n Int) Absolute() Int {
	if int64(n[2]) < 0 {
		return n.Neg()
	}
	return n
}

// Length returns the number of bits in n, without its sign.
func (n *Int) Length() int {
	sign := uint64(int64(n[2]) >> 63)
	switch {
	case n[2] != sign:
		return 128 + bits.Len64(n[2]^sign)
	case n[1] != sign:
		return 64 + bits.Len64(n[1]^sign)
	}
	return bits.Len64(n[0] ^ sign)
}

// Approximate returns the absolute value of n as a float64.
func (n Int) Approximate() float64 { return math.Abs(n.Float()) }

// Times returns the product, which must fit.
func (n Int) Times(o Int) Int {
	h0, l0 := bits.Mul64(n[0], o[0])
	h1, l1 := bits.Mul64(n[0], o[1])
	h2, l2 := bits.Mul64(n[1], o[0])
	middle, c1 := bits.Add64(h0, l1, 0)
	middle, c2 := bits.Add64(middle, l2, 0)
	return Int{l0, middle, h1 + h2 + c1 + c2 + n[0]*o[2] + n[1]*o[1] + n[2]*o[0]}
}

// ProductFits reports whether a times b is sure to fit in an Int.
func ProductFits(a, b *Int) bool { return a.Length()+b.Length() < BitsMax }

// Divide returns the quotient and the remainder of n ≥ 0 and d > 0.
func (n Int) Divide(d Int) (q, r Int) {
	if d[1]|d[2] != 0 {
		x, y := new(big.Int).QuoRem(n.Big(), d.Big(), new(big.Int))
		return FromBig(x), FromBig(y)
	}
	rest := n[1]
	if n[2] != 0 || rest >= d[0] {
		q[2] = n[2] / d[0]
		q[1], rest = bits.Div64(n[2]%d[0], n[1], d[0])
	}
	q[0], r[0] = bits.Div64(rest, n[0], d[0])
	return q, r
}

// Rounded returns n/d for d > 0, rounded half to even.
func (n Int) Rounded(d Int) Int {
	q, r := n.Absolute().Divide(d)
	d.Add(r.Neg())
	if c := r.Cmp(d); c > 0 || c == 0 && q[0]&1 == 1 {
		q.AddInt(1)
	}
	if int64(n[2]) < 0 {
		return q.Neg()
	}
	return q
}

// AppendDecimal prints n / 10^scale.
func (n *Int) AppendDecimal(b []byte, scale uint8) []byte {
	if scale > schema.ScaleMax {
		return AppendBig(b, n.Big(), scale)
	}
	if n.Length() < 64 {
		return schema.AppendDecimal(b, int64(n[0]), scale)
	}
	if n.Sign() < 0 {
		b = append(b, '-')
	}
	if scale == 0 {
		return n.Absolute().appendDigits(b)
	}
	whole, rest := n.Absolute().Divide(PowersOfTen[scale])
	b = whole.appendDigits(b)
	point := len(b)
	b = schema.AppendDecimal(b, int64(rest[0]+PowersOfTen[scale][0]), 0) // a leading 1 keeps the zeros
	b[point] = '.'
	return b
}

// appendDigits prints n ≥ 0. Sums of products often exceed 64 bits, and math/big would allocate for each.
func (n Int) appendDigits(b []byte) []byte {
	const step = 1e18
	if n[1]|n[2] == 0 {
		return schema.AppendDecimalUint(b, n[0], 0)
	}
	high, low := n.Divide(Int{step})
	b = high.appendDigits(b)
	at := len(b)
	b = schema.AppendDecimalUint(b, step+low[0], 0) // a leading 1 keeps the zeros
	return slices.Delete(b, at, at+1)
}

// Float returns about the value of n.
func (n Int) Float() float64 { return n.FloatOfSum(0) }

// FloatOfSum returns about the value of n + v. The words stay in registers, because a copy of an Int that has just been
// written stalls the processor.
func (n *Int) FloatOfSum(v int64) float64 {
	lo, carry := bits.Add64(n[0], uint64(v), 0)
	mid, carry := bits.Add64(n[1], uint64(v>>63), carry)
	hi, _ := bits.Add64(n[2], uint64(v>>63), carry)
	sign := uint64(int64(hi) >> 63)
	lo, borrow := bits.Sub64(lo^sign, sign, 0)
	mid, borrow = bits.Sub64(mid^sign, sign, borrow)
	hi, _ = bits.Sub64(hi^sign, sign, borrow)
	return math.Copysign(float64(hi)*0x1p128+float64(mid)*0x1p64+wordAsFloat(lo), float64(int64(sign)))
}

// wordAsFloat is float64(word), without that conversion's branch on the highest bit.
func wordAsFloat(word uint64) float64 {
	return float64(uint32(word>>32))*0x1p32 + float64(uint32(word))
}
