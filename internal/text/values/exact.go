package values

import (
	"errors"
	"fmt"
	"math/big"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// ParseExactField is like ParseExact, but also accepts words such as "buy" if f is a side or kind field.
func ParseExactField(text string, f schema.Field) (int64, error) {
	if f.Scale == 0 {
		if code, ok := shapes.ParseCode(f.Name, text); ok {
			return int64(code), nil
		}
	}
	return ParseExact(text, f.Kind, f.Scale)
}

// ParseExact is like schema.ParseDecimal, but also accepts forms that decimal libraries print: trailing zeros beyond
// the scale, exponents and fractions. It never rounds.
func ParseExact(text string, kind schema.Kind, scale uint8) (int64, error) {
	v, err := schema.ParseDecimal(schema.TrimZeros(text), kind, scale)
	if !errors.Is(err, schema.ErrDecimal) {
		return v, err
	}
	const exponentMax = len("+999") // refuse a longer exponent, which could take a second to expand
	_, exponent, _ := strings.Cut(strings.ToLower(text), "e")
	// Refuse a fraction with a leading zero, such as 010/3, because big.Rat.SetString would read the number as octal.
	numerator, denominator, isFraction := strings.Cut(strings.TrimLeft(text, "+-"), "/")
	octal := isFraction && (strings.HasPrefix(numerator, "0") || strings.HasPrefix(denominator, "0"))
	if len(exponent) > exponentMax || octal || strings.Trim(text, "0123456789+-./eE") != "" {
		return 0, err
	}
	exact, ok := new(big.Rat).SetString(text)
	if !ok {
		return 0, err
	}
	digits, finite := exact.FloatPrec()
	if !finite {
		return 0, &schema.RangeError{Kind: kind, Scale: scale, Value: fmt.Sprintf("%.40s", text), TooFine: true}
	}
	return schema.ParseDecimal(exact.FloatString(digits), kind, scale)
}
