package infer

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/roles"
)

// These rules judge the columns that an import would drop, by their values. rows.go does so for words of events.

func (in *inference) judgeUnusedColumns() {
	if len(in.records) == 0 || in.px == nil || in.qty == nil {
		return
	}
	unused := where(in.table.columns, func(c *column) bool { return !c.kept && c.name != "" })
	for _, c := range unused {
		in.checkContracts(c)
		in.checkMissingAmounts(c)
	}
	in.checkLevels()
	in.checkTradeIDs()
	in.checkOrder()
}

var (
	timeOfDay = regexp.MustCompile(`(?i)^([01]?\d|2[0-3])(:[0-5]\d|h[0-5]\d|\.[0-5]\d\.[0-5]\d)` +
		`[\d:.,]*\s*[\pL. ]{0,5}$`)
	clockInDigit = regexp.MustCompile(`^([01]?\d|2[0-3])\.?[0-5]\d([0-5]\d\d*)?$`)
)

// checkTimesOfDay looks for the time of day of a ts that has none.
func (in *inference) checkTimesOfDay() {
	if in.times.date != nil || in.times.needsDate || in.hasClock(in.time) {
		return
	}
	for _, c := range in.table.columns {
		isTime := func(text string) bool {
			return timeOfDay.MatchString(text) || (anyTime.names(c) && clockInDigit.MatchString(text))
		}
		texts := c.valuesIn(in.records)
		if c.kept || c == in.px || c == in.qty || otherTime.names(c) || ofJournal.names(c) {
			continue
		}
		text := fmt.Sprintf("ts is only the date in %q, without the time of day in %q", in.time.name, c.name)
		hasTimes := 2*len(where(texts, isTime)) > len(texts) && !isNothing(strings.Join(texts, ""))
		isStated := in.given.TimeColumn != "" || in.recalled
		switch {
		case in.px == nil && !isStated: // a table without trades keeps the column
		case hasTimes && !isStated:
			q := in.ask(text+": name both, with --time-format if need be, or only the date with --time-column",
				"--date-column", in.time.name, "--time-column", c.name)
			if len(in.readings(c, in.time, "")) > 0 {
				q.Offer(fmt.Sprintf("take the time of day, as in %.40q", texts[0]), q.Template...)
			} else if len(in.readings(c, in.time, "%H%M")) > 0 {
				q.Offer(fmt.Sprintf("%.40q has hours and minutes", texts[0]),
					slices.Concat(q.Template, []string{"--time-format", "%H%M"})...)
			}
			q.Offer("take only the date", "--time-column", in.time.name)
		case hasTimes, in.px != nil && in.holdsTimes(c) && in.hasClock(c):
			in.warn("%s", text)
		}
	}
}

var (
	contractCode = regexp.MustCompile(`(?i)^(\d{0,2}[ -]?(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6}` +
		`[ '-]{0,2}\d\d(\d\d)?|(?-i:[FGHJKMNQUVXZ])\d\d?|20\d\d[-/]?(0[1-9]|1[0-2]))$`)
	optionRight = oneOf(`c p call put ce pe`)
)

// checkContracts asks if a column's codes or dates split a symbol into contracts.
func (in *inference) checkContracts(c *column) {
	texts := c.valuesIn(in.records)
	isKnown := contractTerm.names(c) || otherTime.names(c) || ofStatement.names(c) // see checkSymbols for the first
	if in.sym == nil || len(texts) < 2 || isKnown || ofJournal.names(c) {
		return
	}
	all := func(test func(string) bool) bool { return len(where(texts, test)) == len(texts) }
	areRights := all(func(text string) bool { return optionRight.matches(strings.ToLower(text)) })
	areMonths := all(contractCode.MatchString) && !idName.names(c) && !in.namesMonthOfTrade(c)
	if !areRights && !areMonths && !in.holdsExpiries(c) {
		return
	}
	if name := variesWithin(in.records, in.sym, c.in); name != "" {
		in.doubt(roles.Symbol, fmt.Sprintf("%.40q in %q may stand for several contracts, which differ in %q", name,
			in.sym.name, c.name))
	}
}

// namesMonthOfTrade reports whether a column has the period of the statement, as in 2026-03 or Mar 2026.
func (in *inference) namesMonthOfTrade(c *column) bool {
	for i, ts := range in.times.values {
		text := strings.ToLower(in.records[i].cell(c))
		isMonthOf := func(hours time.Duration) bool { // in any zone
			at := time.Unix(0, ts).UTC().Add(hours * time.Hour)
			hasName := strings.Contains(text, strings.ToLower(at.Format("Jan")))
			return hasName || (isDigit(text[0]) && strings.HasSuffix(text, at.Format("01")))
		}
		if text != "" && !isMonthOf(-14) && !isMonthOf(14) {
			return false
		}
	}
	return true
}

// holdsExpiries reports whether a column has dates that are never before the trade, and do not follow it at about the
// same distance, as those of its settlement do.
func (in *inference) holdsExpiries(c *column) bool {
	const day, settlement = int64(24 * time.Hour), int64(10 * 24 * time.Hour)
	isDate := func(text string) bool { return writtenDate.MatchString(text) || len(text) == len("20261218") }
	if in.times.values == nil || !isDate(c.valuesIn(in.records)[0]) || in.hasClock(c) {
		return false
	}
	return slices.ContainsFunc(in.readings(c, nil, ""), func(r reading) bool {
		var distances []int64
		for i, ts := range in.read(c, nil, r.format, in.records).values {
			if ts == 0 && in.records[i].cell(c) != "" {
				return false
			}
			if ts != 0 {
				distances = append(distances, ts-in.times.values[i])
			}
		}
		nearest, farthest := slices.Min(distances), slices.Max(distances)
		return nearest > -2*day && farthest-nearest > settlement
	})
}

