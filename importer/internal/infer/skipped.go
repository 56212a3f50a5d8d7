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
	prices := in.pricesOf(in.records, symbol)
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

// suspectCashDividends finds a dividend in cash among the rows that the user stores as reinvested dividends. A fraction
// of a share is no evidence without trades to compare: a money market fund reinvests at a price of 1.
func (in *inference) suspectCashDividends() {
	for _, c := range where(in.table.columns, func(c *column) bool { return c == in.side || c.sorts }) {
		words := where(c.valuesIn(in.records), func(text string) bool {
			return dividendWord.hasWord(text) && !verdictOf(text).isSide()
		})
		if len(words) == 0 {
			continue
		}
		isDividend := func(r *row) bool { return slices.Contains(words, r.cell(c)) }
		prices := in.pricesOf(where(in.records, func(r *row) bool { return !isDividend(r) }), in.sym)
		for _, r := range where(in.records, isDividend) {
			_, isTraded := prices[r.cell(in.sym)]
			hasEvidence := in.unitPrice(r) != 0 && (isTraded || !in.hasFraction(r))
			if hasEvidence && !in.isPricedLikeTrade(r, in.sym, prices) {
				in.suspect("line %d with %q in %q is stored as a trade, but is not priced like one; if it is a "+
					"dividend in cash, remove it from the file", r.line, r.cell(c), c.name)
				return
			}
		}
	}
}

type priceRange struct{ low, high float64 }

// pricesOf returns the range of each symbol's prices.
func (in *inference) pricesOf(trades []*row, symbol *column) map[string]priceRange {
	prices := map[string]priceRange{}
	for _, r := range trades {
		price, known := in.unitPrice(r), prices[r.cell(symbol)]
		if price != 0 {
			prices[r.cell(symbol)] = priceRange{min(cmp.Or(known.low, price), price), max(known.high, price)}
		}
	}
	return prices
}

func (in *inference) hasFraction(r *row) bool { return math.Mod(in.approximate(r, in.qty), 1) != 0 }

// unitPrice returns 0 if a row has no price.
func (in *inference) unitPrice(r *row) float64 {
	price, quantity := in.approximate(r, in.px), in.approximate(r, in.qty)
	if in.pxIsAmount && quantity != 0 {
		price /= quantity
	}
	return math.Abs(price)
}

// isPricedLikeTrade tells a reinvested dividend from one in cash, whose price is the small amount per share. If the
// symbol has no trades, a purchase has a price above its quantity, and a fraction of a share or a price as high as that
// of another symbol.
func (in *inference) isPricedLikeTrade(r *row, symbol *column, prices map[string]priceRange) bool {
	quantity, price := math.Abs(in.approximate(r, in.qty)), in.unitPrice(r)
	paid := math.Abs(in.approximate(r, in.amount))
	paysLess := paid > 0 && paid < quantity*price/2 // the row only quotes the price of the day
	if quantity == 0 || paysLess {
		return false
	}
	if traded, ok := prices[r.cell(symbol)]; ok {
		price = cmp.Or(price, paid/quantity)
		return price > traded.low/2 && price < 2*traded.high
	}
	if r.cell(symbol) == "" || quantity >= price {
		return false
	}
	for _, other := range prices {
		if price > other.low/2 {
			return true
		}
	}
	return in.hasFraction(r)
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
