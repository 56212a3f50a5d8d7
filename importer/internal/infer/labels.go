package infer

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"example.com/ledger/internal/roles"
	"example.com/ledger/internal/text/values"
)

// The symbol of a trade, and the fields that a trade can do without.

const (
	feeField      = "fee"
	currencyField = "currency"
)

func (in *inference) mapSymbol() {
	isOfFile := in.given.Symbol != "" || strings.Contains(in.Settings.FileName, "{symbol}")
	if isOfFile {
		return
	}
	in.sym = in.statedColumn(roles.Symbol)
	if !in.isStated(roles.Symbol) {
		in.chooseSymbol()
	}
	if in.sym == nil {
		return
	}
	in.mapColumn(in.field(roles.Symbol), in.sym, in.labelConversion(in.field(roles.Symbol), "text"))
	if in.sym.hasGapsIn(in.records) {
		in.doubt(roles.Symbol, fmt.Sprintf("some trades have no symbol in %q", in.sym.name))
	}
	in.checkSymbols()
}

func (in *inference) chooseSymbol() {
	candidates := where(in.table.columns, func(c *column) bool {
		return symbolRank(c) > 0 && len(c.valuesIn(in.records)) > 0
	})
	complete := where(candidates, func(c *column) bool { return symbolRank(c) > 1 && !c.hasGapsIn(in.records) })
	if len(complete) > 0 {
		candidates = complete
	}
	best := highest(candidates, symbolRank)
	if len(best) == 0 && len(in.columnsNamed(quoteCurrency)) > 0 {
		best = in.columnsNamed(baseCurrency)
	}
	if len(best) == 0 && len(in.records) > 0 {
		best = where(in.unexplained(), func(c *column) bool {
			return !c.sorts && !in.anyRecord(func(r *row) bool { return !currencyPair.matches(r.cell(c)) })
		})
	}
	if len(best) == 0 {
		_, isNeeded := in.member(in.field(roles.Symbol))
		hasCandidates := in.dest.History == nil && len(in.unexplained()) > 0
		if isNeeded || hasCandidates {
			in.askColumn(roles.Symbol, "no column is known to have the symbol: name it, or give --symbol if all rows have "+
				"the same one")
		}
		return
	}
	// Of a product and its contract, or a market and a name, the finer one is the instrument.
	for _, c := range best {
		isFiner := func(other *column) bool { return variesWithin(in.records, c, other.in) != "" }
		if !slices.ContainsFunc(best, isFiner) {
			in.sym = c
			return
		}
	}
	in.askColumn(roles.Symbol, "the symbol may be in any of "+listed(namesOf(best)))
}

// feeColumns returns the columns that have a fee in some of the rows.
func (in *inference) feeColumns(rows []*row) []*column {
	return where(in.columnsNamed(fee), func(c *column) bool {
		return !notFee.names(c) && slices.ContainsFunc(rows, func(r *row) bool { return in.approximate(r, c) != 0 })
	})
}

// mapFee keeps the fee only if it is one positive amount in the currency of the price, as positions --fees expects.
func (in *inference) mapFee() {
	c := in.statedColumn(feeField)
	if in.isOpen(feeField) {
		fees := in.feeColumns(in.records)
		if len(fees) == 0 { // next month there may be one
			fees = in.columnsNamed(plainFee)
		}
		if len(fees) > 1 {
			in.note("no fee is kept, because there are several: %s; --map FIELD=COLUMN keeps each", listed(namesOf(fees)))
		}
		if len(fees) == 1 {
			c = fees[0]
		}
	}
	if c == nil {
		return
	}
	flaw := in.flawOfFee(c)
	if flaw != "" && !in.isStated(feeField) {
		in.note("the fee in %q is not kept, because %s; --map fee=COLUMN keeps it as it is", c.name, flaw)
		return
	}
	if flaw != "" {
		in.note("warning: check the fee in %q: %s", c.name, flaw)
	}
	isOther := func(other *column) bool { return other != c && !hasColumn(in.stated, other) }
	if others := where(in.feeColumns(in.records), isOther); len(others) > 0 && in.recalled {
		in.note("warning: the fee lacks %s", listed(namesOf(others)))
	}
	in.mapColumn(feeField, c, in.scaleFor(feeField, c))
	if c.hasGapsIn(in.records) && !hasLeft(in.Settings.Empty, feeField) {
		in.Settings.Empty = append(in.Settings.Empty, feeField+"=0")
	}
}

