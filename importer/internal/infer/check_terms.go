package infer

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
)

// A term, such as a currency, an expiry or the leg of a hedge, divides the fills of one symbol into positions.

const (
	termsMark    = "(terms)"
	termsInEntry = 8
	termKeySize  = 16 // of the digest of a symbol and a column, which that of the value follows
)

const (
	asOnePosition   = "make them one position"
	byFurtherColumn = "keep them apart by a column that every trade has"
)

// knownTerms returns the digests of the values that symbols have had, by termKey.
func (ck *checker) knownTerms() map[string]string {
	known := map[string]string{}
	for _, entry := range slices.Concat(ck.dest.Memory, ck.termEntries()) {
		if rest, ok := strings.CutPrefix(entry, termsMark); ok {
			for _, term := range where(strings.Fields(rest), func(term string) bool { return len(term) > termKeySize }) {
				known[term[:termKeySize]] = term[termKeySize:]
			}
		}
	}
	return known
}

func termKey(symbol, term string) string { return digest(symbol + "\n" + term) }

// checkTerms asks about the terms that differ within a symbol, in some records or from earlier files. The stream
// remembers the first value of each symbol's terms.
func (ck *checker) checkTerms(terms []*column, records []*row) {
	known, currencies := ck.knownTerms(), ck.currencyColumns()
	var splitting []*column
	symbol := ""
	for _, c := range where(terms, func(c *column) bool { return !ck.isAccepted(aboutInstruments, c.name) }) {
		hasCurrencies := slices.Contains(currencies, c)
		for _, r := range ck.withoutClosedLegs(c, records) {
			name, value := r.cell(ck.sym), r.cell(c)
			lacksTerm := value == "" && (hasCurrencies || r.change != "")
			if name == "" || lacksTerm {
				continue
			}
			key, own := termKey(name, c.memoryName()), digest(value)[:8]
			if known[key] == "" {
				known[key], ck.newTerms = own, append(ck.newTerms, key+own)
			} else if known[key] != own {
				splitting, symbol = append(splitting, c), name
				break
			}
		}
	}
	if len(splitting) > 0 {
		ck.askAboutTerms(symbol, splitting)
	}
}

// currencyColumns returns the columns that may have the currency of the price. One beside the price excludes the
// others, which have the currency of a fee or of a total.
func (ck *checker) currencyColumns() []*column {
	beside := where(ck.table.columns, func(c *column) bool {
		isBeside := ck.px != nil && (c.index == ck.px.index+1 || c.index == ck.px.index-1)
		hasValues := len(c.valuesIn(ck.records)) > 0
		return isBeside && hasValues && (currency.names(c) || holdsCodes(c, ck.records))
	})
	if len(beside) > 0 {
		return beside
	}
	return ck.columnsNamed(currency)
}

func (ck *checker) askAboutTerms(symbol string, terms []*column) {
	ck.hasSplitSymbol = true
	merge := with(asOnePosition)
	for _, c := range terms {
		merge.Flags = append(merge.Flags, "--accept", aboutInstruments+"="+c.name)
	}
	isCurrency := func(c *column) bool { return slices.Contains(ck.currencyColumns(), c) }
	what := "instruments"
	if all(terms, isCurrency) {
		what = "currencies"
	}
	joined := *ck.sym
	joined.terms = slices.Concat(joined.terms, terms)
	own := joined.valuesIn(where(ck.records, func(r *row) bool { return r.cell(ck.sym) == symbol }))
	answers := []answer{ck.joining("keep them apart, as "+listed(own[:min(len(own), 2)]), terms), merge}
	switch {
	// A currency that some trades lack would part those from the other trades of their symbol.
	case slices.ContainsFunc(terms, func(c *column) bool { return isCurrency(c) && c.hasGapsIn(ck.trades()) }):
		answers[0] = ck.joining(byFurtherColumn, nil)
	case what == "currencies" && !ck.dest.HasRecords && ck.areMarkets(&joined):
		answers = answers[:1]
	}
	ck.ask(fmt.Sprintf("%.40q in %q may stand for several %s, which differ in %s", symbol, ck.sym.name, what,
		listed(namesOf(terms))), answers...)
}

// areMarkets reports whether each symbol with its currency has prices at a level of its own, and sells no more than it
// buys. One position would then only add up prices that cannot be compared.
func (ck *checker) areMarkets(joined *column) bool {
	held := map[string]float64{}
	for _, r := range ck.records {
		held[r.cell(joined)] += ck.bought(r)
	}
	return ck.isSteadier(joined, ck.sym) && slices.Min(slices.Collect(maps.Values(held))) >= 0
}

