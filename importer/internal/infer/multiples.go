package infer

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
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
		in.checkContracts(unused)
		isMixed := func(r *row) bool { return in.multiples[r.cell(in.sym)] > 1 && factorOf(r, c) == 1 }
		if i := slices.IndexFunc(in.records, isMixed); i >= 0 {
			in.askAboutMixedMultiples(in.records[i].cell(in.sym), c)
		}
		in.compareMultiples(c, factorOf)
		return
	}
	in.compareMultiples(cmp.Or(in.amount, in.mismatch), factorOf)
}

// plainTerm is the term under which a stream remembers that a symbol's amounts were price times quantity.
const plainTerm = "(multiple)"

// compareMultiples finds a symbol that is a contract in these files and a share in earlier ones, or the reverse.
func (in *inference) compareMultiples(amount *column, factorOf func(*row, *column) float64) {
	if in.sym == nil || amount == nil {
		return
	}
	known, wasContract := in.knownTerms(), map[string]bool{}
	for _, entry := range in.dest.Memory {
		if symbol, multiple, ok := importing.ParseMultiple(entry); ok && !strings.HasPrefix(multiple, "0") {
			wasContract[symbol] = true
		}
	}
	seen := map[string]bool{}
	for _, r := range in.records {
		symbol := textio.Comparable(r.cell(in.sym))
		isPlain := !seen[symbol] && in.multiples[symbol] == 0 && (factorOf(r, amount) == 1 || factorOf(r, in.amount) == 1)
		if seen[symbol] || (!isPlain && in.multiples[symbol] <= 1) {
			continue
		}
		seen[symbol] = true
		key := termKey(symbol, plainTerm)
		wasPlain := known[key] != ""
		if (isPlain && wasContract[symbol]) || (!isPlain && wasPlain) {
			in.askAboutMixedMultiples(symbol, amount)
		}
		if isPlain && !wasPlain {
			in.newTerms = append(in.newTerms, key+digest("1")[:8])
		}
	}
}

// A symbol such as ESZ6 or "ACME 260320 P10" has its terms, unlike the root NVDA or 6E.
var symbolWithTerms = lazyregexp.New(`\pL.*\d\d|\pL\d$|[ -]\d`)

// checkContracts takes each unused text for a term of the contracts that have only a root as their symbol.
func (in *inference) checkContracts(unused []*column) {
	contracts := where(in.trades(), func(r *row) bool {
		return in.multiples[textio.Comparable(r.cell(in.sym))] > 1 && !symbolWithTerms.MatchString(r.cell(in.sym))
	})
	if in.sym == nil || in.hasSplitSymbol {
		return
	}
	isText := func(text string) bool { return unitOf(text) != "" && !in.isNumber(text) }
	in.checkTerms(where(unused, func(c *column) bool {
		isOfTrade := c.sorts || anyTime.names(c) || venueName.names(c) || orderTerm.names(c) || accountName.names(c)
		isID := idName.names(c) || orderName.names(c) || tradeName.names(c)
		return !isOfTrade && !isID && slices.ContainsFunc(c.valuesIn(contracts), isText)
	}), contracts)
}

func (in *inference) askAboutMixedMultiples(symbol string, amount *column) {
	if in.sym == nil || in.hasSplitSymbol || in.isAccepted(aboutInstruments, amount.name) {
		return
	}
	text := fmt.Sprintf("%.40q may stand for several instruments, because only some of its amounts in %q are a multiple "+
		"of price times quantity: add their terms to the symbol", symbol, amount.name)
	in.hasSplitSymbol, in.needsNewStream = true, in.dest.HasRecords
	if in.needsNewStream {
		text += ", and import all files into a new stream"
	}
	q := in.doubt(aboutInstruments, amount.name, text)
	q.Template = []string{"--map", in.symbolWith("COLUMN")}
	if !in.needsNewStream {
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
