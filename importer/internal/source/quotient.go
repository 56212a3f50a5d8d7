package source

import (
	"fmt"
	"math/big"

	"example.com/ledger/schema"
)

// per is an amount divided by the quantity in another column, both without their signs. Few such prices are exact, so
// it rounds half to even, and says how often.
func per(quantity string) Conv {
	about := "amount per " + quantity
	return Conv{about: about, other: quantity, key: about, rounds: true, bind: func(e *env, f schema.Field) (convert, error) {
		p, rounded := e.parser(f, false), 0
		e.ends = append(e.ends, func() error {
			if rounded > 0 {
				e.notes = append(e.notes, fmt.Sprintf("values of %s that are rounded to %d decimals: %d", f.Name, f.Scale,
					rounded))
			}
			return nil
		})
		origin := e.origin
		return func(amountText, quantityText string) (int64, error) {
			if amountText == "" || quantityText == "" {
				return 0, errEmpty
			}
			amount, err := p.Fraction(amountText, e.numberOrigin(origin))
			if err != nil {
				return 0, err
			}
			count, err := p.Fraction(quantityText, e.numberOrigin(origin))
			if err != nil {
				return 0, err
			}
			if count.Sign() == 0 {
				return 0, fmt.Errorf("it cannot be divided by %s, which is 0", quantity)
			}
			price := new(big.Rat).Quo(amount, count)
			steps, exact := roundToScale(price.Abs(price), f.Scale)
			if !steps.IsInt64() {
				return 0, fmt.Errorf("%w: %s does not fit %v", schema.ErrRange, price.FloatString(0), f)
			}
			if !exact {
				rounded++
				e.tally.Add(1)
			}
			return steps.Int64(), nil
		}, nil
	}}
}

// roundToScale returns a positive number in units of 10^-scale.
func roundToScale(v *big.Rat, scale uint8) (steps *big.Int, exact bool) {
	scaled := new(big.Int).Mul(v.Num(), big.NewInt(powersOfTen[scale]))
	steps, rest := new(big.Int).Divide(scaled, v.Denom(), new(big.Int), big.Round)
	return steps, rest.Sign() == 0
}