// joining returns the answer that adds some columns to the symbol. Without any, the user names one.
func (ck *checker) joining(label string, terms []*column) answer {
	start := ck.field(roles.Symbol) + "=" + ck.sym.name + ":text"
	spec := strings.Join(append([]string{start}, namesOf(slices.Concat(ck.sym.terms, terms))...), ":plus=")
	join := with(label, "--map", spec)
	if len(terms) == 0 {
		join = withColumn(label, "--map", spec+":plus=COLUMN", roles.Symbol)
	}
	if ck.dest.HasRecords { // those would keep their shorter symbols, and so be other positions
		return ck.inNewStream(join)
	}
	return join
}

func (ck *checker) termEntries() (entries []string) {
	for some := range slices.Chunk(ck.newTerms, termsInEntry) {
		entries = append(entries, termsMark+" "+strings.Join(some, " "))
	}
	return entries
}

// holdsLegs reports whether a column only says to which leg of a hedge a fill belongs.
func (ck *checker) holdsLegs(c *column) bool {
	texts := c.valuesIn(ck.records)
	isLeg := func(text string) bool { return fold(text) == "long" || fold(text) == "short" }
	others := where(texts, func(text string) bool { return !isLeg(text) })
	return len(others) < len(texts) && len(others) <= 1 && !ofJournal.names(c) && !tax.names(c) && symbolRank(c) == 0
}

// withoutClosedLegs leaves out the long and short positions of a new stream that end flat, unless both are ever open
// at once. Legs that only follow each other give the same result in one position.
func (ck *checker) withoutClosedLegs(c *column, records []*row) []*row {
	if ck.dest.HasRecords || len(ck.records) >= firstRows || !ck.holdsLegs(c) || ck.opensBothLegs(c) {
		return records
	}
	held := map[[2]string]float64{}
	for _, r := range records {
		held[[2]string{r.cell(ck.sym), r.cell(c)}] += ck.bought(r)
	}
	return where(records, func(r *row) bool { return math.Abs(held[[2]string{r.cell(ck.sym), r.cell(c)}]) > noise })
}

// doubtOpenLegs finds a long and a short position that are open at once, where the leg is a part of another word, or
// the table has no symbol to add it to. The legs then need accounts of their own.
func (ck *checker) doubtOpenLegs() {
	for _, c := range ck.table.columns {
		texts := c.valuesIn(ck.records)
		isSplit := c == ck.statedColumn(roles.Account) || (ck.sym != nil && ck.holdsLegs(c))
		if isSplit || !most(texts, func(text string) bool { return legOf(text) != "" }) || !ck.opensBothLegs(c) {
			continue
		}
		var pairs []string
		for _, text := range texts {
			pairs = append(pairs, fmt.Sprint(text, "=", map[string]int{"long": 1, "short": 2}[legOf(text)]))
		}
		apart := ck.asAccounts("keep them apart, as the accounts 1 and 2", c, c.name+":{"+strings.Join(pairs, ",")+"}")
		ck.doubt(aboutInstruments, c.name, fmt.Sprintf("%q shows a long and a short position at once", c.name),
			"let them close each other", apart)
	}
}

func (ck *checker) opensBothLegs(c *column) bool {
	account := firstOf(ck.columnsNamed(accountName))
	held := map[[2]string]float64{}
	for _, r := range ck.firstRecords() {
		position, leg := r.cell(account)+"\n"+r.cell(ck.sym), legOf(r.cell(c))
		long, short := [2]string{position, "long"}, [2]string{position, "short"}
		// A leg that was open before the file ends at 0. Any other word, as for a reversal, ends both legs.
		held[long], held[short] = math.Max(0, held[long]), math.Min(0, held[short])
		if leg == "" {
			held[long], held[short] = 0, 0
		}
		held[[2]string{position, leg}] += ck.bought(r)
		if held[long] > noise && held[short] < -noise {
			return true
		}
	}
	return false
}

// These rules find the terms that split one symbol into contracts, by the values of unused columns.

var (
	contractCode = lazyregexp.New(`(?i)^(\d{0,2}[ -]?(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6}` +
		`[ '-]{0,2}\d\d(\d\d)?|20\d\d[-/]?(0[1-9]|1[0-2])|\d\d?[-/]20\d\d)$`)
	monthLetter = lazyregexp.New(`^[FGHJKMNQUVXZ](\d\d?)$`)
	optionRight = oneOf(`c p call put ce pe`)
)

