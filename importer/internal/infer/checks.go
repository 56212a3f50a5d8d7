package infer

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"example.com/ledger/internal/roles"
)

// These checks find tables whose columns have the usual names, but another meaning.

func (in *inference) anyRecord(test func(*row) bool) bool {
	return slices.ContainsFunc(in.records, test)
}

// allRecords is false if there are none.
func (in *inference) allRecords(test func(*row) bool) bool {
	return len(in.records) > 0 && !in.anyRecord(func(r *row) bool { return !test(r) })
}

func (in *inference) checkPrices() {
	field := in.field(roles.Price)
	dropsSign := slices.Contains(strings.Split(in.stated[field], ":"), "abs")
	if !dropsSign && in.anyRecord(func(r *row) bool { return in.isNegative(r, in.px) }) {
		text := fmt.Sprintf("%q has negative values, which may be prices or payments", in.px.name)
		in.doubt(roles.Price, text).Offer("drop their signs",
			"--map", fmt.Sprint(field, "=", in.px.name, ":abs:", usualScale))
	}
	ends := in.columnsNamed(closing)
	if slices.ContainsFunc(ends, anyPrice.names) && slices.ContainsFunc(ends, anyTime.names) {
		in.doubt(roles.Price, "each row seems to have an opening and a closing trade, of which an import stores only one")
	}
	if in.isBetterThanLimit() {
		in.doubt(roles.Price, fmt.Sprintf("a limit order has cost less than %q gives, so that may be its limit", in.px.name))
	}
	hasOwnLimit := len(in.columnsNamed(limitPrice)) > 0
	if !in.hasFillPrice() && !hasOwnLimit && in.hasPricesWithoutFills() {
		in.doubt(roles.Price, fmt.Sprintf("the rows are orders, so %q may be their limit and not the price of their fills",
			in.px.name))
	}
}

func (in *inference) isBetterThanLimit() bool {
	const cent = 0.01
	amounts, types := in.columnsNamed(plainMoney), where(in.columnsNamed(sideName), orderType.names)
	if len(amounts) != 1 || len(types) == 0 || in.hasFillPrice() {
		return false
	}
	return in.anyRecord(func(r *row) bool {
		limit := in.approximate(r, in.px) * in.approximate(r, in.qty)
		saved := (limit - cent - math.Abs(in.approximate(r, amounts[0]))) / limit
		return in.sideOf(r) == buy && saved > 10*exactly && saved < withFees && limitPrice.hasWord(r.cell(types[0]))
	})
}

// checkSales finds a negative sale among positive ones, or the reverse, which may take another sale back.
func (in *inference) checkSales() {
	sign := func(r *row) string { return strconv.FormatBool(in.isNegative(r, in.qty)) }
	sales := where(in.records, func(r *row) bool { return in.sideOf(r) == sell })
	if word := variesWithin(sales, in.side, sign); word != "" {
		in.doubt(roles.Quantity, fmt.Sprintf("rows with %.40q have quantities of both signs, so some may be reversals", word))
	}
}

// checkPayments compares the signs of the quantities with those of an amount.
func (in *inference) checkPayments() {
	for _, amount := range in.columnsNamed(plainMoney) {
		has := func(sign float64) bool {
			return in.anyRecord(func(r *row) bool { return !in.isNegative(r, in.qty) && sign*in.approximate(r, amount) > 0 })
		}
		if has(1) && has(-1) {
			in.ask(fmt.Sprintf("positive quantities have both signs in %q, so some may be sales: name a column of sides, or "+
				"confirm that all are purchases", amount.name), "--signed-qty").
				Offer("all are purchases", "--signed-qty")
		}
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
		in.Settings.Values.SignedQty = true // without it, only qty beside side loses its sign
	}
	// 51INCH is 5 of the coin 1INCH.
	if in.anyRecord(func(r *row) bool {
		symbol := r.cell(in.sym)
		return symbol != "" && unicode.IsDigit(rune(symbol[0])) && unitOf(r.cell(in.qty)) != ""
	}) {
		in.ask(fmt.Sprintf("%q has units, and a symbol begins with a digit, so the end of its number is unknown: remove "+
			"the units, or leave out that symbol", in.qty.name), "--skip", in.sym.name+"=SYMBOL")
	}
	if in.sym == nil && in.anyRecord(func(r *row) bool {
		return unitOf(r.cell(in.qty)) != unitOf(in.records[0].cell(in.qty))
	}) {
		in.ask(fmt.Sprintf("the units in %q show several instruments, so the file needs a column of symbols", in.qty.name))
	}
	mayBeOrdered := in.quantityRank(in.qty) < filled && len(in.columnsNamed(cumulative, tradeName)) == 0
	for _, rest := range in.columnsNamed(remainder) {
		if mayBeOrdered && in.anyRecord(func(r *row) bool { return in.approximate(r, rest) != 0 }) {
			in.doubt(roles.Quantity, fmt.Sprintf("%q is not 0, so %q may be the ordered quantity", rest.name, in.qty.name))
		}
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
	terms := where(in.table.columns, func(c *column) bool {
		mayBeClass := slices.Contains([]string{"product", "asset", "code", "market"}, in.sym.key)
		mayBeFiner := mayBeClass && symbolRank(c) == 1 && c.key != "market" && !c.hasGapsIn(in.records)
		return contractTerm.names(c) || mayBeFiner
	})
	for _, term := range terms {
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
			in.warn("%.40q is traded in several currencies, which its positions and averages will mix", name)
			return
		}
	}
}
