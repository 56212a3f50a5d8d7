package infer

import (
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
)

// These rules find the roles of columns by quantity × price = amount, whatever their names.

// A product is a way to read three columns.
type product struct{ px, qty, amount *column }

// spaced returns at most count rows, from all parts of a list.
func spaced(rows []*row, count int) (some []*row) {
	for i := 0; i < len(rows); i += len(rows)/count + 1 {
		some = append(some, rows[i])
	}
	return some
}

// numericColumns returns the columns that have numbers other than 0, and nothing else.
func (in *inference) numericColumns(rows []*row) []*column {
	const rowsMax, columnsMax = 300, 32
	rows = spaced(rows, rowsMax)
	columns := where(in.table.columns, func(c *column) bool {
		figures := where(c.valuesIn(rows), func(text string) bool { return !isNothing(text) })
		isText := func(text string) bool { return !in.isNumber(text) }
		return c.title != "" && len(figures) > 0 && !slices.ContainsFunc(figures, isText)
	})
	return columns[:min(len(columns), columnsMax)]
}

// numbersIn returns a number for each row, without its sign.
func (in *inference) numbersIn(rows []*row, columns []*column) map[*column][]float64 {
	numbers := map[*column][]float64{}
	for _, c := range columns {
		for _, r := range rows {
			numbers[c] = append(numbers[c], math.Abs(in.approximate(r, c)))
		}
	}
	return numbers
}

// products returns each product that holds in nearly all rows, in both orders of its factors. It ignores IDs, and the
// columns with some names.
func (in *inference) products(rows []*row, ignored *pattern) (found []product) {
	const rowsMax = 60
	rows = spaced(rows, rowsMax)
	columns := where(in.numericColumns(rows), func(c *column) bool { return !idName.names(c) && !ignored.names(c) })
	numbers := in.numbersIn(rows, columns)
	for i, a := range columns {
		for _, b := range columns[:i] {
			for _, amount := range columns {
				if amount != a && amount != b && multiply(numbers[a], numbers[b], numbers[amount]) {
					found = append(found, product{a, b, amount}, product{b, a, amount})
				}
			}
		}
	}
	return found
}

// multiply reports whether a × b is the amount, apart from fees. A factor near 1 proves nothing: it may be a rate.
func multiply(a, b, amounts []float64) bool {
	const least, cent = 2, 0.01
	isNear := func(x, y float64) bool { return math.Abs(x-y) <= withFees*x+cent }
	proofs, failures := 0, 0
	for i, amount := range amounts {
		switch {
		case a[i]*b[i] == 0, amount == 0:
		case !isNear(a[i]*b[i], amount):
			failures++
		case !isNear(a[i], amount) && !isNear(b[i], amount):
			proofs++
		}
	}
	return proofs >= least && proofs > 4*failures && 3*proofs > len(amounts)
}

// isUnknown reports whether a name says nothing about the numbers of its column.
func (c *column) isUnknown() bool {
	isKnown := anyPrice.names(c) || anyQuantity.names(c) || money.names(c) || exchangeRate.names(c)
	return !isKnown && !otherQuantity.names(c) && !otherPrice.names(c) && roles.Of(c.title) == ""
}

// chooseByProduct chooses the price and the quantity if one of them, or the amount, has an unknown name. Known names
// break ties. It reports false if the names must decide alone.
func (in *inference) chooseByProduct(prices []*column) bool {
	if in.pxIsAmount || (in.isStated(roles.Price) && in.isStated(roles.Quantity)) {
		return false
	}
	rows := in.likelyTrades()
	named := where(in.numericColumns(rows), func(c *column) bool { return in.quantityRank(c) >= usual })
	fits := func(p product) bool {
		fitsPrice := slices.Contains(prices, p.px) || (len(prices) == 0 && p.px.isUnknown())
		fitsQuantity := in.quantityRank(p.qty) > 0 || p.qty.isUnknown()
		if in.isStated(roles.Quantity) {
			fitsQuantity = p.qty == in.qty
		} else if len(named) > 0 {
			fitsQuantity = slices.Contains(highest(named, in.quantityRank), p.qty)
		}
		return fitsPrice && fitsQuantity && !anyPrice.names(p.amount)
	}
	found := where(in.products(rows, fee), fits)
	isNamed := func(p product) bool { return !p.px.isUnknown() && !p.qty.isUnknown() && !p.amount.isUnknown() }
	if len(found) == 0 || slices.ContainsFunc(found, isNamed) {
		return false
	}
	if steady := where(found, func(p product) bool { return in.looksLikePrice(p, rows) }); len(steady) > 0 {
		found = steady
	}
	first := found[0]
	if slices.ContainsFunc(found, func(p product) bool { return p.px != first.px || p.qty != first.qty }) {
		return false
	}
	in.px, in.qty, in.amount = first.px, first.qty, first.amount
	return true
}

