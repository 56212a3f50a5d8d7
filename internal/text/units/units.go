// Package units reads what a person types and writes what a person reads: times,
// durations and sizes. Decimals are package schema's.
//
// Its functions keep no state and may be called by any number of goroutines.
package units

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"strings"

	"example.com/ledger/schema"
)

// ErrFiner: the value has digits that the unit or the scale can't hold.
var ErrFiner = errors.New("more digits than can be kept")

// numberMax is the length of the longest number that is read, in bytes. A
// longer one can't be a time, a size or a duration.
const numberMax = 64

// splitNumber cuts s after the number that it begins with: an optional minus
// sign, digits, and at most one point between digits.
func splitNumber(s string) (number, rest string, ok bool) {
	i, digits, point := 0, 0, false
	if i < len(s) && s[i] == '-' {
		i++
	}
scan:
	for ; i < len(s); i++ {
		switch c := s[i]; {
		case c >= '0' && c <= '9':
			digits++
		case c == '.' && !point && digits > 0 && i+1 < len(s) && s[i+1] >= '0' && s[i+1] <= '9':
			point = true
		default:
			break scan
		}
	}
	if digits == 0 || i > numberMax {
		return "", s, false
	}
	return s[:i], s[i:], true
}

// scaled returns number × unit, neither of them negative. The result is exact, or it
// is ErrFiner.
func scaled(number string, unit int64) (int64, error) {
	number = schema.TrimZeros(number)
	_, fraction, _ := strings.Cut(number, ".")
	if len(fraction) > schema.ScaleMax {
		return 0, ErrFiner
	}
	v, err := schema.ParseDecimal(number, schema.I64, uint8(len(fraction)))
	if err != nil {
		return 0, fmt.Errorf("%s is beyond 64 bits", number)
	}
	steps := uint64(1)
	for range fraction {
		steps *= 10
	}
	high, low := bits.Mul64(uint64(v), uint64(unit))
	if high >= steps {
		return 0, fmt.Errorf("%s is beyond 64 bits", number)
	}
	q, r := bits.Div64(high, low, steps)
	switch {
	case r != 0:
		return 0, ErrFiner
	case q > math.MaxInt64:
		return 0, fmt.Errorf("%s is beyond 64 bits", number)
	}
	return int64(q), nil
}

// Plural returns a count with its noun, such as "1 record" or "2 records".
func Plural(n uint64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
