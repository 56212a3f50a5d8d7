package exact

import "math/big"

// DigitsMax is how many digits ParseValue takes: 192 bits hold them.
const DigitsMax = 57

// DivHalfEven returns num/den for den > 0, rounded half to even. It changes num.
func DivHalfEven(num, den *big.Int) *big.Int {
	neg := num.Sign() < 0
	q, r := new(big.Int).QuoRem(num.Abs(num), den, new(big.Int))
	switch r.Lsh(r, 1).Cmp(den) {
	case 1:
		q.Add(q, big.NewInt(1))
	case 0:
		q.Add(q, new(big.Int).SetUint64(uint64(q.Bit(0))))
	}
	if neg {
		q.Neg(q)
	}
	return q
}

// AppendBig prints z / 10^scale.
func AppendBig(b []byte, z *big.Int, scale uint8) []byte {
	s := z.String()
	if z.Sign() < 0 {
		b = append(b, '-')
		s = s[1:]
	}
	for len(s) <= int(scale) {
		s = "000000000000000000"[:min(18, int(scale)+1-len(s))] + s
	}
	b = append(b, s[:len(s)-int(scale)]...)
	if scale > 0 {
		b = append(b, '.')
		b = append(b, s[len(s)-int(scale):]...)
	}
	return b
}
