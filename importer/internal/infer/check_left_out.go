package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// An audit decides whether a row that is not stored provably changes no holding.
type audit struct {
	mapping // with only the records that are sure
	*inquiry
	j      judge
	kinds  []*column            // whose words say what a row is
	symbol *column              // may be nil
	prices map[string]float64   // the lowest of each symbol
	values map[*column][]string // a cache of valuesOfTrades

	bySymbol map[string][]*row // a cache of the rows with a quantity
}

func (ck *checker) newAudit() audit {
	j := ck.newJudge()
	a := audit{mapping: ck.mapping, inquiry: &ck.inquiry, j: j,
		values: map[*column][]string{}, bySymbol: map[string][]*row{}}
	a.kinds = where(ck.table.columns, func(c *column) bool {
		return c == ck.side || c.sorts || slices.Contains(j.columns, c) || ck.namesEvents(c)
	})
	a.symbol = cmp.Or(ck.statedColumn(roles.Symbol), firstOf(highest(j.symbols, symbolRank)))
	a.records = ck.sure
	a.prices = a.pricesOf(a.records, a.symbol)
	return a
}
func (a audit) hasWord(r *row, test func(string) bool) bool {
	return slices.ContainsFunc(a.kinds, func(c *column) bool { return r.cell(c) != "" && test(r.cell(c)) })
}

// hasSide also knows the words of rows that a filter excludes.
func (a audit) hasSide(r *row) bool {
	return a.side != nil && cmp.Or(a.sideOf(r), verdictOf(r.cell(a.side))).isSide()
}

// hasSymbol is true if the table has no column of symbols.
func (a audit) hasSymbol(r *row) bool {
	hasValue := func(c *column) bool { return len(wordsOf(r.cell(c))) > 0 } // a dash is none
	return a.symbol == nil || hasValue(a.symbol) || slices.ContainsFunc(a.j.symbols, hasValue)
}

// hasNumber reports whether a row has a number other than 0 in one of some columns, apart from its quantity.
func (a audit) hasNumber(r *row, columns []*column) bool {
	return slices.ContainsFunc(columns, func(c *column) bool { return c != a.qty && a.approximate(r, c) != 0 })
}

func (a audit) mayChangeHolding(r *row) bool {
	switch {
	case r.isSummary, r.misfit && a.approximate(r, a.qty) == 0, a.isTotal(r), a.isUnfilledOrder(r):
		return false
	case isNothing(r.cell(a.qty)):
		return a.hidesQuantity(r)
	}
	return !a.movesCash(r)
}

// isTotal is true of a row that repeats other rows, as a total or the lot that a sale has closed does.
func (a audit) isTotal(r *row) bool {
	hasKind := a.hasWord(r, func(string) bool { return true })
	for i, cell := range r.cells {
		isName := hasKind && i < len(a.table.columns) && symbolRank(a.table.columns[i]) > 0
		if totalWord.matches(fold(cell)) && !isName {
			return true
		}
	}
	return a.hasWord(r, func(word string) bool {
		return strings.HasSuffix(fold(word), "summary") || fold(word) == "closedlot"
	})
}

// isUnfilledOrder goes by a status. "Expired" may also end an option, in a row without a side or with a fee.
func (a audit) isUnfilledOrder(r *row) bool {
	if len(a.feeColumns([]*row{r})) > 0 {
		return false
	}
	isOrder := a.side == nil || a.hasSide(r)
	return slices.ContainsFunc(a.kinds, func(c *column) bool {
		word := r.cell(c)
		isStatus := statusName.names(c) || (c != a.side && !kindName.names(c) && !sideName.names(c))
		hasEnded := hasFailed(word) || unfilledWord.hasWord(word) || isOrderEvent(word)
		mayEndOption := !isOrder && strings.HasPrefix(fold(word), "expired")
		return isStatus && hasEnded && !partialWord.hasWord(word) && !mayEndOption
	})
}

