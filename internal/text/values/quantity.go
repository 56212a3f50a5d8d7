package values

import (
	"errors"
	"fmt"
	"math/big"

	"example.com/ledger/shapes"
)

// ErrSign means that a record's side contradicts the sign of its quantity.
var ErrSign = errors.New("a negative quantity means a sale")

// Magnitude parses a quantity whose sign may stand for its side, and returns its absolute value.
func (p *Parser) Magnitude(text string, from Origin) (v int64, negative bool, err error) {
	if v, ok := p.quick.parse(text); ok {
		return max(v, -v), v < 0, nil
	}
	d, err := p.numeral(text, from)
	if err != nil {
		return 0, false, err
	}
	negative, d.negative = d.negative, false
	v, err = p.store(d, text)
	return v, negative && v != 0, err
}

// Sign returns the side that the sign of a number stands for. Zero has none.
func (p *Parser) Sign(text string, from Origin) (shapes.Side, error) {
	d, err := p.numeral(text, from)
	if err != nil {
		return 0, err
	}
	whole, fraction := d.positional()
	switch {
	case whole == "" && fraction == "":
		return shapes.NoSide, nil
	case d.negative:
		return shapes.Sell, nil
	}
	return shapes.Buy, nil
}

// Fraction parses a number exactly, whatever the scale of the field.
func (p *Parser) Fraction(text string, from Origin) (*big.Rat, error) {
	d, err := p.numeral(text, from)
	if err != nil {
		return nil, err
	}
	v, ok := new(big.Rat).SetString(d.plain(d.positional()))
	if !ok {
		return nil, p.rules.Numbers.notNumber(text, p.field)
	}
	return v, nil
}

// CheckNegative returns ErrSign unless side is the right one for a negative quantity.
func CheckNegative(side int64) error {
	if side == int64(shapes.Sell) {
		return nil
	}
	return fmt.Errorf("%w, but the side is %s", ErrSign, shapes.Side(side))
}
