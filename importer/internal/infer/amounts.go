package infer

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// How far price times quantity may be from an amount.
const (
	withFees = 0.03
	exactly  = 0.0001
)

// A crossCheck has the numbers of some likely trades, by column, to check a choice against.
type crossCheck struct {
	columns []*column
	numbers map[*column][]float64
}

// likelyTrades stands in for in.records, which depends on the price and the quantity.
func (in *inference) likelyTrades() []*row {
	rows := where(in.rows, func(r *row) bool { return !r.misfit })
	if sided := where(rows, func(r *row) bool { return in.sideOf(r).isSide() }); len(sided) > 0 {
		return sided
	}
	return rows
}

func (in *inference) newCrossCheck() crossCheck {
	const rowsMax, columnsMax = 300, 32
	rows := in.likelyTrades()
	columns := where(in.table.columns, func(c *column) bool {
		isAmount := anyPrice.names(c) || anyQuantity.names(c) || money.names(c) || c == in.px || c == in.qty
		return isAmount && slices.ContainsFunc(rows, func(r *row) bool { return in.approximate(r, c) != 0 })
	})
	columns = columns[:min(len(columns), columnsMax)]
	return crossCheck{columns, in.numbersIn(spaced(rows, rowsMax), columns)}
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
		isTotal := c.key == "price" && px != nil && strings.Contains(px.key, "per") // beside a price per unit
		isAmount := money.names(c) || vagueQuantity.names(c) || isTotal
		if d := l.deviation(px, qty, c); d < least && isAmount {
			best, least = c, d
		}
	}
	return best, least
}

// The ranks of a name for a price or a quantity.
const (
	vague = 1 + iota // it counts only if an amount confirms it
	usual
	filled
	ofThisFill
)

// listsOrders reports whether a row stands for an order, which has a limit and may be filled in part.
func (in *inference) listsOrders() bool {
	quantities := where(in.columnsNamed(plainQuantity, vagueQuantity), func(c *column) bool { return !anyTime.names(c) })
	fills := len(where(quantities, isFilled.names))
	hasBoth := fills > 0 && len(where(quantities, plainQuantity.names)) > fills
	return hasBoth || len(in.columnsNamed(orderQuantity, orderStatus)) > 0
}

func (in *inference) priceRank(c *column) int {
	switch {
	case lastFill.names(c) && anyPrice.names(c) && len(in.columnsNamed(lastFill)) > 1:
		return ofThisFill
	case !anyPrice.names(c), otherPrice.names(c):
		return 0
	case !plainPrice.names(c):
		return vague
	case wasExecuted.names(c), isAverage.names(c) && in.listsOrders(): // in a list of trades, it may be the position's
		return filled
	}
	return usual
}