// hidesQuantity judges a row without a quantity. That may be a trade whose cell is missing, or a split with its ratio
// in a remark. A row that only pays money is neither, unless it pays for the holding itself.
func (a audit) hidesQuantity(r *row) bool {
	quantity, pays := r.cell(a.qty), a.hasNumber(r, a.columnsNamed(plainMoney))
	isUnfilled := a.hasWord(r, unfilledWord.hasWord) || a.hasWord(r, hasFailed)
	switch {
	case strings.HasPrefix(quantity, "#"): // a spreadsheet's #DIV/0!
		return true
	case !a.hasSymbol(r):
		return false
	case a.hasWord(r, func(word string) bool { return slices.Contains(wordsOf(word), "split") }):
		return !pays
	case a.hasSide(r):
		isFilled := quantity == "" && a.hasWord(r, isDone)
		return !isUnfilled && !a.hasWord(r, otherWord.hasWord) && (pays || isFilled)
	case a.symbol == nil, a.hasWord(r, otherWord.hasWord):
		return false
	case pays:
		return a.mayEndHolding(r)
	case a.side == nil:
		return false
	}
	amounts := where(a.table.columns, func(c *column) bool { return !idName.names(c) && !anyTime.names(c) })
	return quantity == "" && !a.hasNumber(r, amounts)
}

// movesCash judges a row with a quantity. That may be an amount of money, or what was held when a payment was made.
func (a audit) movesCash(r *row) bool {
	symbol := r.cell(a.symbol)
	_, isTraded := a.prices[symbol]
	isMoney := len(symbol) == len("USD") && currencyCode.matches(fold(symbol)) && !isTraded
	isFunding := func(word string) bool { return strings.HasPrefix(fold(word), "funding") }
	paysInShares := func(word string) bool { // as "Stock Dividend" does
		return dividendWord.hasWord(word) && (plainQuantity.hasWord(word) || slices.Contains(wordsOf(word), "stock"))
	}
	isCharge := func(word string) bool {
		return tax.names(titled(word)) || plainFee.hasWord(word) || strings.Contains(fold(word), "interest")
	}
	switch {
	case isMoney:
		return a.hasWord(r, otherWord.hasWord)
	case !a.hasSymbol(r):
		isPayment := a.hasWord(r, isCharge) || a.hasWord(r, dividendWord.hasWord)
		return a.hasWord(r, otherWord.hasWord) && !a.mayNameSecurity(r, isPayment)
	case a.hasWord(r, doubtfulWord.hasWord), a.hasWord(r, paysInShares):
		return false
	case a.hasWord(r, isFunding):
		return a.hasSide(r) || a.hasNumber(r, a.columnsNamed(money, anyPrice, fee))
	case a.hasWord(r, dividendWord.hasWord):
		return a.paysPerShare(r)
	}
	isWhole := math.Mod(a.approximate(r, a.qty), 1) == 0
	return a.hasWord(r, isCharge) && (isTraded || isWhole) && a.paysPerShare(r)
}

// mayNameSecurity judges a row with a quantity and no symbol, whose remark may say what it has moved. A row that
// moves only money has that quantity as its amount, or has the quantity 1, or pays for something.
func (a audit) mayNameSecurity(r *row, isPayment bool) bool {
	quantity, paid := math.Abs(a.approximate(r, a.qty)), a.paid(r)
	if paid > 0 && (isPayment || quantity == 1 || math.Abs(paid/quantity-1) < withFees) {
		return false
	}
	return slices.ContainsFunc(a.table.columns, func(c *column) bool {
		text := r.cell(c)
		hasRole := slices.Contains(a.kinds, c) || anyTime.names(c) || accountName.names(c) || idName.names(c)
		isMoney := currency.names(c) || currencyCode.matches(fold(text)) || a.isNumber(text)
		return !hasRole && !isMoney && unitOf(text) != "" && !isFigure(text) && !placeholder.matches(fold(text))
	})
}