// checkMissingAmounts asks about a word, in any language, whose rows all lack the amount that all other rows have.
func (in *inference) checkMissingAmounts(c *column) {
	const wordsMax = 8
	words := c.valuesIn(in.records)
	if in.amount == nil || c == in.amount || len(words) < 2 || len(words) > wordsMax || in.isSelectedBy(c) {
		return
	}
	lacksAmount := func(r *row) bool { return isNothing(r.cell(in.amount)) && in.worth(r) >= 1 }
	lacking := where(in.records, lacksAmount)
	isLabel := isWord(words[0]) && 2*len(words) <= len(in.records)+1
	if len(lacking) == 0 || !isLabel || c.hasGapsIn(lacking) {
		return
	}
	if variesWithin(in.records, c, func(r *row) string { return fmt.Sprint(lacksAmount(r)) }) == "" {
		in.askAboutWords(c, lacking, where(in.records, func(r *row) bool { return !lacksAmount(r) }))
	}
}

// priceSorters returns the columns for each of whose values the prices stay near one level, although they do not for
// each value of the symbol, which may be nil.
func (in *inference) priceSorters(symbol *column) []*column {
	const steadier = 3
	if in.px == nil || in.pxIsAmount {
		return nil
	}
	spread := in.spread(in.records, in.px, symbol)
	if spread < math.Log(1.5) {
		return nil
	}
	return where(in.unexplained(), func(c *column) bool {
		texts := c.valuesIn(in.records)
		mayHaveCodes := in.repeats(c) && !anyPrice.names(c) && !anyQuantity.names(c) && !money.names(c)
		isCode := func(text string) bool { return len(text) >= 4 && !strings.ContainsAny(text, ".,-/: ") }
		areLabels := !slices.ContainsFunc(texts, func(text string) bool {
			return isFigure(text) && (!isCode(text) || !mayHaveCodes)
		})
		hasRole := c == symbol || c.sorts || anyTime.names(c) || currency.names(c) || accountName.names(c)
		isComplete := len(texts) > 1 && !c.hasGapsIn(in.records)
		return areLabels && !hasRole && isComplete && steadier*in.spread(in.records, in.px, c) < spread
	})
}

// repeats reports whether a column's values have enough rows to show a level.
func (in *inference) repeats(c *column) bool {
	return 3*len(c.valuesIn(in.records)) <= len(in.records)
}

var ticker = regexp.MustCompile(`^[A-Z\d][A-Z\d./_-]{1,19}$`)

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
	sorters := in.priceSorters(symbol)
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

// checkLevels asks if another column tells instruments apart that have one symbol. A vague name needs less evidence.
func (in *inference) checkLevels() {
	if in.sym == nil {
		return
	}
	isVague, isConstant := symbolRank(in.sym) == 1, len(in.sym.valuesIn(in.records)) == 1
	if !isVague && !isConstant {
		return
	}
	rivals := where(in.priceSorters(in.sym), func(c *column) bool {
		return (isVague && isConstant) || (in.repeats(c) && (isVague || in.alternates(c)))
	})
	if isVague && !in.holdsTickers(in.sym) {
		rivals = append(rivals, where(in.unexplained(), func(c *column) bool {
			splits := variesWithin(in.records, in.sym, c.in) != ""
			hasDigits := strings.ContainsAny(in.records[0].cell(c), "0123456789") // as a reference has
			return splits && !hasDigits && !c.sorts && in.holdsTickers(c) && !orderTerm.names(c)
		})...)
	}
	if len(rivals) > 0 {
		in.doubt(roles.Symbol, fmt.Sprintf("the values of %q may be different instruments, which have one symbol in %q",
			rivals[0].name, in.sym.name))
	}
}

// tradeIDs returns the columns that are named like the ID of a trade.
func (in *inference) tradeIDs() []*column {
	return where(in.table.columns, func(c *column) bool {
		isNamed := tradeName.names(c) || slices.Contains([]string{roles.Trade, roles.Exec}, roles.Of(c.title))
		return isNamed && idKind(c.valuesIn(in.records)) != ""
	})
}

// checkTradeIDs asks if a file lists a trade twice, as it does with a correction. One ID that is unique settles it.
func (in *inference) checkTradeIDs() {
	type key struct {
		file                 int
		symbol, account, own string
	}
	if in.Settings.Dedupe {
		return
	}
	var account *column // a cross has one ID in both accounts
	if named := in.columnsNamed(accountName); len(named) > 0 {
		account = named[0]
	}
	text, name := "", ""
	for _, c := range in.tradeIDs() {
		lines := map[key]int{}
		i := slices.IndexFunc(in.records, func(r *row) bool {
			k := key{r.file, r.cell(in.sym), r.cell(account), r.cell(c)}
			if lines[k] == 0 {
				lines[k] = r.line
			}
			return lines[k] != r.line && !isNothing(k.own)
		})
		if i < 0 && len(c.valuesIn(in.records)) > 0 {
			return
		}
		if i >= 0 {
			r := in.records[i]
			name = c.name
			text = fmt.Sprintf("line %d repeats the trade %.40q in %q, so it may correct or duplicate another row",
				r.line, r.cell(c), c.name)
		}
	}
	field := in.field(roles.Trade)
	switch {
	case text == "":
	case in.isStated(roles.Trade), !in.hasField(field):
		in.warn("%s", text)
	default:
		q := in.ask(text+": correct the file, or confirm that each row is a trade", "--map", field+"="+name)
		q.Offer("each row is a trade", q.Template...)
		q.Offer("leave out exact copies", "--dedupe", "--key", field)
	}
}
