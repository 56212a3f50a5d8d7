package infer

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/lazyregexp"
)

// These rules judge the columns that an import would drop, by their values. rows.go does so for words of events.

func (in *inference) judgeUnusedColumns() {
	if len(in.records) == 0 {
		return
	}
	unused := where(in.table.columns, func(c *column) bool { return !c.kept && c.title != "" })
	if in.px == nil || in.qty == nil {
		in.checkSymbols(nil)
		return
	}
	otherLeg := in.doubtRoundTrips(unused)
	in.checkSymbols(where(unused, func(c *column) bool { return !slices.Contains(otherLeg, c) }))
	in.doubtOpenLegs()
	in.doubtAmounts()
	in.doubtProducts()
	in.findMultiples(unused)
	in.doubtMismatch()
	in.doubtFailures(unused)
	in.checkIDs()
	in.checkOrder()
}

// doubtFailures finds a stored row with a word such as Rejected in a column that has not sorted the rows. The filled
// part of a larger order is a trade, whatever became of the rest.
func (in *inference) doubtFailures(unused []*column) {
	quantities := in.columnsNamed(anyQuantity)
	isPartOfOrder := func(r *row) bool {
		return in.showsFills() && slices.ContainsFunc(quantities, func(c *column) bool {
			isOther := c != in.qty && c != in.amount && (remainder.names(c) || in.quantityRank(c) > 0 || orderQuantity.names(c))
			return isOther && in.approximate(r, c) != 0 && r.cell(c) != r.cell(in.qty)
		})
	}
	for _, c := range unused {
		if symbolRank(c) > 0 || accountName.names(c) || orderTerm.names(c) || in.isSelectedBy(c) {
			continue
		}
		words := where(c.valuesIn(in.trades()), namesFailure)
		if len(words) == 0 {
			continue
		}
		rows := where(in.trades(), func(r *row) bool { return slices.Contains(words, r.cell(c)) && !isPartOfOrder(r) })
		if len(rows) > 0 {
			skip := c.name + "=" + strings.Join(c.valuesIn(rows), ",")
			in.doubt(aboutRows, skip, fmt.Sprintf("rows with %s in %q would be stored as trades, the first on line %d: "+
				"if they are none, give %s", listed(c.valuesIn(rows)), c.name, rows[0].line,
				source.ShellWords("--skip", skip)), "--skip", skip)
		}
	}
}

// namesFailure is hasFailed for a doubt, which can afford more: "User cancelled", and VOID.
func namesFailure(text string) bool {
	if !isWord(text) {
		return false
	}
	words := wordsOf(text)
	isCode := len(text) > 2 && doubtfulWord.matches(fold(text)) && !strings.HasPrefix(fold(text), "reinvest")
	return isCode || hasFailed(text) || (len(words) == 2 && failedEvent.matches(words[1]))
}

var (
	timeOfDay = lazyregexp.New(`(?i)^([01]?\d|2[0-3])(:[0-5]\d|h[0-5]\d|\.[0-5]\d\.[0-5]\d)` +
		`[\d:.,]*\s*[\pL. ]{0,5}$`)
	clockInDigit = lazyregexp.New(`^([01]?\d|2[0-3])\.?[0-5]\d([0-5]\d\d*)?$`)
)

// checkTimesOfDay looks for the time of day of a ts that has none. A table without trades keeps that column.
func (in *inference) checkTimesOfDay() {
	if in.px == nil || in.times.date != nil || in.times.needsDate || in.hasClock(in.time) {
		return
	}
	for _, c := range in.table.columns {
		if c.kept || c == in.px || c == in.qty || otherTime.names(c) || ofJournal.names(c) {
			continue
		}
		texts := c.valuesIn(in.records)
		hasTimes := !isNothing(strings.Join(texts, "")) && most(texts, func(text string) bool {
			return timeOfDay.MatchString(text) || (anyTime.names(c) && clockInDigit.MatchString(text))
		})
		text := fmt.Sprintf("ts is only the date in %q, without the time of day in %q", in.time.name, c.name)
		if hasTimes && in.given.TimeColumn == "" && !in.recalled {
			in.ask(text+": name both, with --time-format if need be, or only the date with --time-column",
				"--date-column", in.time.name, "--time-column", c.name).Choose("ts")
		} else if hasTimes {
			in.doubtUnless(in.given.TimeColumn != "", aboutTime, c.name, text, "--date-column", in.time.name,
				"--time-column", c.name)
		}
	}
}

