package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// These checks find columns that divide the trades among customers, and those that a query would ask about.

func (ck *checker) checkAccounts() {
	if ck.account != nil {
		ck.doubtSpellings(roles.Account, ck.account)
	}
	if ck.account != nil || ck.isStated(roles.Account) {
		return
	}
	// One account is harmless unless files with other columns came before. watchUnused notices another in a later file.
	followsOthers := len(ck.dest.Memory) > 0 && !ck.recalled && !ck.hasField(ck.field(roles.Account))
	for _, c := range ck.table.columns {
		texts := c.valuesIn(ck.records)
		if ck.holdsCustomers(c) || (followsOthers && accountName.names(c) && len(texts) > 0) {
			ck.doubtAccounts(c, fmt.Sprintf("%s in %q may be accounts, whose positions would be mixed",
				listed(texts[:min(len(texts), 3)]), c.name))
		}
	}
}

func (ck *checker) doubtAccounts(c *column, text string) {
	spec := c.name
	if !ck.hasField(ck.field(roles.Account)) {
		spec += ":text" // in a field that is added, the earlier records have the code of no string
	}
	ck.doubt(aboutAccounts, c.name, text, "store all trades in one account",
		ck.asAccounts("give each its own positions", c, spec))
}

// asAccounts returns the answer that fills the field of the account from a column, as spec says.
func (ck *checker) asAccounts(label string, c *column, spec string) answer {
	field := cmp.Or(ck.field(roles.Account), roles.Account)
	a := with(label, "--map", field+"="+spec)
	wasEmpty := ck.unused.Has(c.memoryName()) && !c.wasConstant
	if ck.recalled && ck.dest.HasRecords && !wasEmpty { // the stored records lack their accounts
		return ck.inNewStream(a)
	}
	if !ck.hasField(field) {
		a.Before = []string{ck.alterCommand("--add", field+":u32")}
	}
	if ck.field(roles.Account) == "" { // the stream states that it has no accounts
		a.Before = append(a.Before, ck.alterCommand("--role", field+"="+field))
	}
	return a
}

// The spellings of a customer.
var (
	address   = lazyregexp.New(`^(0x[[:xdigit:]]{40}|\S+@\S+\.\pL+)$`)
	serial    = lazyregexp.New(`^(\d|\pL+[-_]?)\d{3,}$`)
	plainWord = lazyregexp.New(`^\pL\p{Ll}{2,}(\PL.*)?$`)
)

// holdsCustomers goes by the name of a column. A column of IDs, names or addresses must show it by its values: unlike
// an order or a batch, a customer stays throughout the file, and unlike a symbol, shares an instrument with others.
func (ck *checker) holdsCustomers(c *column) bool {
	texts := c.valuesIn(ck.records)
	hasRole := slices.Contains([]*column{ck.time, ck.side, ck.px, ck.qty, ck.trade, ck.order}, c)
	isOfSymbol := ck.sym != nil && (c.index == ck.sym.index || slices.Contains(ck.sym.terms, c))
	if len(texts) < 2 || hasRole || isOfSymbol {
		return false
	}
	if namesCustomers(c) || ck.holdsNames(c) {
		return true
	}
	isRound := func(text string) bool { return strings.HasSuffix(text, "00") } // as a limit or the size of a lot is
	hasSerials := c.isUnknown() && all(texts, serial.MatchString) && !most(texts, isRound)
	isLabel := idName.names(c) || symbolRank(c) == 1 || all(texts, address.MatchString) || hasSerials
	isExplained := c.sorts || venueName.names(c) || otherSide.names(c) || otherQuantity.names(c) || symbolRank(c) > 1
	if !isLabel || isExplained || !ck.repeats(c) || c.hasGapsIn(ck.records) {
		return false
	}
	half := len(ck.records) / 2
	later := map[string]bool{}
	for _, text := range c.valuesIn(ck.records[half:]) {
		later[text] = true
	}
	stays := most(c.valuesIn(ck.records[:half]), func(text string) bool { return later[text] })
	if ck.sym == nil || len(ck.sym.valuesIn(ck.records)) == 1 {
		return stays && symbolRank(c) == 0
	}
	return stays && variesWithin(ck.records, ck.sym, c.in) != "" && variesWithin(ck.records, c, ck.sym.in) != ""
}

