package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"example.com/ledger/internal/format/roles"
)

const feeField = "fee"

var newFeeField = fmt.Sprint(feeField, ":i64:", usualScale)

// A charge is a column of fees, and the sign with which it counts.
type charge struct {
	*column
	sign float64
}

// sumOf returns the charges as --map spells them, such as Commission:neg:minus=Tax.
func sumOf(charges []charge) string {
	var spec strings.Builder
	spec.WriteString(charges[0].name)
	if charges[0].sign < 0 {
		spec.WriteString(":neg")
	}
	for _, c := range charges[1:] {
		spec.WriteString(map[float64]string{1: ":plus=", -1: ":minus="}[c.sign] + c.name)
	}
	return spec.String()
}

// feeColumns returns the columns that have a fee or a tax in some of the rows.
func (mp *mapping) feeColumns(rows []*row) []*column {
	return where(mp.table.columns, func(c *column) bool {
		isCharged := func(r *row) bool { return mp.approximate(r, c) != 0 }
		return namesCharge(c) && c != mp.px && c != mp.qty && slices.ContainsFunc(rows, isCharged)
	})
}

// dueCharges returns the columns of charges that the user has not left out. A copy under the same name counts once.
func (mp *mapping) dueCharges() (due []*column) {
	for _, c := range mp.feeColumns(mp.records) {
		isCopy := func(other *column) bool { return other.key == c.key && mp.areEqual(mp.records, other, c) }
		isLeftOut := slices.Contains(mp.known.Accept, aboutFee+"="+c.name)
		isStoredElsewhere := c == mp.coinFee() || (mp.isMapped(c) && !fee.names(c))
		if !isLeftOut && !isStoredElsewhere && !slices.ContainsFunc(due, isCopy) {
			due = append(due, c)
		}
	}
	return due
}

// reasonForNoFee returns why some columns of charges are not added up without a flag, or "".
func (mp *mapping) reasonForNoFee(fees []*column) string {
	for _, c := range fees {
		others := where(fees, func(other *column) bool { return other != c })
		isCopy := func(other *column) bool { return mp.areEqual(mp.records, other, c) }
		isOnlyFee := len(others) == 0 && fee.names(c) && !perUnitName.names(c)
		switch flaw := mp.flawOfFee(c); {
		case flaw != "":
			return fmt.Sprintf("%q %s", c.name, flaw)
		case !plainCharge.names(c) && !isOnlyFee:
			return fmt.Sprintf("%q may be a total, or no charge", c.name)
		case len(others) > 0 && (mp.haveSameSum(others, []*column{c}) || slices.ContainsFunc(others, isCopy)):
			return fmt.Sprintf("%q may repeat other charges", c.name)
		}
	}
	return ""
}

// haveSameSum ignores signs, and the rounding of each charge to cents.
func (mp *mapping) haveSameSum(some, others []*column) bool {
	const cent = 0.011
	sum := func(r *row, columns []*column) (total float64) {
		for _, c := range columns {
			total += math.Abs(mp.approximate(r, c))
		}
		return total
	}
	return mp.allRecords(func(r *row) bool { return math.Abs(sum(r, some)-sum(r, others)) < cent })
}

// asCharges gives each column the sign with which most of its values are costs.
func (mp *mapping) asCharges(columns []*column) (charges []charge) {
	for _, c := range columns {
		sign := 1.0
		if most(mp.filledIn(c), func(r *row) bool { return mp.isNegative(r, c) }) {
			sign = -1
		}
		charges = append(charges, charge{c, sign})
	}
	return charges
}