// looksLikePrice tells the factors apart: the quantity is whole, and the price has decimals and stays near one level
// for each value of some column of words.
func (in *inference) looksLikePrice(p product, rows []*row) bool {
	const rowsMin, steadier = 6, 4
	hasDecimals := func(c *column) bool {
		return slices.ContainsFunc(rows, func(r *row) bool { return math.Mod(in.approximate(r, c), 1) != 0 })
	}
	if len(rows) < rowsMin || hasDecimals(p.qty) || !hasDecimals(p.px) {
		return false
	}
	return slices.ContainsFunc(in.table.columns, func(c *column) bool {
		repeats := 2*len(c.valuesIn(rows)) <= len(rows)
		if c == p.px || !repeats {
			return false
		}
		moves := in.spread(rows, p.px, c) // a number that never does is rather a fixed lot
		return moves > 0 && steadier*moves < in.spread(rows, p.qty, c)
	})
}

// spread returns the logarithm of the largest ratio between two numbers of a column in rows with the same value of
// group, which may be nil.
func (in *inference) spread(rows []*row, c, group *column) (widest float64) {
	const rowsMax = 1000
	lowest, highest := map[string]float64{}, map[string]float64{}
	for _, r := range spaced(rows, rowsMax) {
		name, v := r.cell(group), math.Abs(in.approximate(r, c))
		if v == 0 {
			continue
		}
		if lowest[name] == 0 || v < lowest[name] {
			lowest[name] = v
		}
		highest[name] = max(highest[name], v)
		widest = max(widest, math.Log(highest[name]/lowest[name]))
	}
	return widest
}

// addsUpLikeTrades recognizes trades without any known name: two columns multiply to a third, and something shows
// sides. That is a sign which only the amount has, or two words that follow a sign. In an unknown script, two words
// are enough.
func (in *inference) addsUpLikeTrades() bool {
	if !in.hasField(in.field(roles.Price)) {
		return false
	}
	const rowsMax = 300
	rows := spaced(in.likelyTrades(), rowsMax)
	pairs := where(in.table.columns, func(c *column) bool {
		texts := c.valuesIn(rows)
		return len(texts) == 2 && isWord(texts[0]) && isWord(texts[1])
	})
	defer func() { in.numbers.Decimal = "" }() // chooseDecimal decides
	if in.notationOf(in.table.columns).Comma != "" {
		in.numbers.Decimal = ","
	}
	return slices.ContainsFunc(in.products(rows, fee), func(p product) bool {
		isForeign := notInName.MatchString(p.amount.key[:min(1, len(p.amount.key))])
		isCash := in.hasNegatives(rows, p.amount) && !in.hasNegatives(rows, p.px) && !in.hasNegatives(rows, p.qty)
		return isCash || slices.ContainsFunc(pairs, func(c *column) bool {
			return isForeign || in.followsSign(rows, c, p.qty) || in.followsSign(rows, c, p.amount)
		})
	})
}

func (in *inference) followsSign(rows []*row, words, numbers *column) bool {
	sign := func(r *row) string { return fmt.Sprint(in.isNegative(r, numbers)) }
	return in.hasBothSigns(rows, numbers) && variesWithin(rows, words, sign) == ""
}

// worth returns price times quantity, without a sign.
func (in *inference) worth(r *row) float64 {
	return math.Abs(in.approximate(r, in.px) * in.approximate(r, in.qty))
}

// provenCash returns the amount whose sign gives the side, or nil. Its sign alone does not show which side pays. But a
// purchase costs more than it is worth and a sale brings less, or a balance moves by the amount.
func (in *inference) provenCash() *column {
	const cent = 0.011
	if in.px == nil || in.pxIsAmount {
		return nil
	}
	columns := in.numericColumns(in.records)
	for _, c := range columns {
		excess := func(r *row) float64 {
			amount := in.approximate(r, c)
			return math.Copysign(in.worth(r), amount) - amount
		}
		isAmount := in.allRecords(func(r *row) bool { return excess(r) > -cent && excess(r) < in.worth(r)/4 })
		sales := len(where(in.records, func(r *row) bool { return !in.isNegative(r, c) }))
		if !isAmount || sales == 0 || sales == len(in.records) || c == in.px {
			continue
		}
		paid := func(r *row) float64 { return in.approximate(r, c) }
		moves := func(balance *column) bool { return in.runningOrder(in.records, balance, nil, paid) != 0 }
		charged := len(where(in.records, func(r *row) bool { return excess(r) > cent }))
		if 2*charged > len(in.records) || slices.ContainsFunc(where(columns, cashBalance.names), moves) {
			return c
		}
	}
	return nil
}

// priceHasSignOfCash reports whether the price is negative in every purchase and in no sale, as the amount is. A price
// that is really negative, as that of a spread may be, does not follow the side.
func (in *inference) priceHasSignOfCash() bool {
	const least = 2
	purchases := len(where(in.records, func(r *row) bool { return in.direction(r) > 0 }))
	if in.amount == nil || purchases < least || len(in.records)-purchases < least {
		return false
	}
	return in.allRecords(func(r *row) bool {
		pays := in.direction(r) > 0
		return in.isNegative(r, in.px) == pays && in.isNegative(r, in.amount) == pays
	})
}
