package exact

import "math/big"

// DigitsMax is how many digits ParseValue takes: 192 bits hold them.
const DigitsMax = 57

// DivHalfEven returns num/den for den > 0, rounded half to even.
func DivHalfEven(num, den *big.Int) *big.Int {
	q, _ := new(big.Int).Divide(num, den, nil, big.Round)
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