func (in *inference) flawOfFee(c *column) string {
	charged := where(in.records, func(r *row) bool { return !isNothing(r.cell(c)) })
	units, currencies := in.columnsNamed(feeCurrency), in.columnsNamed(currency)
	hasRate := slices.ContainsFunc(in.columnsNamed(exchangeRate), func(rate *column) bool {
		return in.anyRecord(func(r *row) bool { return !slices.Contains([]float64{0, 1}, in.approximate(r, rate)) })
	})
	isForeign := func(r *row) bool {
		unit := cmp.Or(unitOf(r.cell(c)), unitInName(c))
		if len(units) > 0 {
			unit = r.cell(units[0])
		}
		isSign := utf8.RuneCountInString(unit) <= 1
		isQuote := strings.HasSuffix(r.cell(in.sym), unit) && r.cell(in.sym) != unit
		isListed := slices.ContainsFunc(currencies, func(c *column) bool { return r.cell(c) == unit })
		return !isSign && !isQuote && !isListed && unit != cmp.Or(unitOf(r.cell(in.px)), unitInName(in.px))
	}
	isOdd := func(text string) bool {
		plain, _, ok := in.plain(text)
		_, fraction, _ := strings.Cut(plain, ".")
		return !ok || len(fraction) > usualScale+2*spareDigits
	}
	switch {
	case slices.ContainsFunc(c.valuesIn(in.records), isOdd):
		return "some values are no numbers, or have too many decimals"
	case strings.Contains(c.title, "%"):
		return "it is a rate"
	case hasRate, slices.ContainsFunc(charged, isForeign):
		return "it may be in another currency than the price"
	case 2*len(where(charged, func(r *row) bool { return in.isNegative(r, c) })) > len(charged):
		return "it is negative, which Ledger takes for a rebate"
	}
	return ""
}

var codeAtEnd = regexp.MustCompile(`[a-z][ _(\[]+([A-Z]{3,4})[)\]]?$`)

// unitInName returns the BTC of "Fee (BTC)". The column may be nil.
func unitInName(c *column) string {
	if c == nil || !codeAtEnd.MatchString(c.title) {
		return ""
	}
	return codeAtEnd.FindStringSubmatch(c.title)[1]
}

// mapLabels keeps the account, the currency and the IDs, where one column has each.
func (in *inference) mapLabels() {
	for _, label := range []struct {
		role  string
		names *pattern
		isID  bool
	}{
		{roles.Account, accountName, false}, {currencyField, currency, false},
		{roles.Trade, tradeName, true}, {roles.Order, orderName, true}, {roles.Client, clientName, true},
	} {
		candidates := highest(in.table.columns, func(c *column) int {
			texts := c.valuesIn(in.records)
			isUnique := len(where(in.table.columns, func(other *column) bool { return other.name == c.name })) == 1
			isUsual := roles.Of(c.title) == label.role && c.key != roles.Client // a customer, in a file
			switch {
			case c.kept, len(texts) == 0, !isUnique, !fitsString(texts), label.isID && idKind(texts) == "":
				return 0
			case isUsual:
				return 3
			case label.names.names(c):
				return 2
			case label.role == roles.Trade && c.key == "id":
				return 1
			}
			return 0
		})
		c := in.statedColumn(label.role)
		if in.isOpen(label.role) && len(candidates) > 0 {
			// An account's number tells more accounts apart than its name.
			c = highest(candidates, func(c *column) int { return len(c.valuesIn(in.records)) })[0]
		}
		if label.role == roles.Account && len(candidates) > 0 && !in.hasField(in.field(label.role)) {
			in.note("warning: the stream has no field for %q, so positions will mix those accounts", candidates[0].name)
		}
		if c == nil {
			continue
		}
		conversion := "text"
		if label.isID {
			conversion = idKind(c.valuesIn(in.records))
		}
		in.mapColumn(in.field(label.role), c, in.labelConversion(in.field(label.role), conversion))
	}
}

// labelConversion leaves the meaning of a value to the field, if that is an ID or may hold numbers.
func (in *inference) labelConversion(field, proposed string) string {
	m, exists := in.member(field)
	switch {
	case exists && m.Kind.IsID() && strings.HasPrefix(m.Kind.String(), "char"):
		return m.Kind.String()
	case exists && m.Kind.IsID(), exists && proposed != "text", in.holdsNumbers(field):
		return ""
	}
	return proposed
}

func fitsString(texts []string) bool {
	const textMax = 256
	return !slices.ContainsFunc(texts, func(text string) bool {
		return len(text) > textMax || !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl)
	})
}

// idKind returns a kind with room for longer IDs, or "" if the texts are too long or a spreadsheet has rounded them.
func idKind(texts []string) string {
	const least, most, word = 24, 64, 8
	longest := 0
	for _, text := range texts {
		if len(text) > most || values.IsAbbreviated(text) {
			return ""
		}
		longest = max(longest, len(text))
	}
	return fmt.Sprint("char", min(most, max(least, (longest+2*word-1)/word*word)))
}
