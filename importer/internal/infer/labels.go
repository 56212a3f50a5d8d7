package infer

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/textio"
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
		if field := in.field(roles.Symbol); in.stated[field] == "" { // --map sym= has removed an earlier column
			delete(in.stated, field)
		}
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
	if terms := in.termsOf(in.stated[in.field(roles.Symbol)]); terms != nil {
		joined := *in.sym
		joined.terms = terms
		in.sym = &joined
	}
	if in.recalled && !in.isStated(roles.Symbol) {
		in.doubt(aboutColumn, in.sym.name, fmt.Sprintf("earlier files with these columns had no column of symbols, and "+
			"this one takes %q: import all files into a new stream", in.sym.name))
	}
	in.doubtSpellings(roles.Symbol, in.sym)
	if in.sym.hasGapsIn(in.records) {
		in.doubtColumn(roles.Symbol, in.sym, aboutSymbol, fmt.Sprintf("some trades have no symbol in %q", in.sym.name))
	}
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
	if c := in.symbolByPrices(best); c != nil {
		best = []*column{c}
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
			isUsual := roles.Of(c.title) == label.role && c.key != roles.Client // a customer, in a file
			texts := c.valuesIn(in.records)
			// Without its accounts, a file gives wrong positions. So the import must rather name an odd value.
			isOdd := label.role != roles.Account && !fitsString(texts)
			switch {
			case c.kept, len(texts) == 0, c.name != c.plain, isOdd, label.isID && idKind(texts) == "":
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
		if label.role == roles.Account && len(candidates) > 0 {
			in.doubtMixedAccounts(candidates[0])
		}
		if c == nil {
			continue
		}
		if label.role == roles.Account {
			in.doubtSpellings(label.role, c)
		}
		conversion := "text"
		if label.isID {
			conversion = idKind(c.valuesIn(in.records))
		}
		in.mapColumn(in.field(label.role), c, in.labelConversion(in.field(label.role), conversion))
	}
}

// doubtSpellings finds a new symbol or account that looks like another one, but would be a position of its own.
func (in *inference) doubtSpellings(role string, c *column) {
	stored, isListed := in.dest.Names[in.field(role)]
	in.ComparesFiles = in.ComparesFiles || !isListed
	spellings := map[string]string{}
	for _, name := range stored {
		spellings[looks(name)] = name
	}
	for _, text := range c.valuesIn(in.records) {
		name := textio.Comparable(text)
		other, isSeen := spellings[looks(name)]
		if !isSeen {
			spellings[looks(name)] = name
		} else if other != name && !slices.Contains(stored, name) {
			in.doubt(aboutSpelling, name, fmt.Sprintf("%+.40q in %q looks like %+.40q, but would be another %s: correct "+
				"the file", name, c.name, other, roles.Word(role)))
		}
	}
}

// looks ignores letter case, the width of letters, blanks, invisible characters and a full stop.
func looks(name string) string {
	visible := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFKC.String(name))
	return strings.TrimSuffix(visible, ".")
}

// doubtMixedAccounts finds accounts that the stream has no field for. One account is harmless unless files with other
// columns came before. watchUnused notices if a later file has another account.
func (in *inference) doubtMixedAccounts(c *column) {
	if in.hasField(in.field(roles.Account)) || in.isStated(roles.Account) {
		return
	}
	followsOthers := len(in.dest.Memory) > 0 && !in.recalled
	if len(c.valuesIn(in.records)) > 1 || followsOthers {
		in.doubtWithout(roles.Account+":u32", aboutAccounts, c.name,
			fmt.Sprintf("the stream has no field for %q, so positions would mix those accounts", c.name))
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
