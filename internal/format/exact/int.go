package exact

import (
	"math/big"
	"math/bits"
)

// An Int is a signed integer of 192 bits, two's complement, lowest word first.
// That is enough for the sum of 2^63 products of two 64-bit values, so nothing
// that a query adds up can overflow it.
type Int [3]uint64

// Of returns v.
func Of(v int64) Int {
	s := uint64(v >> 63)
	return Int{uint64(v), s, s}
}

// FromBits returns a value of a field: bits are signed or unsigned.
func FromBits(v uint64, isSigned bool) Int {
	if isSigned {
		return Of(int64(v))
	}
	return Int{v}
}

// Add adds o to n.
func (n *Int) Add(o Int) {
	var c uint64
	n[0], c = bits.Add64(n[0], o[0], 0)
	n[1], c = bits.Add64(n[1], o[1], c)
	n[2], _ = bits.Add64(n[2], o[2], c)
}

// AddInt adds v to n.
func (n *Int) AddInt(v int64) {
	s := uint64(v >> 63)
	var c uint64
	n[0], c = bits.Add64(n[0], uint64(v), 0)
	n[1], c = bits.Add64(n[1], s, c)
	n[2], _ = bits.Add64(n[2], s, c)
}

// AddMul adds a*b to n; each is signed or unsigned.
func (n *Int) AddMul(a, b uint64, aSigned, bSigned bool) {
	hi, lo := bits.Mul64(a, b)
	// As unsigned numbers negative factors are 2^64 too large.
	var over uint64
	if aSigned && int64(a) < 0 {
		hi, over = bits.Sub64(hi, b, 0)
		over = -over
		if bSigned && int64(b) < 0 {
			over++ // b itself was 2^64 too large
		}
	}
	if bSigned && int64(b) < 0 {
		var c uint64
		hi, c = bits.Sub64(hi, a, 0)
		over -= c
	}
	n.Add(Int{lo, hi, over})
}

// Neg returns -n.
func (n Int) Neg() Int {
	var r Int
	var b uint64
	r[0], b = bits.Sub64(0, n[0], 0)
	r[1], b = bits.Sub64(0, n[1], b)
	r[2], _ = bits.Sub64(0, n[2], b)
	return r
}

// Sign returns -1, 0 or 1.
func (n Int) Sign() int {
	switch {
	case int64(n[2]) < 0:
		return -1
	case n == Int{}:
		return 0
	}
	return 1
}

// Cmp compares n and o.
func (n Int) Cmp(o Int) int {
	if n[2] != o[2] {
		if int64(n[2]) < int64(o[2]) {
			return -1
		}
		return 1
	}
	for i := 1; i >= 0; i-- {
		if n[i] != o[i] {
			if n[i] < o[i] {
				return -1
			}
			return 1
		}
	}
	return 0
}

// Int64 returns n if it fits.
func (n Int) Int64() (int64, bool) {
	return int64(n[0]), n == Of(int64(n[0]))
}

// Big returns n.
func (n Int) Big() *big.Int {
	m := n
	if n.Sign() < 0 {
		m = n.Neg()
	}
	z := new(big.Int)
	var t big.Int
	for i := len(m) - 1; i >= 0; i-- {
		z.Lsh(z, 64).Or(z, t.SetUint64(m[i]))
	}
	if n.Sign() < 0 {
		z.Neg(z)
	}
	return z
}

// FromBig returns z, which must fit.
func FromBig(z *big.Int) Int {
	var n Int
	var t big.Int
	m := new(big.Int).Abs(z)
	for i := range n {
		n[i] = t.And(m, maxUint64).Uint64()
		m.Rsh(m, 64)
	}
	if z.Sign() < 0 {
		return n.Neg()
	}
	return n
}

var maxUint64 = new(big.Int).SetUint64(^uint64(0))

// AddProduct is AddMul without branches, which the signs of trades would mispredict.
func (n *Int) AddProduct(a, b int64) {
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	hi -= uint64(a>>63&b + b>>63&a)
	sign := uint64(int64(hi) >> 63)
	lo, carry := bits.Add64(n[0], lo, 0)
	hi, carry = bits.Add64(n[1], hi, carry)
	n[0], n[1], n[2] = lo, hi, n[2]+sign+carry
}
