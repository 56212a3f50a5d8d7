package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// A crossCheck has the numbers of some likely trades, by column, to check a choice against.
type crossCheck struct {
	columns []*column
	numbers map[*column][]float64
}

func (pr *proposer) newCrossCheck() crossCheck {
	const rowsMax, columnsMax = 300, 32
	rows := pr.likelyTrades()
	columns := where(pr.table.columns, func(c *column) bool {
		isAmount := anyPrice.names(c) || anyQuantity.names(c) || money.names(c) || c == pr.px || c == pr.qty
		return isAmount && slices.ContainsFunc(rows, func(r *row) bool { return pr.approximate(r, c) != 0 })
	})
	columns = columns[:min(len(columns), columnsMax)]
	return crossCheck{columns, pr.numbersIn(spaced(rows, rowsMax), columns)}
}

// deviation returns the median relative difference between px times qty and an amount.
func (l crossCheck) deviation(px, qty, amount *column) float64 {
	var differences []float64
	if amount == px || amount == qty || px == qty || l.numbers[px] == nil || l.numbers[qty] == nil {
		return math.Inf(1)
	}
	for i, value := range l.numbers[amount] {
		if product := l.numbers[px][i] * l.numbers[qty][i]; product > 0 && value > 0 {
			differences = append(differences, max(0, math.Abs(value-product)-lastDigit(value))/product)
		}
	}
	if len(differences) == 0 {
		return math.Inf(1)
	}
	slices.Sort(differences)
	return differences[len(differences)/2]
}

// lastDigit returns by how much a small amount may have been cut.
func lastDigit(amount float64) float64 {
	_, fraction, _ := strings.Cut(strconv.FormatFloat(amount, 'f', -1, 64), ".")
	return min(math.Pow10(-max(2, len(fraction))), amount/10)
}

// witness returns the amount that is nearest to px times qty.
func (l crossCheck) witness(px, qty *column) (best *column, least float64) {
	least = math.Inf(1)
	for _, c := range l.columns {
		isTotal := c.key == "price" && perUnitName.names(px) // beside a price per unit
		isAmount := money.names(c) || vagueQuantity.names(c) || isTotal
		if d := l.deviation(px, qty, c); d < least && isAmount {
			best, least = c, d
		}
	}
	return best, least
}
func (pr *proposer) choosePriceAndQuantity() {
	pr.px, pr.qty = pr.statedColumn(roles.Price), pr.statedColumn(roles.Quantity)
	pr.pxIsAmount = strings.Contains(pr.stated[pr.field(roles.Price)], ":per=")
	l := pr.newCrossCheck()
	prices := []*column{pr.px}
	if !pr.isStated(roles.Price) {
		prices = highest(l.columns, pr.priceRank)
	}
	if pr.chooseByProduct(prices) {
		return
	}
	if !pr.isStated(roles.Quantity) {
		pr.chooseQuantity(l, prices)
	}
	switch {
	case pr.isStated(roles.Price):
	case pr.hasOnlyChanges() && (len(prices) == 0 || pr.priceRank(prices[0]) == vague):
		pr.lacksPrices = true
	case len(prices) == 0:
		pr.chooseAmount(l)
	default:
		pr.px = pr.chooseAmong(roles.Price, prices, func(c *column) float64 {
			_, deviation := l.witness(c, pr.qty)
			return deviation
		})
	}
	if pr.px != nil && pr.qty != nil && !pr.pxIsAmount {
		pr.confirm(l)
	}
}

// hasOnlyChanges reports whether --change names each row that has a quantity.
func (pr *proposer) hasOnlyChanges() bool {
	isOther := func(r *row) bool {
		isChange := slices.ContainsFunc(pr.changes, func(c statedChange) bool { return c.names(r) })
		return !r.misfit && !isChange && !isNothing(r.cell(pr.qty))
	}
	return len(pr.changes) > 0 && pr.qty != nil && !slices.ContainsFunc(pr.rows, isOther)
}