func (in *inference) quantityRank(c *column) int {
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

func (in *inference) hasFillPrice() bool { return in.px != nil && in.priceRank(in.px) >= filled }

func (in *inference) choosePriceAndQuantity() {
	in.px, in.qty = in.statedColumn(roles.Price), in.statedColumn(roles.Quantity)
	in.pxIsAmount = strings.Contains(in.stated[in.field(roles.Price)], ":per=")
	l := in.newCrossCheck()
	prices := []*column{in.px}
	if !in.isStated(roles.Price) {
		prices = highest(l.columns, in.priceRank)
	}
	if in.chooseByProduct(prices) {
		return
	}
	if !in.isStated(roles.Quantity) {
		in.chooseQuantity(l, prices)
	}
	switch {
	case in.isStated(roles.Price):
	case in.hasOnlyChanges() && (len(prices) == 0 || in.priceRank(prices[0]) == vague):
		in.lacksPrices = true
	case len(prices) == 0:
		in.chooseAmount(l)
	default:
		in.px = in.chooseAmong(roles.Price, prices, func(c *column) float64 {
			_, deviation := l.witness(c, in.qty)
			return deviation
		})
	}
	if in.px != nil && in.qty != nil && !in.pxIsAmount {
		in.confirm(l)
	}
}

func (in *inference) chooseQuantity(l crossCheck, prices []*column) {
	candidates := where(l.columns, func(c *column) bool { return in.quantityRank(c) > 0 })
	explains := func(qty, amount *column) bool {
		return slices.ContainsFunc(prices, func(px *column) bool { return l.deviation(px, qty, amount) < withFees })
	}
	// "Amount" and "volume" are often money. At a price near 1, each column explains the other.
	quantities := where(candidates, func(c *column) bool {
		return !slices.ContainsFunc(candidates, func(qty *column) bool { return explains(qty, c) && !explains(c, qty) })
	})
	// If nothing was filled, the ordered quantity must not take the place of the empty column.
	for _, c := range in.columnsNamed(plainQuantity) {
		if l.numbers[c] == nil && isFilled.names(c) && !slices.ContainsFunc(c.valuesIn(in.rows), hasLetterOrTime) {
			quantities = append(quantities, c)
		}
	}
	in.qty = in.chooseAmong(roles.Quantity, highest(quantities, in.quantityRank), func(c *column) float64 {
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
func (in *inference) chooseAmong(role string, candidates []*column, deviation func(*column) float64) *column {
	if len(candidates) == 0 {
		in.askColumn(role, fmt.Sprintf("no column is known to have the %s of a fill: name one of %s, or give --preset "+
			"for a table without trades", roles.Word(role), listed(namesOf(in.table.columns))))
		return nil
	}
	if len(candidates) == 1 {
		return candidates[0]
	}
	for _, tolerance := range []float64{exactly, withFees} {
		if confirmed := where(candidates, func(c *column) bool { return deviation(c) < tolerance }); len(confirmed) == 1 {
			return confirmed[0]
		}
	}
	in.askColumn(role, fmt.Sprintf("the %s may be in any of %s", roles.Word(role), listed(namesOf(candidates))))
	return nil
}

// chooseAmount looks for the amount that gives the price, in a table without one.
func (in *inference) chooseAmount(l crossCheck) {
	amounts := where(l.columns, func(c *column) bool { return plainMoney.names(c) && c != in.qty })
	gross := where(amounts, grossMoney.names)
	if len(gross) > 0 {
		amounts = gross
	}
	mayIncludeFees := len(gross) == 0 && len(in.feeColumns(in.rows)) > 0
	isClear := len(amounts) == 1 && !mayIncludeFees && !slices.ContainsFunc(l.columns, anyPrice.names)
	switch {
	case len(amounts) == 0, in.qty == nil:
		in.chooseAmong(roles.Price, nil, nil)
	case isClear && in.quantityRank(in.qty) > vague:
		in.px, in.pxIsAmount = amounts[0], true
	default:
		in.ask(fmt.Sprintf("no column is known to have the price of a fill: name it, or the one of %s that is price "+
			"times quantity, without fees", listed(namesOf(amounts))),
			"--map", in.field(roles.Price)+"=COLUMN:per="+in.qty.name).Choose(roles.Price)
	}
}

// confirm compares the chosen columns with an amount, without which a vague name is not enough.
func (in *inference) confirm(l crossCheck) {
	amount, deviation := l.witness(in.px, in.qty)
	if deviation < withFees {
		in.amount = amount
		return
	}
	if plainMoney.names(amount) {
		in.mismatch = amount
	}
	if in.priceRank(in.px) == vague && !in.isStated(roles.Price) {
		in.askColumn(roles.Price, fmt.Sprintf("no amount confirms that %q is the price of a fill", in.px.name))
	}
	switch {
	case in.isStated(roles.Quantity):
	case in.quantityRank(in.qty) == vague && !vagueQuantity.names(in.qty):
		in.askColumn(roles.Quantity, fmt.Sprintf("no amount confirms that %q is the quantity of a fill", in.qty.name))
	case money.names(in.qty) && !plainQuantity.names(in.qty) && in.mayBeMoney(in.qty):
		in.askColumn(roles.Quantity, fmt.Sprintf("%q may be the quantity or money", in.qty.name))
	}
}

// mayBeMoney is false for the files of venues' APIs, in which "amount" is the quantity. They have Unix times, or
// the decimals of coins.
func (in *inference) mayBeMoney(c *column) bool {
	const unixSeconds, coinDecimals = 1e9, 8
	if slices.ContainsFunc(c.valuesIn(in.rows), func(text string) bool {
		_, fraction, _ := strings.Cut(text, ".")
		return len(fraction) == coinDecimals && !strings.HasSuffix(fraction, "0000") && unitOf(text) == ""
	}) {
		return false
	}
	return !slices.ContainsFunc(in.columnsNamed(anyTime), func(time *column) bool {
		v, err := strconv.ParseFloat(in.rows[0].cell(time), 64)
		return err == nil && v > unixSeconds && unitOf(in.rows[0].cell(c)) == ""
	})
}

func (in *inference) mapPriceAndQuantity() {
	if in.qty != nil {
		field := in.field(roles.Quantity)
		in.mapColumn(field, in.qty, in.scaleFor(field, in.qty))
		in.checkQuantities()
	}
	field := in.field(roles.Price)
	if in.lacksPrices { // --change replaces this price, whose zeros give a new field its decimals
		in.Settings.Sets = append(in.Settings.Sets, field+"=0."+strings.Repeat("0", usualScale))
	}
	if in.px == nil {
		return
	}
	if !in.pxIsAmount {
		scale := in.scaleFor(field, in.px)
		if !in.isStated(roles.Price) && in.priceHasSignOfCash() {
			in.stated[field] = in.px.name + ":abs:" + scale
			in.note("the sign in %q is that of the payment, and is dropped", in.px.name)
		}
		in.mapColumn(field, in.px, scale)
		in.checkPrices()
		return
	}
	in.measure(in.px)
	if !in.isStated(roles.Price) {
		in.stated[field] = in.px.name + ":per=" + in.qty.name
	}
	if strings.Count(in.stated[field], ":") == 1 {
		in.stated[field] += ":" + strconv.Itoa(usualScale)
	}
	in.mapColumn(field, in.px, "")
	in.note("the price is the amount divided by the quantity, and so includes any fee that the amount does")
}
