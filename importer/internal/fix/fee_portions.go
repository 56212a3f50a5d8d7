package fix

import (
	"math/big"
	"slices"
)

// The fills or legs of one report share its fees by their quantities.

// A portion is a range within 0 to 1. Its ends are rounded, and not its size, so that the portions of a fee add up.
type portion struct{ from, to *big.Rat }

// fieldsWith returns the fields in which a tag of fees counts for a report, and the portion that is the report's.
func (m *Message) fieldsWith(tag int32) ([]field, portion) {
	whole := portion{new(big.Rat), big.NewRat(1, 1)}
	g := m.group
	switch {
	case g == nil:
		return m.fields, whole
	case g.inside[tag]:
		return m.own, whole
	}
	if g.bounds == nil {
		g.bounds = []*big.Rat{new(big.Rat)}
		for i, entry := range g.entries {
			quantity := numberOf(entry.value(lastQty))
			if quantity == nil || quantity.Sign() <= 0 {
				quantity = new(big.Rat)
			}
			g.bounds = append(g.bounds, quantity.Add(quantity, g.bounds[i]))
		}
	}
	fields, outer := g.whole.fieldsWith(tag)
	bound := func(i int) *big.Rat {
		at := big.NewRat(int64(i), int64(len(g.entries)))
		if total := g.bounds[len(g.entries)]; total.Sign() > 0 {
			at.Quo(g.bounds[i], total)
		}
		at.Mul(at, new(big.Rat).Sub(outer.to, outer.from))
		return at.Add(at, outer.from)
	}
	i := slices.Index(g.entries, m)
	return fields, portion{bound(i), bound(i + 1)}
}
