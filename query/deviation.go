package query

import (
	"math"
	"math/big"
	"math/bits"

	"example.com/ledger/internal/format/exact"
)

// deviation returns the standard deviation of count values of a field, by their sum
// and the sum of their squares: null for less than two.
func deviation(count, sum, squares exact.Int, scale, digits uint8) Value {
	if count[0] < 2 {
		return Value{scale: scale, digits: digits}
	}
	if digits-scale <= 4 {
		more := [...]uint64{1, 10, 100, 1000, 10000}[digits-scale]
		if root, ok := narrowDeviation(count[0], sum, squares, more); ok {
			return quotient(exact.Int{root}, exact.Int{more}, scale, digits)
		}
	}
	return wideDeviation(count, sum, squares, scale, digits)
}

// narrowDeviation returns the deviation times more, rounded half to even, if machine words suffice.
func narrowDeviation(n uint64, sum, squares exact.Int, more uint64) (root uint64, ok bool) {
	if n > math.MaxUint32 || squares[2] != 0 {
		return 0, false
	}
	// sum² <= n*squares < 2^160, which leaves room for the factor below.
	num, den := squares.Times(exact.Int{n}), n*(n-1)
	num.Add(sum.Times(sum).Neg())
	if num = num.Times(exact.Int{4 * more * more}); num[2] >= den {
		return 0, false
	}
	hi, rest := bits.Div64(num[2], num[1], den)
	lo, rest := bits.Div64(rest, num[0], den)
	if hi >= 1<<60 {
		return 0, false
	}
	twice, exact := squareRoot(hi, lo)
	if root = (twice + 1) / 2; twice%2 == 1 && exact && rest == 0 {
		root &^= 1
	}
	return root, true
}

// squareRoot returns the root, rounded down, of a number below 2^124.
func squareRoot(hi, lo uint64) (root uint64, exact bool) {
	root = uint64(math.Sqrt(float64(hi)*0x1p64+float64(lo))) + 1
	if root > 1<<48 { // one Newton step recovers the bits that a float64 lacks
		other, _ := bits.Div64(hi, lo, root)
		root = (root + other) / 2
	}
	for ; ; root-- {
		if h, l := bits.Mul64(root, root); h < hi || h == hi && l <= lo {
			return root, h == hi && l == lo
		}
	}
}

// wideDeviation is deviation for numbers of any size.
func wideDeviation(count, sum, squares exact.Int, scale, digits uint8) Value {
	n := count.Big()
	less := new(big.Int).Sub(n, one)
	// The variance is num/den, all of it exact.
	num := new(big.Int).Mul(n, squares.Big())
	s := sum.Big()
	num.Sub(num, s.Mul(s, s))
	den := n.Mul(n, less)
	// The root of num/den with more digits, rounded half to even.
	more := pow10(digits - scale)
	num.Mul(num, new(big.Int).Mul(more, more))
	root := new(big.Int).Sqrt(new(big.Int).Quo(num, den))
	half := new(big.Int).Lsh(root, 1) // 2·root+1 squared is four times the middle between two
	half.Add(half, one)
	half.Mul(half, half).Mul(half, den)
	if c := num.Lsh(num, 2).Cmp(half); c > 0 || c == 0 && root.Bit(0) == 1 {
		root.Add(root, one)
	}
	return quotient(exact.FromBig(root), exact.FromBig(more), scale, digits)
}