// holdsTerms judges a column whose name says nothing. checkInstruments knows the others.
func (ck *checker) holdsTerms(c *column) bool {
	texts := c.valuesIn(ck.records)
	if len(texts) == 0 || ofStatement.names(c) || ofJournal.names(c) {
		return false
	}
	areRights := all(texts, isRight)
	areMonths := all(texts, ck.isContractMonth) && !idName.names(c) && !ck.namesMonthOfTrade(c)
	if len(texts) == 1 { // a single letter may be any code
		return areMonths || ck.holdsLegs(c) || (areRights && len(texts[0]) > 1)
	}
	return areRights || areMonths || ck.mixesRights(c) || ck.holdsLegs(c) || ck.holdsExpiries(c) || ck.holdsStrikes(c)
}

// mixesRights reports whether a column has other words for shares or futures, and tells calls from puts. It spells
// both out, or it has a right in just the rows with a strike.
func (ck *checker) mixesRights(c *column) bool {
	has := func(word string) bool {
		return ck.anyRecord(func(r *row) bool { return strings.EqualFold(r.cell(c), word) })
	}
	strike := firstOf(ck.columnsNamed(strikeName))
	agrees := func(r *row) bool { return isRight(r.cell(c)) != isNothing(r.cell(strike)) }
	return (has("call") && has("put")) || (len(ck.filledIn(strike)) > 0 && all(ck.trades(), agrees))
}

func isRight(text string) bool { return optionRight.matches(strings.ToLower(text)) }

// isContractMonth takes a letter with a number, such as Z6, for a month only if that number is a year near the trades.
func (ck *checker) isContractMonth(text string) bool {
	m := monthLetter.FindStringSubmatch(text)
	if m == nil || len(ck.times.values) == 0 {
		return contractCode.MatchString(text)
	}
	first, last := time.Unix(0, slices.Min(ck.times.values)), time.Unix(0, slices.Max(ck.times.values))
	for year := first.Year(); year <= last.Year()+1; year++ {
		if strings.HasSuffix(strconv.Itoa(year), m[1]) {
			return true
		}
	}
	return false
}

// holdsStrikes reports whether a column with the name of a price has round numbers far above the prices of the fills.
// A limit or a target is near those.
func (ck *checker) holdsStrikes(c *column) bool {
	const step, far = 0.5, 2
	isRound := func(r *row) bool { return math.Mod(ck.approximate(r, c), step) == 0 }
	isFar := func(r *row) bool { return ck.approximate(r, c) > far*ck.unitPrice(r) }
	isNamed := anyPrice.names(c) && !exchangeRate.names(c) && !otherPrice.names(c) && !plainPrice.names(c)
	return isNamed && all(ck.filledIn(c), isRound) && most(ck.filledIn(c), isFar)
}

// namesMonthOfTrade reports whether a column has the period of the statement, as in 2026-03 or Mar 2026.
func (ck *checker) namesMonthOfTrade(c *column) bool {
	for i, ts := range ck.times.values {
		text := strings.ToLower(ck.records[i].cell(c))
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
// same distance, as those of its settlement do. The last day of the trade's month is that of a statement.
func (ck *checker) holdsExpiries(c *column) bool {
	const day, settlement = int64(24 * time.Hour), int64(10 * 24 * time.Hour)
	isDate := func(text string) bool { return writtenDate.MatchString(text) || len(text) == len("20261218") }
	// The trades of one contract share its expiry, if there are enough to show that.
	dates, rows := c.valuesIn(ck.records), len(ck.filledIn(c))
	areShared := rows < 4 || 4*len(dates) < 3*rows
	if ck.times.values == nil || !isDate(dates[0]) || !areShared || ck.hasClock(c) {
		return false
	}
	return slices.ContainsFunc(ck.readings(c, nil, ""), func(r reading) bool {
		var distances []int64
		endsMonths := true
		for i, ts := range ck.read(c, nil, r.format, ck.records).values {
			if ck.records[i].cell(c) != "" { // a cell that is no date counts as 1970
				distances = append(distances, ts-ck.times.values[i])
				// The noon of the next day is in the next month, in any zone.
				endsMonths = endsMonths && time.Unix(0, ts+day+day/2).UTC().Day() == 1 && ts-ck.times.values[i] < 31*day
			}
		}
		nearest, farthest := slices.Min(distances), slices.Max(distances)
		return nearest > -2*day && farthest-nearest > settlement && !endsMonths
	})
}
