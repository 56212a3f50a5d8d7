package infer

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
)

// A term, such as a currency, an expiry or the leg of a hedge, divides the fills of one symbol into positions.

const (
	termsMark    = "(terms)"
	termsInEntry = 8
	termKeySize  = 16 // of the digest of a symbol and a column, which that of the value follows
)

// knownTerms returns the digests of the values that symbols have had, by termKey.
func (in *inference) knownTerms() map[string]string {
	known := map[string]string{}
	for _, entry := range slices.Concat(in.dest.Memory, in.termEntries()) {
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
func (in *inference) checkTerms(terms []*column, records []*row) {
	known := in.knownTerms()
	var splitting []*column
	symbol := ""
	for _, c := range where(terms, func(c *column) bool { return !in.isAccepted(aboutInstruments, c.name) }) {
		hasCurrencies := in.holdsCurrencies(c)
		for _, r := range records {
			name, value := r.cell(in.sym), r.cell(c)
			lacksTerm := value == "" && (hasCurrencies || r.change != "")
			if name == "" || lacksTerm {
				continue
			}
			key, own := termKey(name, c.memoryName()), digest(value)[:8]
			if known[key] == "" {
				known[key], in.newTerms = own, append(in.newTerms, key+own)
			} else if known[key] != own {
				splitting, symbol = append(splitting, c), name
				break
			}
		}
	}
	if len(splitting) > 0 {
		in.askAboutTerms(symbol, splitting)
	}
}

// holdsCurrencies reports whether a column has the currency of the price, by its name or by its place.
func (in *inference) holdsCurrencies(c *column) bool {
	isBeside := in.px != nil && (c.index == in.px.index+1 || c.index == in.px.index-1)
	return currency.names(c) || (isBeside && holdsCodes(c, in.records))
}

// holdsCodes reports whether a column without a known name has codes such as USD.
func holdsCodes(c *column, rows []*row) bool {
	if c.title != "" && (!c.isUnknown() || symbolRank(c) > 0 || feeCurrency.names(c)) {
		return false
	}
	return most(c.valuesIn(rows), func(text string) bool {
		isCode := len(text) == len("USD") && unitOf(text) == text
		return currencyCode.matches(fold(text)) || (isCode && c.title == "")
	})
}

func (in *inference) askAboutTerms(symbol string, terms []*column) {
	in.hasSplitSymbol = true
	var accept []string
	for _, c := range terms {
		accept = append(accept, "--accept", aboutInstruments+"="+c.name)
	}
	join, what := []string{"--map", in.symbolWith(namesOf(terms)...)}, "instruments"
	if !slices.ContainsFunc(terms, func(c *column) bool { return !in.holdsCurrencies(c) }) {
		what = "currencies"
	}
	remedy := source.ShellWords(join...) + " keeps them apart"
	// The stored records would keep their shorter symbols, and so be other positions.
	in.needsNewStream = in.dest.HasRecords
	if in.needsNewStream {
		remedy += " if you import all files into a new stream"
	}
	q := in.ask(fmt.Sprintf("%.40q in %q may stand for several %s, which differ in %s: %s; if they are one "+
		"position, give %s", symbol, in.sym.name, what, listed(namesOf(terms)), remedy, source.ShellWords(accept...)))
	q.Template = join
	if !in.needsNewStream {
		q.Offer("keep them apart", join...)
	}
	q.Offer("they are one position", accept...)
}

func (in *inference) termEntries() (entries []string) {
	for some := range slices.Chunk(in.newTerms, termsInEntry) {
		entries = append(entries, termsMark+" "+strings.Join(some, " "))
	}
	return entries
}

// legOf returns long or short for a text such as "Open Long", or "".
func legOf(text string) string {
	return map[string]string{"long": "long", "openlong": "long", "closelong": "long",
		"short": "short", "openshort": "short", "closeshort": "short"}[fold(text)]
}

// holdsLegs reports whether a column only says to which leg of a hedge a fill belongs.
func (in *inference) holdsLegs(c *column) bool {
	texts := c.valuesIn(in.records)
	isLeg := func(text string) bool { return fold(text) == "long" || fold(text) == "short" }
	others := where(texts, func(text string) bool { return !isLeg(text) })
	return len(others) < len(texts) && len(others) <= 1 && !ofJournal.names(c) && !tax.names(c) && symbolRank(c) == 0
}

// doubtOpenLegs finds a long and a short position that are open at once, where the leg is a part of another word, or
// the table has no symbol to add it to. The legs then need accounts of their own.
func (in *inference) doubtOpenLegs() {
	for _, c := range in.table.columns {
		texts := c.valuesIn(in.records)
		isSplit := c == in.statedColumn(roles.Account) || (in.sym != nil && in.holdsLegs(c))
		if isSplit || !most(texts, func(text string) bool { return legOf(text) != "" }) || !in.opensBothLegs(c) {
			continue
		}
		var pairs []string
		for _, text := range texts {
			pairs = append(pairs, fmt.Sprint(text, "=", map[string]int{"long": 1, "short": 2}[legOf(text)]))
		}
		remedy := []string{"--map", in.field(roles.Account) + "=" + c.name + ":{" + strings.Join(pairs, ",") + "}"}
		in.doubt(aboutInstruments, c.name, fmt.Sprintf("%q shows a long and a short position at once, which would close "+
			"each other: %s keeps them apart", c.name, source.ShellWords(remedy...)), remedy...)
	}
}

// opensBothLegs reads the first rows, between which the sample has no gaps.
func (in *inference) opensBothLegs(c *column) bool {
	const noise = 1e-9
	rows := slices.Clone(in.records[:min(len(in.records), firstRows)])
	if times := in.times.values; times != nil && times[0] > times[len(rows)-1] {
		slices.Reverse(rows)
	}
	account := append(in.columnsNamed(accountName), nil)[0]
	held := map[[2]string]float64{}
	for _, r := range rows {
		position, leg := r.cell(account)+"\n"+r.cell(in.sym), legOf(r.cell(c))
		long, short := [2]string{position, "long"}, [2]string{position, "short"}
		// A leg that was open before the file ends at 0. Any other word, as for a reversal, ends both legs.
		held[long], held[short] = math.Max(0, held[long]), math.Min(0, held[short])
		if leg == "" {
			held[long], held[short] = 0, 0
		}
		held[[2]string{position, leg}] += in.bought(r)
		if held[long] > noise && held[short] < -noise {
			return true
		}
	}
	return false
}
