package infer

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"unicode"

	"example.com/ledger/internal/roles"
)

// These checks find tables whose columns have the usual names, but another meaning.

func (in *inference) anyRecord(test func(*row) bool) bool {
	return slices.ContainsFunc(in.records, test)
}

func (in *inference) checkPrices() {
	if in.anyRecord(func(r *row) bool { return in.isNegative(r, in.px) }) {
		in.doubt(roles.Price, fmt.Sprintf("%q has negative values, which may be prices or payments", in.px.name))
	}
	hasOwnLimit := len(in.columnsNamed(limitPrice)) > 0
	if !in.hasFillPrice() && !hasOwnLimit && in.hasPricesWithoutFills() {
		in.doubt(roles.Price, fmt.Sprintf("the rows are orders, so %q may be their limit and not the price of their fills",
			in.px.name))
	}
}

// hasPricesWithoutFills reports whether the price may have been known before the trade.
func (in *inference) hasPricesWithoutFills() bool {
	if !in.listsOrders() {
		return false
	}
	if isFilled.names(in.qty) || len(in.columnsNamed(orderTerm)) > 0 {
		return true
	}
	priced := where(in.rows, func(r *row) bool { return !isNothing(r.cell(in.px)) })
	return slices.ContainsFunc(in.table.columns, func(c *column) bool {
		if statusName.names(c) {
			return slices.ContainsFunc(c.valuesIn(priced), unfilledWord.hasWord)
		}
		return c.sorts && slices.ContainsFunc(c.valuesIn(priced), limitPrice.hasWord)
	})
}

func (in *inference) checkQuantities() {
	hasNegative := in.anyRecord(func(r *row) bool { return in.isNegative(r, in.qty) })
	hasOwnNames := in.field(roles.Quantity) != roles.Quantity || in.field(roles.Side) != roles.Side
	if hasNegative && hasOwnNames && in.hasField(in.field(roles.Side)) {
		in.ask("a negative quantity becomes a sale only in the fields qty and side: import into a new stream")
	}
	// 51INCH is 5 of the coin 1INCH.
	if in.anyRecord(func(r *row) bool {
		symbol := r.cell(in.sym)
		return symbol != "" && unicode.IsDigit(rune(symbol[0])) && unitOf(r.cell(in.qty)) != ""
	}) {
		in.ask(fmt.Sprintf("%q has units, and a symbol begins with a digit, so the end of its number is unknown: remove "+
			"the units, or leave out that symbol", in.qty.name), "--skip", in.sym.name+"=SYMBOL")
	}
	line := func(r *row) string { return strconv.Itoa(r.line) }
	mayBeCumulative := in.listsOrders() && !lastFill.names(in.qty) && len(in.columnsNamed(tradeName)) == 0
	for _, order := range in.columnsNamed(orderName) {
		if id := variesWithin(in.records, order, line); id != "" && mayBeCumulative {
			in.doubt(roles.Quantity, fmt.Sprintf("the order %.40q has several rows, so %q may be its total and not the "+
				"quantity of each fill", id, in.qty.name))
		}
	}
}

// checkSymbols looks for different instruments with one name, such as a share and its options.
func (in *inference) checkSymbols() {
	for _, term := range in.columnsNamed(contractTerm) {
		if name := variesWithin(in.records, in.sym, func(r *row) string { return "=" + r.cell(term) }); name != "" {
			in.doubt(roles.Symbol, fmt.Sprintf("%.40q in %q stands for several instruments, which differ in %q", name,
				in.sym.name, term.name))
		}
	}
	for _, amount := range in.columnsNamed(plainMoney) {
		multiplier := func(r *row) string {
			ratio := math.Abs(in.approximate(r, amount) / in.approximate(r, in.px) / in.approximate(r, in.qty))
			for _, usual := range []float64{1, 100} {
				if math.Abs(ratio/usual-1) < withFees && amount != in.qty && amount != in.px {
					return fmt.Sprint(usual)
				}
			}
			return ""
		}
		if name := variesWithin(in.records, in.sym, multiplier); name != "" {
			in.doubt(roles.Symbol, fmt.Sprintf("%.40q in %q may stand for a share and its options: in some rows, %q is "+
				"100 times price times quantity", name, in.sym.name, amount.name))
		}
	}
	currencies := []func(*row) string{func(r *row) string { return unitOf(r.cell(in.px)) }}
	for _, c := range in.columnsNamed(currency) {
		currencies = append(currencies, c.in)
	}
	for _, currencyOf := range currencies {
		if name := variesWithin(in.records, in.sym, currencyOf); name != "" {
			in.note("warning: %.40q is traded in several currencies, which its positions and averages will mix", name)
			return
		}
	}
}
