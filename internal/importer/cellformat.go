package importer

import (
	"math/big"
	"strings"
	"time"
)

// timeText writes a time of which per make a second as RFC 3339. One without a zone is
// what a clock shows.
func timeText(v, per int64, zoned bool) string {
	layout := "2006-01-02T15:04:05.999999999"
	if zoned {
		layout += "Z"
	}
	second := v / per
	if v%per < 0 {
		second--
	}
	return time.Unix(second, (v-second*per)*(int64(time.Second)/per)).UTC().Format(layout)
}

// joinWords returns the number that two words are, the upper one signed.
func joinWords(upper int64, lower uint64) *big.Int {
	v := new(big.Int).Lsh(big.NewInt(upper), 64)
	return v.Add(v, new(big.Int).SetUint64(lower))
}

// decimalText writes v / 10^scale.
func decimalText(v *big.Int, scale int) string {
	sign := ""
	if v.Sign() < 0 {
		sign = "-"
		v = new(big.Int).Neg(v)
	}
	digits := v.String()
	if scale <= 0 {
		return sign + digits + strings.Repeat("0", -scale)
	}
	if short := scale + 1 - len(digits); short > 0 {
		digits = strings.Repeat("0", short) + digits
	}
	return sign + digits[:len(digits)-scale] + "." + digits[len(digits)-scale:]
}