// mayEndHolding judges a payment for a symbol, without a quantity and under an unknown word. A merger pays what the
// holding is worth, and a dividend a small part of that. The worth of a holding from earlier files is not known.
func (a audit) mayEndHolding(r *row) bool {
	const dividendMax = 0.1
	symbol, held := r.cell(a.symbol), 0.0
	isOwnWord := func(c *column) bool { return r.cell(c) != "" && !slices.Contains(a.valuesOfTrades(c), r.cell(c)) }
	if !slices.ContainsFunc(a.kinds, isOwnWord) {
		return false
	}
	if a.bySymbol[symbol] == nil {
		a.bySymbol[symbol] = where(a.rows, func(other *row) bool {
			return other.cell(a.symbol) == symbol && !isNothing(other.cell(a.qty))
		})
	}
	for _, other := range a.bySymbol[symbol] {
		isTrade := other.change == "" && (a.side == nil || a.hasSide(other))
		if !isTrade && other.file == r.file && (other.line == r.line-1 || other.line == r.line+1) {
			return false // that row has the quantity
		}
		if isTrade {
			held += cmp.Or(a.bought(other), a.approximate(other, a.qty))
		}
	}
	if held > 0 && a.prices[symbol] > 0 {
		return a.paid(r) > dividendMax*held*a.prices[symbol]
	}
	stored, areKnown := a.dest.Names[a.field(roles.Symbol)]
	return a.dest.HasRecords && (!areKnown || slices.Contains(stored, symbol))
}

// paid returns the amount of a row without its sign, or 0.
func (a audit) paid(r *row) (paid float64) {
	for _, c := range append([]*column{a.amount}, a.columnsNamed(plainMoney)...) {
		if c != a.qty {
			paid = cmp.Or(paid, math.Abs(a.approximate(r, c)))
		}
	}
	return paid
}

// paysPerShare tells a dividend in cash, which is a small amount per share, from one that is reinvested. Only a price
// of the symbol itself can show that.
func (a audit) paysPerShare(r *row) bool {
	quantity, price, paid := math.Abs(a.approximate(r, a.qty)), a.unitPrice(r), a.paid(r)
	if paid > 0 && paid < quantity*price/2 { // the row only quotes the price of the day
		return true
	}
	price = cmp.Or(price, paid/quantity)
	return price > 0 && price <= a.prices[r.cell(a.symbol)]/2
}

// withoutOrderTotals leaves out the rows of orders, if the stored executions add up to them for each symbol.
func (a audit) withoutOrderTotals(rows []*row) []*row {
	const noise = 1e-6
	isOrder := func(r *row) bool { return a.hasWord(r, func(word string) bool { return fold(word) == "order" }) }
	rest := map[string]float64{}
	for _, r := range a.trades() {
		rest[r.cell(a.symbol)] += math.Abs(a.approximate(r, a.qty))
	}
	for _, r := range where(rows, isOrder) {
		rest[r.cell(a.symbol)] -= math.Abs(a.approximate(r, a.qty))
	}
	return where(rows, func(r *row) bool { return !isOrder(r) || math.Abs(rest[r.cell(a.symbol)]) > noise })
}

// doubtCashDividends finds a dividend in cash among the rows that the user stores as reinvested dividends.
func (a audit) doubtCashDividends() {
	isDividend := func(r *row) bool {
		return a.hasWord(r, func(word string) bool { return dividendWord.hasWord(word) && !verdictOf(word).isSide() })
	}
	a.prices = a.pricesOf(where(a.records, func(r *row) bool { return !isDividend(r) }), a.symbol)
	for _, r := range where(a.trades(), isDividend) {
		if _, isTraded := a.prices[r.cell(a.symbol)]; isTraded && a.paysPerShare(r) {
			a.doubt(aboutRows, "dividends", fmt.Sprintf("line %d pays far less than the price of its symbol, so it may be a "+
				"dividend in cash", r.line), "store it as a trade", byHand("remove it from the file"))
			return
		}
	}
}

// pricesOf returns the lowest price of each symbol.
func (a audit) pricesOf(trades []*row, symbol *column) map[string]float64 {
	prices := map[string]float64{}
	for _, r := range trades {
		price, known := a.unitPrice(r), prices[r.cell(symbol)]
		if price != 0 {
			prices[r.cell(symbol)] = min(cmp.Or(known, price), price)
		}
	}
	return prices
}