func (pr *proposer) chooseQuantity(l crossCheck, prices []*column) {
	candidates := where(l.columns, func(c *column) bool { return pr.quantityRank(c) > 0 })
	explains := func(qty, amount *column) bool {
		return slices.ContainsFunc(prices, func(px *column) bool { return l.deviation(px, qty, amount) < withFees })
	}
	// "Amount" and "volume" are often money. At a price near 1, each column explains the other.
	quantities := where(candidates, func(c *column) bool {
		return !slices.ContainsFunc(candidates, func(qty *column) bool { return explains(qty, c) && !explains(c, qty) })
	})
	// If nothing was filled, the ordered quantity must not take the place of the empty column.
	for _, c := range pr.columnsNamed(plainQuantity) {
		if l.numbers[c] == nil && isFilled.names(c) && !slices.ContainsFunc(c.valuesIn(pr.rows), hasLetterOrTime) {
			quantities = append(quantities, c)
		}
	}
	best := highest(quantities, pr.quantityRank)
	pr.qty = pr.chooseAmong(roles.Quantity, best, func(c *column) float64 {
		least := math.Inf(1)
		for _, px := range prices {
			_, deviation := l.witness(px, c)
			least = min(least, deviation)
		}
		return least
	})
}
func hasLetterOrTime(text string) bool { return unitOf(text) != "" || strings.ContainsAny(text, ":/") }

// chooseAmong returns the only candidate, or the only one that an amount confirms. Otherwise it asks.
func (pr *proposer) chooseAmong(role string, candidates []*column, deviation func(*column) float64) *column {
	if len(candidates) == 0 {
		numbers := namesOf(pr.numericColumns(pr.likelyTrades()))
		pr.ask(fmt.Sprintf("no column is known to have the %s of a fill; those with numbers are %s", roles.Word(role),
			cmp.Or(listed(numbers), "none")), pr.naming("store the rows as trades", role),
			byHand("give --preset and --map for a table without trades"))
		return nil
	}
	candidates = pr.withoutCopies(candidates)
	if len(candidates) == 1 {
		return candidates[0]
	}
	for _, tolerance := range []float64{exactly, withFees} {
		if confirmed := where(candidates, func(c *column) bool { return deviation(c) < tolerance }); len(confirmed) == 1 {
			return confirmed[0]
		}
	}
	// A candidate that is a product of two columns may be money, so its factors are candidates too.
	others := slices.Clone(candidates)
	for _, p := range pr.products(pr.likelyTrades(), exchangeRate) {
		hasOtherRole := p.qty == pr.qty || (role == roles.Quantity && pr.priceRank(p.qty) > 0)
		if slices.Contains(candidates, p.amount) && !hasOtherRole && !slices.Contains(others, p.qty) {
			others = append(others, p.qty)
		}
	}
	pr.askColumn(role, fmt.Sprintf("the %s may be in any of %s", roles.Word(role), listed(namesOf(others))))
	return nil
}

// withoutCopies keeps the first of several columns that have the same number in every row.
func (mp *mapping) withoutCopies(columns []*column) (first []*column) {
	for _, c := range columns {
		isEqual := func(other *column) bool { return mp.areEqual(mp.rows, c, other) }
		if !slices.ContainsFunc(first, isEqual) {
			first = append(first, c)
		}
	}
	return first
}

// chooseAmount looks for the amount that gives the price, in a table without one.
func (pr *proposer) chooseAmount(l crossCheck) {
	amounts := where(l.columns, func(c *column) bool { return plainMoney.names(c) && c != pr.qty })
	gross := where(amounts, grossMoney.names)
	if len(gross) > 0 {
		amounts = gross
	}
	amounts = pr.withoutCopies(amounts)
	mayIncludeFees := len(gross) == 0 && len(pr.feeColumns(pr.rows)) > 0
	isClear := len(amounts) == 1 && !mayIncludeFees && !slices.ContainsFunc(l.columns, anyPrice.names)
	switch {
	case len(amounts) == 0, pr.qty == nil:
		pr.chooseAmong(roles.Price, nil, nil)
	case isClear && pr.quantityRank(pr.qty) > vague:
		pr.px, pr.pxIsAmount = amounts[0], true
	default:
		perUnit := withColumn("divide the one of "+listed(namesOf(amounts))+" that has no fees by the quantity", "--map",
			pr.field(roles.Price)+"=COLUMN:per="+pr.qty.name, roles.Price)
		pr.ask("no column is known to have the price of a fill", pr.naming("name it", roles.Price), perUnit)
	}
}

