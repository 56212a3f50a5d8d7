package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// These checks find a price or a quantity that has a usual name, but another meaning.

func (ck *checker) checkPrices() {
	if ck.px == nil || ck.pxIsAmount {
		return
	}
	field := ck.field(roles.Price)
	dropsSign := slices.Contains(strings.Split(ck.specOf(field), ":"), "abs")
	if !dropsSign && ck.hasNegatives(ck.records, ck.px) {
		ck.acceptIf(ck.isGiven(roles.Price), aboutSigns, ck.px.name)
		ck.doubt(aboutSigns, ck.px.name, fmt.Sprintf("%q has negative values, which may be prices or payments", ck.px.name),
			"store negative prices",
			with("drop their signs", "--map", fmt.Sprint(field, "=", ck.px.name, ":abs:", usualScale)))
	}
	if ck.mayBeLimit() {
		ck.doubtColumn(roles.Price, ck.px, aboutLimit, fmt.Sprintf("the rows are orders, so %q may be their limit and "+
			"not the price of their fills", ck.px.name))
	}
}

func (ck *checker) checkQuantities() {
	if ck.qty == nil {
		return
	}
	ck.checkUnits()
	mayBeOrdered := ck.quantityRank(ck.qty) < filled && len(ck.columnsNamed(cumulative, tradeName)) == 0
	for _, rest := range ck.columnsNamed(remainder) {
		if mayBeOrdered && ck.anyRecord(func(r *row) bool { return ck.approximate(r, rest) != 0 }) {
			ck.doubtColumn(roles.Quantity, ck.qty, aboutLimit,
				fmt.Sprintf("%q is not 0, so %q may be the ordered quantity", rest.name, ck.qty.name))
		}
	}
	ck.comparesFiles = ck.comparesFiles || len(ck.ordersWithTotals()) > 0
	if id := ck.cumulativeOrder(ck.records); id != "" {
		ck.doubtColumn(roles.Quantity, ck.qty, aboutOrderTotal, fmt.Sprintf("the order %.40q has several rows, so %q "+
			"may be its total and not the quantity of each fill", id, ck.qty.name))
	}
}

func (ck *checker) checkUnits() {
	unit := func(r *row) string { return unitOf(r.cell(ck.qty)) }
	// 51INCH is 5 of the coin 1INCH.
	unclear := where(ck.records, func(r *row) bool {
		symbol := r.cell(ck.sym)
		return symbol != "" && isDigit(symbol[0]) && unit(r) != ""
	})
	if len(unclear) > 0 {
		symbols := ck.sym.valuesIn(unclear)
		ck.ask(fmt.Sprintf("%q has units, and %s begins with a digit, so the end of the number is unknown", ck.qty.name,
			listed(symbols)), leavingOut(ck.sym, symbols...), byHand("remove the units from the file"))
	}
	if ck.sym == nil && ck.anyRecord(func(r *row) bool { return unit(r) != unit(ck.records[0]) }) {
		ck.ask(fmt.Sprintf("the units in %q show several instruments", ck.qty.name),
			byHand("give the file a column of symbols"))
	}
}

// doubtProducts finds money under the name of a price or a quantity: Quantity 400, Limit 2.5, Price 1000.
func (ck *checker) doubtProducts() {
	if ck.amount != nil || ck.pxIsAmount {
		return
	}
	for _, p := range ck.products(ck.records, exchangeRate) {
		role, factor := roles.Quantity, p.qty
		if p.amount == ck.px && p.qty == ck.qty {
			role, factor = roles.Price, p.px
		} else if p.amount != ck.qty || p.px != ck.px {
			continue
		}
		ck.acceptIf(ck.isGiven(roles.Price) && ck.isGiven(roles.Quantity), aboutProduct, p.amount.name)
		take := func(c *column) string { return fmt.Sprintf("take the %s from %q", roles.Word(role), c.name) }
		ck.doubt(aboutProduct, p.amount.name, fmt.Sprintf("%q is %q times %q, so it may be money", p.amount.name,
			p.qty.name, p.px.name), take(p.amount), with(take(factor), "--map", ck.field(role)+"="+factor.name))
		return
	}
}

// doubtMissingAmounts finds a row without the amount that confirms other rows of its side. It may be an order that was
// not filled.
func (ck *checker) doubtMissingAmounts() {
	paidSides := map[float64]bool{}
	for _, r := range where(ck.records, func(r *row) bool { return ck.approximate(r, ck.amount) != 0 }) {
		paidSides[ck.direction(r)] = true
	}
	amounts := ck.columnsNamed(money)
	for _, r := range where(ck.trades(), func(r *row) bool { return ck.approximate(r, ck.amount) == 0 }) {
		confirms := func(c *column) bool { return math.Abs(math.Abs(ck.approximate(r, c))/ck.worth(r)-1) < withFees }
		if ck.worth(r) >= 1 && paidSides[ck.direction(r)] && !slices.ContainsFunc(amounts, confirms) {
			ck.doubt(aboutAmounts, ck.amount.name, fmt.Sprintf("line %d has no amount in %q, so it may be no trade", r.line,
				ck.amount.name), "store such rows as trades", leavingOut(ck.amount, r.cell(ck.amount)))
			return
		}
	}
}

