package infer

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"example.com/ledger/internal/format/roles"
)

// The names of columns rank them for the price and the quantity, and quantity × price = amount proves a choice.

// How far price times quantity may be from an amount.
const (
	withFees = 0.03
	exactly  = 0.0001
)

// The ranks of a name for a price or a quantity.
const (
	vague = 1 + iota // it counts only if an amount confirms it
	usual
	filled
	ofThisFill
)

// listsOrders reports whether a row stands for an order, which has a limit and may be filled in part.
func (mp *mapping) listsOrders() bool {
	quantities := where(mp.columnsNamed(plainQuantity, vagueQuantity), func(c *column) bool { return !anyTime.names(c) })
	fills := len(where(quantities, isFilled.names))
	hasBoth := fills > 0 && len(where(quantities, plainQuantity.names)) > fills
	// A report of one fill has leaves too.
	isRest := func(c *column) bool { return !leaves.names(c) }
	hasRest := slices.ContainsFunc(mp.columnsNamed(remainder), isRest)
	return hasBoth || hasRest || len(mp.columnsNamed(orderQuantity, orderStatus)) > 0
}

func (mp *mapping) priceRank(c *column) int {
	switch {
	case lastFill.names(c) && anyPrice.names(c) && len(mp.columnsNamed(lastFill)) > 1:
		return ofThisFill
	case !anyPrice.names(c), otherPrice.names(c):
		return 0
	case !plainPrice.names(c):
		return vague
	case wasExecuted.names(c), isAverage.names(c) && mp.listsOrders(): // in a list of trades, it may be the position's
		return filled
	}
	return usual
}

func (mp *mapping) quantityRank(c *column) int {
	isKnown := plainQuantity.names(c) || vagueQuantity.names(c)
	switch {
	case anyPrice.names(c), anyTime.names(c):
		return 0
	case lastFill.names(c):
		return ofThisFill
	case isKnown && isFilled.names(c):
		return filled
	case plainQuantity.names(c), roles.Of(c.title) == roles.Quantity:
		return usual
	case isKnown, anyQuantity.names(c) && !otherQuantity.names(c):
		return vague
	}
	return 0
}

func (mp *mapping) hasFillPrice() bool { return mp.px != nil && mp.priceRank(mp.px) >= filled }

// showsFills reports whether the quantity is what has traded, whatever became of the rest of its order.
func (mp *mapping) showsFills() bool { return isFilled.names(mp.qty) || lastFill.names(mp.qty) }

// mayBeLimit reports whether the price may have been known before the trade.
func (mp *mapping) mayBeLimit() bool {
	hasOwnLimit := len(mp.columnsNamed(limitPrice)) > 0
	if mp.hasFillPrice() || hasOwnLimit || !mp.listsOrders() {
		return false
	}
	if isFilled.names(mp.qty) || len(mp.columnsNamed(orderTerm)) > 0 {
		return true
	}
	priced := where(mp.rows, func(r *row) bool { return !isNothing(r.cell(mp.px)) })
	return slices.ContainsFunc(mp.table.columns, func(c *column) bool {
		if statusName.names(c) {
			return slices.ContainsFunc(c.valuesIn(priced), unfilledWord.hasWord)
		}
		return c.sorts && slices.ContainsFunc(c.valuesIn(priced), limitWord.hasWord)
	})
}

// ordersWithTotals returns the columns with the IDs of orders, if the quantity of a row may be its order's total.
func (mp *mapping) ordersWithTotals() []*column {
	if !mp.listsOrders() || lastFill.names(mp.qty) || len(mp.columnsNamed(tradeName)) > 0 {
		return nil
	}
	return mp.columnsNamed(orderName)
}

// cumulativeOrder returns an order with several rows that may each have its total quantity, or "".
func (mp *mapping) cumulativeOrder(rows []*row) (id string) {
	for _, order := range mp.ordersWithTotals() {
		id = cmp.Or(id, variesWithin(rows, order, func(r *row) string { return strconv.Itoa(r.line) }))
	}
	return id
}

// numericColumns returns the columns that have numbers other than 0, and nothing else.
func (mp *mapping) numericColumns(rows []*row) []*column {
	const rowsMax, columnsMax = 300, 32
	rows = spaced(rows, rowsMax)
	columns := where(mp.table.columns, func(c *column) bool {
		figures := where(c.valuesIn(rows), func(text string) bool { return !isNothing(text) })
		isText := func(text string) bool { return !mp.isNumber(text) }
		return c.title != "" && len(figures) > 0 && !slices.ContainsFunc(figures, isText)
	})
	return columns[:min(len(columns), columnsMax)]
}

// A product is a way to read three columns.
type product struct{ px, qty, amount *column }

// products returns each product that holds in nearly all rows, in both orders of its factors. It ignores IDs, and the
// columns with some names.
func (mp *mapping) products(rows []*row, ignored *pattern) (found []product) {
	const rowsMax = 60
	rows = spaced(rows, rowsMax)
	columns := where(mp.numericColumns(rows), func(c *column) bool { return !idName.names(c) && !ignored.names(c) })
	numbers := mp.numbersIn(rows, columns)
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