// sortsPrices reports whether the prices stay near one level for each value of a column, although they do not for each
// value of the symbol, which may be nil.
func (in *inference) sortsPrices(c, symbol *column) bool {
	const steadier = 3
	texts := c.valuesIn(in.records)
	mayHaveCodes := in.repeats(c) && !anyPrice.names(c) && !anyQuantity.names(c) && !money.names(c)
	isCode := func(text string) bool { return mayHaveCodes && len(text) >= 4 && !strings.ContainsAny(text, ".,-/: ") }
	hasFigures := slices.ContainsFunc(texts, func(text string) bool { return isFigure(text) && !isCode(text) })
	hasRole := c == symbol || c.sorts || anyTime.names(c) || currency.names(c) || accountName.names(c)
	if in.px == nil || in.pxIsAmount || hasFigures || hasRole || len(texts) < 2 || c.hasGapsIn(in.records) {
		return false
	}
	spread := in.spread(in.records, in.px, symbol)
	return spread >= math.Log(1.5) && steadier*in.spread(in.records, in.px, c) < spread
}

// repeats reports whether a column's values have enough rows to show a level.
func (in *inference) repeats(c *column) bool {
	return 3*len(c.valuesIn(in.records)) <= len(in.records)
}

var ticker = lazyregexp.New(`^[A-Z\d][A-Z\d./_-]{1,19}$`)

func (in *inference) holdsTickers(c *column) bool {
	return !venueName.names(c) && in.allRecords(func(r *row) bool { return ticker.MatchString(r.cell(c)) })
}

// symbolByPrices returns the only column of codes that sorts the prices, unless a good name has the symbol.
func (in *inference) symbolByPrices(named []*column) *column {
	var symbol *column
	if len(named) > 0 {
		symbol = named[0]
		if symbolRank(symbol) != 1 || len(symbol.valuesIn(in.records)) > 1 {
			return nil
		}
	}
	sorters := where(in.unexplained(), func(c *column) bool { return in.sortsPrices(c, symbol) })
	if len(sorters) != 1 || !in.repeats(sorters[0]) || !in.holdsTickers(sorters[0]) {
		return nil
	}
	if symbol != nil && !in.alternates(sorters[0]) {
		return nil
	}
	return sorters[0]
}

// alternates reports whether a value of a column returns after another. A year or a venue that follows another also
// sorts the prices of one instrument, if those have a trend.
func (in *inference) alternates(c *column) bool {
	runs := 1
	for i, r := range in.records[1:] {
		if r.cell(c) != in.records[i].cell(c) {
			runs++
		}
	}
	return runs > len(c.valuesIn(in.records))
}

// hidesSymbols reports whether a column tells instruments apart, beside a symbol that has a vague name or one value:
// Name is the customer, and Coin has BTC at 90000 and ETH at 3000.
func (in *inference) hidesSymbols(c *column) bool {
	isConstant := len(in.sym.valuesIn(in.records)) == 1
	if symbolRank(in.sym) != 1 {
		return isConstant && in.sortsPrices(c, in.sym) && in.repeats(c) && in.alternates(c)
	}
	hasDigits := strings.ContainsAny(in.records[0].cell(c), "0123456789") // as a reference has
	hasTickers := !hasDigits && !c.sorts && in.holdsTickers(c) && !orderTerm.names(c) && !in.holdsTickers(in.sym)
	return hasTickers || (in.sortsPrices(c, in.sym) && (isConstant || in.repeats(c)))
}