// doubtLimits finds a limit order that has cost less than price times quantity.
func (ck *checker) doubtLimits() {
	const cent, share = 0.01, 0.999
	if ck.amount == nil || ck.hasFillPrice() {
		return
	}
	kinds := ck.columnsNamed(ofOrders, kindName)
	for _, r := range where(ck.records, func(r *row) bool { return ck.direction(r) > 0 }) {
		paid := math.Abs(ck.approximate(r, ck.amount))
		isCheaper := paid+cent < share*ck.worth(r) && paid > ck.worth(r)/2
		if isCheaper && slices.ContainsFunc(kinds, func(c *column) bool { return limitWord.hasWord(r.cell(c)) }) {
			perUnit := ck.field(roles.Price) + "=" + ck.amount.name + ":per=" + ck.qty.name
			ck.doubt(aboutAmounts, ck.amount.name, fmt.Sprintf("line %d has cost less than price times quantity, so %q may "+
				"be the limit of its order", r.line, ck.px.name), "store that price",
				with("divide the amount by the quantity", "--map", perUnit))
			return
		}
	}
}

// doubtMismatch asks about an amount that no fee, multiplier, currency or further factor explains. Beside plain names,
// the amount must show that it belongs to the trade: it repeats one of the two columns.
func (ck *checker) doubtMismatch() {
	const rowsMax = 300
	amount := ck.mismatch
	if amount == nil || ck.proven != nil {
		return
	}
	value := func(r *row) float64 { return math.Abs(ck.approximate(r, amount)) }
	rows := where(spaced(ck.records, rowsMax), func(r *row) bool { return ck.worth(r) > 0 && value(r) != 0 })
	fees, factors := ck.feeColumns(ck.records), ck.numericColumns(ck.records)
	factors = where(factors, func(c *column) bool { return c != ck.px && c != ck.qty && c != amount })
	repeatsFactor := func(r *row) bool {
		repeats := func(c *column) bool { return math.Abs(value(r)/math.Abs(ck.approximate(r, c))-1) < withFees }
		return repeats(ck.px) || repeats(ck.qty)
	}
	isExplained := func(r *row) bool {
		_, isContract := ck.multiples[cmp.Or(r.cell(ck.sym), ck.given.Symbol)]
		isCharge := value(r) < ck.worth(r)/10 && !repeatsFactor(r) // such as a column Cost
		return isContract || isCharge || ck.multiple(r, amount, fees, factors) == 1 || ck.hasOtherCurrency(r, amount)
	}
	hasPlainNames := ck.priceRank(ck.px) >= usual && ck.quantityRank(ck.qty) >= usual
	isEvidence := !hasPlainNames || most(rows, repeatsFactor)
	if len(rows) == 0 || most(rows, isExplained) || !isEvidence {
		return
	}
	ck.acceptIf(ck.isGiven(roles.Price) && ck.isGiven(roles.Quantity), aboutProduct, amount.name)
	ck.doubt(aboutProduct, amount.name, fmt.Sprintf("%q times %q differs from %q, and no fee, currency or multiplier "+
		"explains that", ck.px.name, ck.qty.name, amount.name), "store those two columns",
		ck.naming("name the price and the quantity", roles.Price, roles.Quantity))
}

// checkListOfRecords finds the quantity or the price of an order beside the list of its fills.
func (ck *checker) checkListOfRecords() {
	list := ck.listOfRecords()
	if ck.isAroundRecords(ck.qty) {
		const label = "take the quantity of each element"
		remedy := ck.naming(label, roles.Quantity)
		if key := ck.table.keys.keyOf(list, anyQuantity); key != "" {
			remedy = with(label, "--map", ck.field(roles.Quantity)+"="+key)
		}
		ck.doubt(aboutOrderTotal, ck.qty.name, fmt.Sprintf("each element of %q is a record, but %q stands beside that list",
			list, ck.qty.name), "count that quantity once for each element", remedy)
	}
	if ck.isAroundRecords(ck.px) && ck.table.keys.keyOf(list, anyPrice) != "" {
		ck.doubtColumn(roles.Price, ck.px, aboutOrderTotal, fmt.Sprintf("each element of %q is a record with a price of "+
			"its own, so %q may be that of its order", list, ck.px.name))
	}
}
