package infer

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
)

// These rules explain an amount that differs from price times quantity: Quantity 2, Price 1.20, Amount 240.06.

// findMultiples sets in.multiples, with which positions knows that it needs the multiplier of a contract. One row is
// enough under the name of an amount, since a statement mixes shares and options.
func (in *inference) findMultiples(unused []*column) {
	in.multiples = map[string]float64{}
	fees, rates := in.feeColumns(in.records), in.columnsNamed(exchangeRate)
	factorOf := func(r *row, c *column) float64 { return in.multiple(r, c, fees, rates) }
	for _, c := range where(unused, func(c *column) bool { return !in.pxIsAmount && !idName.names(c) }) {
		isAmount := c == in.amount || c == in.mismatch
		rows := where(in.records, func(r *row) bool {
			factor := factorOf(r, c)
			isPercent := factor == 0.01 && isAmount && !in.hasOtherCurrency(r, c)
			return (factor > 1 || isPercent) && factorOf(r, in.amount) != 1
		})
		isSteady := len(rows) > 1 && most(in.records, func(r *row) bool { return factorOf(r, c) == factorOf(rows[0], c) })
		if len(rows) == 0 || (!plainMoney.names(c) && !isSteady) {
			continue
		}
		for _, r := range rows {
			in.multiples[textio.Comparable(cmp.Or(r.cell(in.sym), in.given.Symbol))] = factorOf(r, c)
		}
		isMixed := func(r *row) bool { return in.multiples[r.cell(in.sym)] > 1 && factorOf(r, c) == 1 }
		i := slices.IndexFunc(in.records, isMixed)
		if i >= 0 && in.sym != nil && !in.hasSplitSymbol {
			in.askAboutMixedMultiples(in.records[i].cell(in.sym), c)
		}
		return
	}
}

func (in *inference) askAboutMixedMultiples(symbol string, amount *column) {
	q := in.doubt(aboutInstruments, amount.name, fmt.Sprintf("%.40q may stand for several instruments, because only "+
		"some of its amounts in %q are a multiple of price times quantity: add their terms to the symbol", symbol,
		amount.name))
	if q != nil {
		q.Template = []string{"--map", in.symbolWith("COLUMN")}
		q.Answers = slices.Insert(q.Answers, 0, importing.Answer{Label: "further columns tell them apart"})
		q.Choose(roles.Symbol)
	}
}

// multiple returns how many times an amount has price times quantity, or 0. It allows for the fees and for a rate of
// exchange. Only a power of ten is plain enough to show through unknown fees.
func (in *inference) multiple(r *row, amount *column, fees, rates []*column) float64 {
	const cent = 0.011
	value, worth := math.Abs(in.approximate(r, amount)), in.worth(r)
	if value == 0 || worth == 0 {
		return 0
	}
	charged := 0.0
	for _, c := range fees {
		charged += math.Abs(in.approximate(r, c))
	}
	values := []float64{value}
	if charged > 0 && !slices.Contains(fees, amount) {
		values = append(values, value+charged, math.Abs(value-charged))
	}
	for _, c := range rates {
		if rate := in.approximate(r, c); rate > 0 {
			for _, v := range values {
				values = append(values, v*rate, v/rate)
			}
		}
	}
	if slices.ContainsFunc(values, func(v float64) bool { return math.Abs(v/worth-1) < withFees }) {
		return 1
	}
	for _, v := range values {
		if power := math.Pow(10, math.Round(math.Log10(v/worth))); math.Abs(v/worth/power-1) < withFees {
			return power
		}
		if whole := math.Round(v / worth); worth > 1 && math.Abs(v-whole*worth) < cent {
			return whole
		}
	}
	return 0
}

// hasOtherCurrency reports whether a row shows that its amount is in another currency than its price.
func (in *inference) hasOtherCurrency(r *row, amount *column) bool {
	var units []string
	for _, c := range in.table.columns {
		isCurrency := currency.names(c) || strings.Contains(c.key, "currency")
		if isCurrency && !feeCurrency.names(c) && r.cell(c) != "" && !in.isNumber(r.cell(c)) {
			units = append(units, r.cell(c))
		}
	}
	for _, c := range []*column{in.px, amount} {
		if unit := cmp.Or(unitOf(r.cell(c)), unitInName(c)); len(unit) == len("USD") {
			units = append(units, unit)
		}
	}
	return slices.ContainsFunc(units, func(unit string) bool {
		return unit != units[0] || fixrecord.MajorCurrency(unit) != ""
	})
}

// doubtMismatch asks about an amount that no fee, multiplier, currency or further factor explains.
func (in *inference) doubtMismatch() {
	amount := in.mismatch
	if amount == nil {
		return
	}
	fees, factors := in.feeColumns(in.records), in.numericColumns(in.records)
	factors = where(factors, func(c *column) bool { return c != in.px && c != in.qty && c != amount })
	rows := where(spaced(in.records, 300), func(r *row) bool { return in.worth(r) > 0 && in.approximate(r, amount) != 0 })
	isExplained := func(r *row) bool {
		_, isContract := in.multiples[cmp.Or(r.cell(in.sym), in.given.Symbol)]
		value := math.Abs(in.approximate(r, amount))
		repeats := func(c *column) bool { return math.Abs(value/math.Abs(in.approximate(r, c))-1) < withFees }
		isCharge := value < in.worth(r)/10 && !repeats(in.px) && !repeats(in.qty) // such as a column Cost
		return isContract || isCharge || in.multiple(r, amount, fees, factors) == 1 || in.hasOtherCurrency(r, amount)
	}
	if len(rows) > 0 && !most(rows, isExplained) && in.provenCharges() == nil {
		in.doubtUnless(in.isGiven(roles.Price) && in.isGiven(roles.Quantity), aboutProduct, amount.name,
			fmt.Sprintf("%q times %q differs from %q, and no fee, currency or multiplier explains that: name the price "+
				"and the quantity with --map", in.px.name, in.qty.name, amount.name))
	}
}

// multipleEntries returns the entries about multiples that the stream lacks.
func (in *inference) multipleEntries() (entries []string) {
	for _, symbol := range slices.Sorted(maps.Keys(in.multiples)) {
		if entry := importing.MultipleEntry(symbol, in.multiples[symbol]); !slices.Contains(in.dest.Memory, entry) {
			entries = append(entries, entry)
		}
	}
	return entries
}

// doubtForgottenMultiples is for a stream that cannot remember them.
func (in *inference) doubtForgottenMultiples() {
	for _, symbol := range slices.Sorted(maps.Keys(in.multiples)) {
		in.doubtWithout(importing.MemoryField+":u32", aboutMultiplier, "unknown", fmt.Sprintf("the amounts of %.40q are "+
			"%v times price times quantity, which the stream cannot remember for positions", symbol, in.multiples[symbol]))
		return
	}
}
