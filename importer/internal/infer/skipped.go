package infer

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
)

// warnOfQuantities names the rows that are no trades, but may still change what an account holds.
func (in *inference) warnOfQuantities(others []*row, j judge) {
	byReason := map[*column][]*row{}
	symbol := cmp.Or(in.statedColumn(roles.Symbol), append(highest(j.symbols, symbolRank), nil)[0])
	prices := map[string]priceRange{}
	for _, r := range in.records {
		price := in.unitPrice(r)
		known := prices[r.cell(symbol)]
		prices[r.cell(symbol)] = priceRange{min(cmp.Or(known.low, price), price), max(known.high, price)}
	}
	for _, r := range others {
		isTotal := slices.ContainsFunc(r.cells, func(cell string) bool { return totalWord.matches(fold(cell)) })
		reasons := where(j.reasons(r), func(c *column) bool { return c != nil })
		if isTotal || len(reasons) == 0 || in.isUnfilledOrder(r, reasons[0]) {
			continue
		}
		isLikeTrade := len(r.cells) == len(in.table.columns) && in.isPricedLikeTrade(r, symbol, prices)
		in.HasDoubts = in.HasDoubts || isLikeTrade
		if isLikeTrade || (!r.misfit && in.mayChangeHolding(r, reasons[0])) {
			byReason[reasons[0]] = append(byReason[reasons[0]], r)
		}
	}
	for _, c := range in.table.columns {
		if rows := byReason[c]; len(rows) > 0 {
			in.warn("positions will lack the quantities of the rows with %s in %q, which are left out, the first on "+
				"line %d", cmp.Or(listed(c.valuesIn(rows)), "nothing"), c.name, rows[0].line)
		}
	}
}

type priceRange struct{ low, high float64 }

// unitPrice returns 0 if a row has no price.
func (in *inference) unitPrice(r *row) float64 {
	price, quantity := in.approximate(r, in.px), in.approximate(r, in.qty)
	if in.pxIsAmount && quantity != 0 {
		price /= quantity
	}
	return math.Abs(price)
}

// isPricedLikeTrade tells a reinvested dividend from one in cash, whose price is the small amount per share. prices has
// the range of each symbol's trades. Without any, a fraction of a share at a higher price shows a purchase.
func (in *inference) isPricedLikeTrade(r *row, symbol *column, prices map[string]priceRange) bool {
	quantity, price := math.Abs(in.approximate(r, in.qty)), in.unitPrice(r)
	paid := math.Abs(in.approximate(r, in.amount))
	paysLess := paid > 0 && paid < quantity*price/2 // the row only quotes the price of the day
	if quantity == 0 || price == 0 || paysLess {
		return false
	}
	if traded, ok := prices[r.cell(symbol)]; ok {
		return price > traded.low/2 && price < 2*traded.high
	}
	return r.cell(symbol) != "" && quantity != math.Trunc(quantity) && quantity < price
}

// isUnfilledOrder judges a row that is left out because of a column. "Expired" without a side may end an option.
func (in *inference) isUnfilledOrder(r *row, reason *column) bool {
	word := r.cell(reason)
	isOrder := in.side == nil || in.sideOf(r).isSide()
	return isOrder && (hasFailed(word) || unfilledWord.hasWord(word))
}

// mayChangeHolding judges a row that is left out because of a column. The quantity of a dividend is what was held,
// unless the row pays no money and says more, as "Stock Dividend" does.
func (in *inference) mayChangeHolding(r *row, reason *column) bool {
	quantity, word := r.cell(in.qty), r.cell(reason)
	if isNothing(quantity) { // but a spreadsheet's #DIV/0! hides one
		return reason == in.qty && strings.HasPrefix(quantity, "#")
	}
	pays := slices.ContainsFunc(in.columnsNamed(plainMoney, anyPrice), func(c *column) bool {
		return c != in.qty && !isNothing(r.cell(c))
	})
	isCash := dividendWord.matches(fold(word)) || (dividendWord.hasWord(word) && pays)
	return !isCash
}