// confirm compares the chosen columns with an amount, without which a vague name is not enough.
func (pr *proposer) confirm(l crossCheck) {
	amount, deviation := l.witness(pr.px, pr.qty)
	if deviation < withFees {
		pr.amount = amount
		return
	}
	if plainMoney.names(amount) {
		pr.mismatch = amount
	}
	if pr.priceRank(pr.px) == vague && !pr.isStated(roles.Price) {
		pr.askColumn(roles.Price, fmt.Sprintf("no amount confirms that %q is the price of a fill", pr.px.name))
	}
	switch {
	case pr.isStated(roles.Quantity):
	case pr.quantityRank(pr.qty) == vague && !vagueQuantity.names(pr.qty):
		pr.askColumn(roles.Quantity, fmt.Sprintf("no amount confirms that %q is the quantity of a fill", pr.qty.name))
	case money.names(pr.qty) && !plainQuantity.names(pr.qty) && pr.mayBeMoney(pr.qty):
		pr.askColumn(roles.Quantity, fmt.Sprintf("%q may be the quantity or money", pr.qty.name))
	}
}

// mayBeMoney is false for the files of venues' APIs, in which "amount" is the quantity. They have Unix times, or
// the decimals of coins.
func (pr *proposer) mayBeMoney(c *column) bool {
	const unixSeconds, coinDecimals = 1e9, 8
	if slices.ContainsFunc(c.valuesIn(pr.rows), func(text string) bool {
		_, fraction, _ := strings.Cut(text, ".")
		return len(fraction) == coinDecimals && !strings.HasSuffix(fraction, "0000") && unitOf(text) == ""
	}) {
		return false
	}
	return !slices.ContainsFunc(pr.columnsNamed(anyTime), func(time *column) bool {
		v, err := strconv.ParseFloat(pr.rows[0].cell(time), 64)
		return err == nil && v > unixSeconds && unitOf(pr.rows[0].cell(c)) == ""
	})
}

func (pr *proposer) mapQuantity() {
	if pr.qty == nil {
		return
	}
	field := pr.field(roles.Quantity)
	pr.mapColumn(field, pr.qty, pr.scaleFor(field, pr.qty))
	if c := pr.coinFee(); c != nil {
		pr.measure(c)
		pr.kept[c] = true
	}
	hasOwnNames := field != roles.Quantity || pr.field(roles.Side) != roles.Side
	if hasOwnNames && pr.hasNegatives(pr.records, pr.qty) && pr.hasField(pr.field(roles.Side)) {
		pr.Settings.Values.SignedQty = true // without it, only qty beside side loses its sign
	}
}

func (pr *proposer) mapPrice() {
	field := pr.field(roles.Price)
	switch {
	case pr.lacksPrices: // --change replaces this price, whose zeros give a new field its decimals
		pr.Settings.Sets = append(pr.Settings.Sets, field+"=0."+strings.Repeat("0", usualScale))
	case pr.px == nil:
	case pr.pxIsAmount:
		pr.measure(pr.px)
		_, conversion, _ := strings.Cut(pr.stated[field], ":")
		if conversion == "" {
			conversion = "per=" + pr.qty.name
		}
		if !strings.Contains(conversion, ":") {
			conversion += ":" + strconv.Itoa(usualScale)
		}
		pr.mapAs(field, pr.px, conversion)
		pr.note("the price is the amount divided by the quantity, and so includes any fee that the amount does")
	case !pr.isStated(roles.Price) && pr.priceHasSignOfCash():
		pr.mapAs(field, pr.px, "abs:"+pr.scaleFor(field, pr.px))
		pr.note("the sign in %q is that of the payment, and is dropped", pr.px.name)
	default:
		pr.mapColumn(field, pr.px, pr.scaleFor(field, pr.px))
	}
}