func (mp *mapping) flawOfFee(c *column) string {
	charged := mp.filledIn(c)
	unitIn, currencies := mp.unitsOfFee(c), mp.columnsNamed(currency)
	hasRate := slices.ContainsFunc(mp.columnsNamed(exchangeRate), func(rate *column) bool {
		return mp.anyRecord(func(r *row) bool { return !slices.Contains([]float64{0, 1}, mp.approximate(r, rate)) })
	})
	isForeign := func(r *row) bool {
		unit := unitIn(r)
		isSign := utf8.RuneCountInString(unit) <= 1
		symbol := r.cell(mp.sym)
		isQuote := (strings.HasSuffix(symbol, unit) && symbol != unit) || strings.Contains(symbol, "-"+unit+"-")
		isListed := slices.ContainsFunc(currencies, func(c *column) bool { return r.cell(c) == unit })
		return !isSign && !isQuote && !isListed && unit != cmp.Or(unitOf(r.cell(mp.px)), unitInName(mp.px))
	}
	isOdd := func(text string) bool {
		plain, _, ok := mp.plain(text)
		_, fraction, _ := strings.Cut(withoutNoise(plain), ".")
		return !ok || len(fraction) > usualScale+2*spareDigits
	}
	switch {
	case slices.ContainsFunc(c.valuesIn(mp.records), isOdd):
		return "has values that are no numbers, or have too many decimals"
	case mp.isAroundRecords(c):
		return "would count once for each element of the list"
	case hasRate, c == mp.coinFee(), slices.ContainsFunc(charged, isForeign):
		return "may be in another currency than the price"
	case most(charged, func(r *row) bool { return mp.isNegative(r, c) }):
		return "is negative, which Ledger takes for a rebate"
	}
	return ""
}

// coinFee returns the column of fees that a flag takes from the quantity, or nil.
func (mp *mapping) coinFee() *column {
	return firstOf(mp.columnsAfter(mp.stated[mp.field(roles.Quantity)], "fee", "rebate"))
}

// unitsOfFee returns the function that gives the unit of a row's fee, or "".
func (mp *mapping) unitsOfFee(c *column) func(*row) string {
	if unit := mp.unitColumnOf(c); unit != nil {
		return unit.in
	}
	inName := unitInName(c)
	return func(r *row) string { return cmp.Or(unitOf(r.cell(c)), inName) }
}

// unitColumnOf returns the column with the units of some fees, or nil. That may be a neighbouring column of any name,
// as with TINY for a purchase of TINY-USD and USD for a sale.
func (mp *mapping) unitColumnOf(c *column) *column {
	columns := mp.columnsNamed(feeCurrency)
	if len(columns) == 0 && !slices.Contains(mp.known.Accept, aboutFeeUnits+"="+c.name) {
		neighbours := mp.table.columns[max(0, c.index-1):min(len(mp.table.columns), c.index+2)]
		columns = where(neighbours, func(unit *column) bool { return mp.showsOtherUnits(unit, c, mp.filledIn(c)) })
	}
	return firstOf(columns)
}

// showsOtherUnits reports whether a column gives some fees another unit than that of the price. Makers and venues vary
// beside a fee too, so one value must be a currency, or the traded coin with a fee that is a usual share of the
// quantity. A single value counts only if it is that coin, and follows the fee.
func (mp *mapping) showsOtherUnits(unit, fees *column, charged []*row) bool {
	texts := unit.valuesIn(charged)
	isNamed := currency.names(unit) || feeCurrency.names(unit) || symbolRank(unit) > 2
	if mp.kept[unit] || isNamed || slices.ContainsFunc(texts, isFigure) {
		return false
	}
	var hasCurrency, hasForeign, hasCoin bool
	for _, r := range charged {
		symbol, text := fold(r.cell(mp.sym)), fold(r.cell(unit))
		isForeign := !strings.HasSuffix(symbol, text)
		hasCurrency = hasCurrency || currencyCode.matches(text) || (len(text) > 1 && !isForeign)
		hasForeign = hasForeign || isForeign
		hasCoin = hasCoin || mp.paysInCoin(r, fees, text)
	}
	if len(texts) == 1 {
		return hasCoin && unit.index > fees.index
	}
	return hasCoin || (hasCurrency && hasForeign)
}

// paysInCoin reports whether a fee has the unit of what is traded, and is a usual share of the quantity.
func (mp *mapping) paysInCoin(r *row, fees *column, unit string) bool {
	const shareMin, shareMax = 1e-5, 0.05
	symbol, coin := fold(cmp.Or(r.cell(mp.sym), mp.given.Symbol)), fold(unit)
	// The BTC of tBTCUSD is traded, but not the USD of USDC-USD, nor the USDT of DOGE-USDT-SWAP.
	isInside := strings.Contains(symbol, coin) && !currencyCode.matches(coin)
	isBase := (strings.HasPrefix(symbol, coin) || isInside) && !strings.HasSuffix(symbol, coin)
	isTraded := isBase || coin == symbol || coin == fold(unitOf(r.cell(mp.qty)))
	share := math.Abs(mp.approximate(r, fees) / mp.approximate(r, mp.qty))
	return len(coin) > 1 && isTraded && share > shareMin && share < shareMax
}
