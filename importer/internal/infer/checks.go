package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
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
	if !dropsSign && in.hasNegatives(in.records, in.px) {
		in.doubtColumn(roles.Price, in.px, aboutSigns, fmt.Sprintf("%q has negative values, which may be prices or "+
			"payments: --map %s drops their signs", in.px.name,
			source.ShellWords(fmt.Sprint(field, "=", in.px.name, ":abs:", usualScale))))
	}
	if in.mayBeLimit() {
		in.doubtColumn(roles.Price, in.px, aboutLimit, fmt.Sprintf("the rows are orders, so %q may be their limit and "+
			"not the price of their fills", in.px.name))
	}
}

// checkSales finds a negative sale among positive ones, or the reverse, which may take another sale back.
func (in *inference) checkSales() {
	sign := func(r *row) string { return strconv.FormatBool(in.isNegative(r, in.qty)) }
	sales := where(in.records, func(r *row) bool { return in.sideOf(r) == sell })
	if word := variesWithin(sales, in.side, sign); word != "" {
		in.doubt(aboutSigns, in.qty.name, fmt.Sprintf("rows with %.40q have quantities of both signs, so some may be "+
			"reversals: correct the file", word))
	}
}

// checkHiddenSales finds sales that a mapping without a column of sides would miss. Either sign of an amount may be
// that of a purchase, but not both.
func (in *inference) checkHiddenSales() {
	field := in.field(roles.Side)
	isConstant := hasLeft(in.decisions.Sets, field) && !hasLeft(in.given.Sets, field)
	isSigned := in.Settings.Values.SignedQty && !in.given.Values.SignedQty && !in.isStated(roles.Side)
	positive := where(in.records, func(r *row) bool { return !in.isNegative(r, in.qty) })
	for _, c := range in.table.columns {
		paysBothWays := plainMoney.names(c) && in.hasBothSigns(positive, c)
		showsSale := func(r *row) bool { return (c == in.qty && in.isNegative(r, c)) || in.sideWords[r.cell(c)] == sell }
		if isSigned && paysBothWays {
			in.ask(fmt.Sprintf("positive quantities have both signs in %q, so some may be sales: name a column of sides, or "+
				"confirm that all are purchases", c.name), "--signed-qty").Offer("all are purchases", "--signed-qty")
		} else if isConstant && (paysBothWays || in.anyRecord(showsSale)) {
			in.doubt(aboutSales, c.name, fmt.Sprintf("%q shows sales, but the remembered mapping takes no side from the "+
				"rows: name it with --map %s=COLUMN", c.name, field), "--map", field+"="+in.sideMapping(c))
			return
		}
	}
}

// sideMapping returns how a column that shows sales gives the side.
func (in *inference) sideMapping(c *column) string {
	switch {
	case c == in.qty:
		return c.name + ":sign"
	case plainMoney.names(c):
		return c.name + ":cash"
	}
	return c.name
}

// mayBeLimit reports whether the price may have been known before the trade.
func (in *inference) mayBeLimit() bool {
	hasOwnLimit := len(in.columnsNamed(limitPrice)) > 0
	if in.hasFillPrice() || hasOwnLimit || !in.listsOrders() {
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
	hasOwnNames := in.field(roles.Quantity) != roles.Quantity || in.field(roles.Side) != roles.Side
	if hasOwnNames && in.hasNegatives(in.records, in.qty) && in.hasField(in.field(roles.Side)) {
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
			in.doubtColumn(roles.Quantity, in.qty, aboutLimit,
				fmt.Sprintf("%q is not 0, so %q may be the ordered quantity", rest.name, in.qty.name))
		}
	}
	if id := in.cumulativeOrder(in.records); id != "" {
		in.doubtColumn(roles.Quantity, in.qty, aboutOrderTotal, fmt.Sprintf("the order %.40q has several rows, so %q "+
			"may be its total and not the quantity of each fill", id, in.qty.name))
	}
}

// cumulativeOrder returns an order with several rows that may each have its total quantity, or "".
func (in *inference) cumulativeOrder(rows []*row) (id string) {
	if in.listsOrders() && !lastFill.names(in.qty) && len(in.columnsNamed(tradeName)) == 0 {
		for _, order := range in.columnsNamed(orderName) {
			in.ComparesFiles = true
			id = cmp.Or(id, variesWithin(rows, order, func(r *row) string { return strconv.Itoa(r.line) }))
		}
	}
	return id
}

// checkSymbols looks for different instruments with one name, such as a share and its options.
func (in *inference) checkSymbols(unused []*column) {
	if in.sym == nil {
		return
	}
	mayBeClass := slices.Contains([]string{"product", "asset", "code", "market"}, in.sym.key)
	var terms []*column
	for _, c := range in.table.columns {
		mayBeFiner := mayBeClass && symbolRank(c) == 1 && c.key != "market" && !c.hasGapsIn(in.records)
		switch {
		case c.index == in.sym.index, slices.Contains(in.sym.terms, c):
		case contractTerm.names(c), in.holdsCurrencies(c), slices.Contains(unused, c) && in.holdsTerms(c):
			terms = append(terms, c)
		case mayBeFiner, in.isUnexplained(c) && in.hidesSymbols(c):
			if name := variesWithin(in.records, in.sym, func(r *row) string { return "=" + r.cell(c) }); name != "" {
				in.doubtColumn(roles.Symbol, c, aboutInstruments, fmt.Sprintf("%.40q in %q may stand for several "+
					"instruments, which differ in %q", name, in.sym.name, c.name))
			}
		}
	}
	in.checkTerms(terms, in.records)
	if name := variesWithin(in.records, in.sym, func(r *row) string { return unitOf(r.cell(in.px)) }); name != "" {
		in.doubt(aboutInstruments, in.px.name, fmt.Sprintf("%.40q has prices in several currencies, which its "+
			"positions would mix: give each currency a symbol of its own in the file", name))
	}
}
