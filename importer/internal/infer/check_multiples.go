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
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
)

// These rules explain an amount that differs from price times quantity: Quantity 2, Price 1.20, Amount 240.06.

// findMultiples sets the multiples, with which positions knows that it needs the multiplier of a contract. One row is
// enough under the name of an amount, since a statement mixes shares and options.
func (ck *checker) findMultiples(unused []*column) {
	ck.multiples = map[string]float64{}
	fees, rates := ck.feeColumns(ck.records), ck.columnsNamed(exchangeRate)
	factorOf := func(r *row, c *column) float64 { return ck.multiple(r, c, fees, rates) }
	for _, c := range where(unused, func(c *column) bool { return !ck.pxIsAmount && !idName.names(c) }) {
		isAmount := c == ck.amount || c == ck.mismatch
		rows := where(ck.records, func(r *row) bool {
			factor := factorOf(r, c)
			isPercent := factor == 0.01 && isAmount && !ck.hasOtherCurrency(r, c)
			return (factor > 1 || isPercent) && factorOf(r, ck.amount) != 1
		})
		isSteady := len(rows) > 1 && most(ck.records, func(r *row) bool { return factorOf(r, c) == factorOf(rows[0], c) })
		// A balance is a multiple of some trade by chance, but not of most.
		isOfTrades := plainMoney.names(c) && most(ck.filledIn(c), func(r *row) bool { return factorOf(r, c) != 0 })
		if len(rows) == 0 || (!isOfTrades && !isSteady) {
			continue
		}
		for _, r := range rows {
			ck.multiples[textio.Comparable(cmp.Or(r.cell(ck.sym), ck.given.Symbol))] = factorOf(r, c)
		}
		ck.checkContracts(unused)
		isMixed := func(r *row) bool { return ck.multiples[r.cell(ck.sym)] > 1 && factorOf(r, c) == 1 }
		if i := slices.IndexFunc(ck.records, isMixed); i >= 0 {
			ck.askAboutMixedMultiples(ck.records[i].cell(ck.sym), c)
		}
		ck.compareMultiples(c, factorOf)
		return
	}
	ck.compareMultiples(cmp.Or(ck.amount, ck.mismatch), factorOf)
}

// plainTerm is the term under which a stream remembers that a symbol's amounts were price times quantity.
const plainTerm = "(multiple)"

// compareMultiples finds a symbol that is a contract in these files and a share in earlier ones, or the reverse.
func (ck *checker) compareMultiples(amount *column, factorOf func(*row, *column) float64) {
	if ck.sym == nil || amount == nil {
		return
	}
	known, wasContract := ck.knownTerms(), map[string]bool{}
	for _, entry := range ck.dest.Memory {
		if symbol, multiple, ok := importing.ParseMultiple(entry); ok && !strings.HasPrefix(multiple, "0") {
			wasContract[symbol] = true
		}
	}
	seen := map[string]bool{}
	for _, r := range ck.records {
		symbol := textio.Comparable(r.cell(ck.sym))
		isPlain := !seen[symbol] && ck.multiples[symbol] == 0 && (factorOf(r, amount) == 1 || factorOf(r, ck.amount) == 1)
		if seen[symbol] || (!isPlain && ck.multiples[symbol] <= 1) {
			continue
		}
		seen[symbol] = true
		key := termKey(symbol, plainTerm)
		wasPlain := known[key] != ""
		if (isPlain && wasContract[symbol]) || (!isPlain && wasPlain) {
			ck.askAboutMixedMultiples(symbol, amount)
		}
		if isPlain && !wasPlain {
			ck.newTerms = append(ck.newTerms, key+digest("1")[:8])
		}
	}
}

// A symbol such as ESZ6 or "ACME 260320 P10" has its terms, unlike the root NVDA or 6E.
var symbolWithTerms = lazyregexp.New(`\pL.*\d\d|\pL\d$|[ -]\d`)

// checkContracts looks for the terms of contracts that have only a root as their symbol. A text with terms has a
// number, and begins with that root or has a word such as Call or a month.
func (ck *checker) checkContracts(unused []*column) {
	contracts := where(ck.trades(), func(r *row) bool {
		return ck.multiples[textio.Comparable(r.cell(ck.sym))] > 1 && !symbolWithTerms.MatchString(r.cell(ck.sym))
	})
	if ck.sym == nil || ck.hasSplitSymbol {
		return
	}
	hasTerms := func(root, text string) bool {
		isTerm := optionRight.hasWord(text) || slices.ContainsFunc(strings.Fields(text), contractCode.MatchString) ||
			contractCode.MatchString(text)
		return strings.ContainsAny(text, "0123456789") && (isTerm || strings.HasPrefix(text, root))
	}
	ck.checkTerms(where(unused, func(c *column) bool {
		isOfTrade := c.sorts || anyTime.names(c) || idName.names(c) || orderName.names(c) || tradeName.names(c)
		return !isOfTrade && most(contracts, func(r *row) bool {
			return unitOf(r.cell(c)) != "" && hasTerms(r.cell(ck.sym), r.cell(c))
		})
	}), contracts)
}

func (ck *checker) askAboutMixedMultiples(symbol string, amount *column) {
	if ck.sym == nil || ck.hasSplitSymbol || ck.isAccepted(aboutInstruments, amount.name) {
		return
	}
	ck.hasSplitSymbol = true
	ck.doubt(aboutInstruments, amount.name, fmt.Sprintf("%.40q may stand for several instruments, because only some of "+
		"its amounts in %q show a multiplier", symbol, amount.name), asOnePosition, ck.joining(byFurtherColumn, nil))
}

// multiple returns how many times an amount has price times quantity, or 0. It allows for the fees and for a rate of
// exchange. Only a power of ten is plain enough to show through unknown fees.
func (ck *checker) multiple(r *row, amount *column, fees, rates []*column) float64 {
	const cent = 0.011
	value, worth := math.Abs(ck.approximate(r, amount)), ck.worth(r)
	if value == 0 || worth == 0 {
		return 0
	}
	charged := 0.0
	for _, c := range fees {
		charged += math.Abs(ck.approximate(r, c))
	}
	values := []float64{value}
	if charged > 0 && !slices.Contains(fees, amount) {
		values = append(values, value+charged, math.Abs(value-charged))
	}
	for _, c := range rates {
		if rate := ck.approximate(r, c); rate > 0 {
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
func (ck *checker) hasOtherCurrency(r *row, amount *column) bool {
	var units []string
	for _, c := range ck.table.columns {
		isCurrency := currency.names(c) || anyCurrency.names(c)
		if isCurrency && !feeCurrency.names(c) && r.cell(c) != "" && !ck.isNumber(r.cell(c)) {
			units = append(units, r.cell(c))
		}
	}
	for _, c := range []*column{ck.px, amount} {
		if unit := cmp.Or(unitOf(r.cell(c)), unitInName(c)); len(unit) == len("USD") {
			units = append(units, unit)
		}
	}
	return slices.ContainsFunc(units, func(unit string) bool {
		return unit != units[0] || fixrecord.MajorCurrency(unit) != ""
	})
}

// multipleEntries returns the entries about multiples that the stream lacks.
func (ck *checker) multipleEntries() (entries []string) {
	for _, symbol := range slices.Sorted(maps.Keys(ck.multiples)) {
		if entry := importing.MultipleEntry(symbol, ck.multiples[symbol]); !slices.Contains(ck.dest.Memory, entry) {
			entries = append(entries, entry)
		}
	}
	return entries
}