// holdsNames reports whether a column that nothing explains gives each trade one of a few names, and whether it matters
// that those are left out. A code, a known word and a word that only repeats the side are no names.
func (ck *checker) holdsNames(c *column) bool {
	texts := c.valuesIn(ck.records)
	explains := func(p *pattern) bool { return p.names(c) }
	isExplained := ck.kept[c] || c.sorts || !c.isUnknown() || symbolRank(c) == 1 ||
		slices.ContainsFunc([]*pattern{venueName, otherSide, ofJournal, orderTerm, anyTime}, explains)
	if isExplained || !ck.hasPositions() || 2*len(texts) > len(ck.records) || c.hasGapsIn(ck.records) {
		return false
	}
	isKnown := func(text string) bool {
		word := fold(text)
		isFlag := falseWord.matches(word) || closing.matches(word) || legOf(text) != ""
		isKind := neutralWord.matches(word) || orderEvent.matches(word) || otherWord.matches(word)
		return isFlag || isKind || verdictOf(text).isSide()
	}
	areNames := most(texts, plainWord.MatchString) && !slices.ContainsFunc(texts, isKnown) &&
		!ck.repeatsSide(c, ck.records)
	return areNames && variesWithin(ck.records, ck.order, c.in) == "" && ck.sharesPositions(c)
}

// sharesPositions reports whether a value of a column trades a symbol while another value has a position in it.
func (ck *checker) sharesPositions(c *column) bool {
	const noise = 1e-9
	holder, held := map[string]string{}, map[string]float64{}
	for _, r := range ck.records {
		symbol := r.cell(ck.sym)
		if math.Abs(held[symbol]) > noise && holder[symbol] != r.cell(c) {
			return true
		}
		holder[symbol] = r.cell(c)
		held[symbol] += ck.bought(r)
	}
	return false
}

// checkSpareFields asks what the queries of a new stream would ask about a field whose name says nothing. If no such
// field sorts the records, the import states that none has a role.
func (ck *checker) checkSpareFields() {
	reading, ok := ck.newReading()
	if !ok {
		return
	}
	matters := func(role string) bool { return role != roles.Account || reading.Has(roles.Side) }
	needed := where(reading.Undecided(), matters)
	if len(needed) == 0 {
		return
	}
	for _, field := range reading.Spare() {
		c := ck.table.find(columnOf(ck.specOf(field)))
		if c == nil || !ck.maySortRecords(c) || slices.Contains(ck.raised, aboutAccounts+"="+c.name) {
			continue
		}
		var words []string
		var remedies []answer
		for _, role := range needed {
			words = append(words, roles.Word(role))
			remedies = append(remedies, with("it is the "+roles.Word(role), "--map", role+"="+c.name+":text"))
		}
		if !ck.isAccepted(aboutAccounts, c.name) {
			ck.doubt(aboutSpare, c.name, fmt.Sprintf("%q may be the %s", c.name, strings.Join(words, " or the ")),
				"queries ignore it", remedies...)
		}
	}
}

// newReading returns how queries will read the stream. It reports false unless the import creates that stream.
func (ck *checker) newReading() (roles.Reading, bool) {
	var fields []schema.Field
	for _, pair := range ck.Settings.Maps {
		m, _ := source.ParseMapping(pair) // the import reports an error
		fields = append(fields, m.Fields...)
	}
	add := func(name string, isFilled bool) {
		if isFilled && ck.specOf(name) == "" {
			fields = append(fields, schema.Field{Name: name, Kind: schema.U32})
		}
	}
	add(roles.Side, ck.Settings.Values.SignedQty)
	add(roles.Symbol, ck.given.Symbol != "")
	s, err := schema.New(schema.Nanosecond, fields...)
	if err != nil || ck.dest.History != nil {
		return roles.Reading{}, false
	}
	return roles.Read(roles.Resolve(nil, s, nil, nil)), true
}

// maySortRecords reports whether a column has words or IDs that repeat, under a name that does not explain them.
func (ck *checker) maySortRecords(c *column) bool {
	texts := c.valuesIn(ck.records)
	isExplained := !c.isUnknown() || venueName.names(c) || otherSide.names(c) || c.sorts
	isLabel := idName.names(c) || !slices.ContainsFunc(texts, ck.isNumber)
	repeats := len(texts) < len(ck.records) && !c.hasGapsIn(ck.records)
	return len(texts) > 1 && (namesCustomers(c) || (isLabel && repeats && !isExplained))
}
