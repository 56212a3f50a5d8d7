package infer

import (
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
)

// These rules find the roles of columns by quantity × price = amount, whatever their names.

// chooseByProduct chooses the price and the quantity if one of them, or the amount, has an unknown name. Known names
// break ties. It reports false if the names must decide alone.
func (pr *proposer) chooseByProduct(prices []*column) bool {
	if pr.pxIsAmount || (pr.isStated(roles.Price) && pr.isStated(roles.Quantity)) {
		return false
	}
	rows := pr.likelyTrades()
	named := where(pr.numericColumns(rows), func(c *column) bool { return pr.quantityRank(c) >= usual })
	fits := func(p product) bool {
		fitsPrice := slices.Contains(prices, p.px) || (len(prices) == 0 && p.px.isUnknown())
		fitsQuantity := pr.quantityRank(p.qty) > 0 || p.qty.isUnknown()
		if pr.isStated(roles.Quantity) {
			fitsQuantity = p.qty == pr.qty
		} else if len(named) > 0 {
			fitsQuantity = slices.Contains(highest(named, pr.quantityRank), p.qty)
		}
		return fitsPrice && fitsQuantity && !anyPrice.names(p.amount)
	}
	found := where(pr.products(rows, fee), fits)
	isNamed := func(p product) bool { return !p.px.isUnknown() && !p.qty.isUnknown() && !p.amount.isUnknown() }
	if len(found) == 0 || slices.ContainsFunc(found, isNamed) {
		return false
	}
	if steady := where(found, func(p product) bool { return pr.looksLikePrice(p, rows) }); len(steady) > 0 {
		found = steady
	}
	first := found[0]
	if slices.ContainsFunc(found, func(p product) bool { return p.px != first.px || p.qty != first.qty }) {
		return false
	}
	pr.px, pr.qty, pr.amount = first.px, first.qty, first.amount
	return true
}

// looksLikePrice tells the factors apart: the quantity is whole, and the price has decimals and stays near one level
// for each value of some column of words.
func (pr *proposer) looksLikePrice(p product, rows []*row) bool {
	const rowsMin, steadier = 6, 4
	hasDecimals := func(c *column) bool {
		return slices.ContainsFunc(rows, func(r *row) bool { return math.Mod(pr.approximate(r, c), 1) != 0 })
	}
	if len(rows) < rowsMin || hasDecimals(p.qty) || !hasDecimals(p.px) {
		return false
	}
	return slices.ContainsFunc(pr.table.columns, func(c *column) bool {
		repeats := 2*len(c.valuesIn(rows)) <= len(rows)
		if c == p.px || !repeats {
			return false
		}
		moves := pr.spread(rows, p.px, c) // a number that never does is rather a fixed lot
		return moves > 0 && steadier*moves < pr.spread(rows, p.qty, c)
	})
}

// addsUpLikeTrades recognizes trades without any known name: two columns multiply to a third, and something shows
// sides. That is a sign which only the amount has, or two words that follow a sign. In an unknown script, two words
// are enough.
func (pr *proposer) addsUpLikeTrades() bool {
	if !pr.hasField(pr.field(roles.Price)) {
		return false
	}
	const rowsMax = 300
	rows := spaced(pr.likelyTrades(), rowsMax)
	pairs := where(pr.table.columns, func(c *column) bool {
		texts := c.valuesIn(rows)
		return len(texts) == 2 && isWord(texts[0]) && isWord(texts[1])
	})
	trial := pr.mapping // chooseDecimal decides for the import
	if pr.notationOf(pr.table.columns).Comma != "" {
		trial.numbers.Decimal = ","
	}
	return slices.ContainsFunc(trial.products(rows, fee), func(p product) bool {
		isForeign := notInName.MatchString(p.amount.key[:min(1, len(p.amount.key))])
		isCash := trial.hasNegatives(rows, p.amount) && !trial.hasNegatives(rows, p.px) && !trial.hasNegatives(rows, p.qty)
		return isCash || slices.ContainsFunc(pairs, func(c *column) bool {
			return isForeign || trial.followsSign(rows, c, p.qty) || trial.followsSign(rows, c, p.amount)
		})
	})
}

// provenCash returns the amount whose sign gives the side, or nil. Its sign alone does not show which side pays. But a
// purchase costs more than it is worth and a sale brings less, or a balance moves by the amount.
func (pr *proposer) provenCash() *column {
	const cent = 0.011
	if pr.px == nil || pr.pxIsAmount {
		return nil
	}
	columns := pr.numericColumns(pr.records)
	for _, c := range columns {
		excess := func(r *row) float64 {
			amount := pr.approximate(r, c)
			return math.Copysign(pr.worth(r), amount) - amount
		}
		isAmount := pr.allRecords(func(r *row) bool { return excess(r) > -cent && excess(r) < pr.worth(r)/4 })
		sales := len(where(pr.records, func(r *row) bool { return !pr.isNegative(r, c) }))
		if !isAmount || sales == 0 || sales == len(pr.records) || c == pr.px {
			continue
		}
		paid := func(r *row) float64 { return pr.approximate(r, c) }
		moves := func(balance *column) bool { return pr.runningOrder(pr.records, balance, nil, paid) != 0 }
		charged := len(where(pr.records, func(r *row) bool { return excess(r) > cent }))
		if 2*charged > len(pr.records) || slices.ContainsFunc(where(columns, cashBalance.names), moves) {
			return c
		}
	}
	return nil
}

// priceHasSignOfCash reports whether the price is negative in every purchase and in no sale, as the amount is. A price
// that is really negative, as that of a spread may be, does not follow the side.
func (pr *proposer) priceHasSignOfCash() bool {
	const least = 2
	purchases := len(where(pr.records, func(r *row) bool { return pr.direction(r) > 0 }))
	if pr.amount == nil || purchases < least || len(pr.records)-purchases < least {
		return false
	}
	return pr.allRecords(func(r *row) bool {
		pays := pr.direction(r) > 0
		return pr.isNegative(r, pr.px) == pays && pr.isNegative(r, pr.amount) == pays
	})
}
