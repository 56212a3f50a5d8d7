package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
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
		isNamed := namesCustomers(c) && len(texts) > 1 && !ck.hasRole(c)
		hasContacts := most(texts, isMailAddress) || (slices.Contains(ck.labels, c) && slices.ContainsFunc(texts, isContact))
		if hasContacts && len(texts) > 1 && !ck.hasRole(c) {
			ck.doubtAccounts(c, fmt.Sprintf("%q has personal addresses, which may be accounts, and are stored only as such",
				c.name))
		} else if isNamed || (followsOthers && accountName.names(c) && len(texts) > 0) || ck.showsAccounts(c) {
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
	apart := ck.asAccounts("give each its own positions", c, spec)
	if slices.Contains(ck.dest.Strings, labelField(c)) { // the stored records have their accounts
		apart = answer{Label: "give each its own positions",
			Before: []string{ck.alterCommand("--role", roles.Account+"="+labelField(c))}}
	}
	ck.doubt(aboutAccounts, c.name, text, "store all trades in one account", apart)
}

// checkAddresses asks before a new stream keeps e-mail addresses from a column that no flag names.
func (ck *checker) checkAddresses() {
	if ck.dest.History != nil || ck.table.isListing() {
		return
	}
	for _, pair := range ck.Settings.Maps {
		field, spec, _ := strings.Cut(pair, "=")
		c := ck.table.find(columnOf(spec))
		if c != nil && !ck.isMapped(c) && slices.ContainsFunc(c.valuesIn(ck.records), isMailAddress) {
			ck.doubt(aboutAddresses, c.name, fmt.Sprintf("%q has e-mail addresses, which nobody can remove from the field "+
				"%s later", c.name, field), "store them", with("store the rows without that field", "--map", field+"="))
		}
	}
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

// showsAccounts judges a column of labels by its effect, whatever its name and its spelling. A doubt about a column
// that is stored needs proof. A column that would be lost needs only to fit, or to have been constant in earlier files.
func (ck *checker) showsAccounts(c *column) bool {
	const chanceMax = 0.01
	if !slices.Contains(ck.labels, c) || !ck.hasPositions() {
		return false
	}
	chance, fits := ck.fitsAccounts(c)
	fits = fits && ck.alternates(c) // batches that follow each other are not random
	if ck.isStored(c) {
		return fits && chance < chanceMax
	}
	return fits || c.wasConstant
}

// fitsAccounts reports whether a label sells a symbol that another label holds too, and no label ever sells what only
// others have bought. It also returns the chance that random labels do so.
//
//	K1 buys 100, and K2 buys 30
//	K2 sells 30    fits: a random label is K2 in about half of the rows
//	K2 sells 100   does not fit: a mood or a channel does that sooner or later
func (ck *checker) fitsAccounts(c *column) (chance float64, fits bool) {
	rows := ck.firstRecords()
	shares := map[string]float64{}
	for _, r := range rows {
		shares[r.cell(c)] += 1 / float64(len(rows))
	}
	bySymbol, openings := map[string]map[string]float64{}, map[string]int{}
	chance = 1
	for _, r := range rows {
		label, sold := r.cell(c), -ck.bought(r)
		if bySymbol[r.cell(ck.sym)] == nil {
			bySymbol[r.cell(ck.sym)] = map[string]float64{}
		}
		held := bySymbol[r.cell(ck.sym)]
		own, total, alike := held[label], 0.0, 0.0
		for other, quantity := range held {
			total += quantity
			closesBoth := math.Abs(quantity-sold) < noise && math.Abs(own-sold) < noise
			if closesBoth || (quantity > sold-noise && own > sold+noise) {
				alike += shares[other]
			}
		}
		switch {
		case sold <= 0 && own < noise:
			openings[label]++
		case sold > own+noise && sold < total+noise:
			return 1, false
		case sold > 0 && sold < own+noise && total > own+noise:
			fits = true
			if openings[label] > 1 { // the ID of a lot opens only once
				chance *= alike
			}
		}
		held[label] = max(0, own-sold) // the rest was bought before the file
	}
	return chance, fits
}

// checkSpareFields asks what the queries of a new stream would ask about a table that keeps its own columns. If no
// field with an unknown name sorts the records, the import states that none has a role.
func (ck *checker) checkSpareFields() {
	var fields []schema.Field
	for _, pair := range ck.Settings.Maps {
		m, _ := source.ParseMapping(pair) // the import reports an error
		fields = append(fields, m.Fields...)
	}
	s, err := schema.New(schema.Nanosecond, fields...)
	if err != nil || ck.dest.History != nil {
		return
	}
	reading := roles.Read(roles.Resolve(nil, s, nil, nil))
	needed := where(reading.Undecided(), func(role string) bool {
		isGiven := role == roles.Symbol && ck.hasSymbolOfFile()
		return !isGiven && (role != roles.Account || reading.Has(roles.Side))
	})
	for _, field := range reading.Spare() {
		c := ck.table.find(columnOf(ck.specOf(field)))
		if len(needed) == 0 || c == nil || !ck.maySortRecords(c) {
			continue
		}
		var words []string
		var remedies []answer
		for _, role := range needed {
			words = append(words, roles.Word(role))
			remedies = append(remedies, with("it is the "+roles.Word(role), "--map", role+"="+c.name+":text"))
		}
		ck.doubt(aboutSpare, c.name, fmt.Sprintf("%q may be the %s", c.name, strings.Join(words, " or the ")),
			"queries ignore it", remedies...)
	}
}

// maySortRecords reports whether a column has words or IDs that repeat, under a name that does not explain them.
func (ck *checker) maySortRecords(c *column) bool {
	texts := c.valuesIn(ck.records)
	isExplained := !c.isUnknown() || venueName.names(c) || otherSide.names(c) || c.sorts
	isLabel := idName.names(c) || !slices.ContainsFunc(texts, ck.isNumber)
	repeats := len(texts) < len(ck.records) && !c.hasGapsIn(ck.records)
	return len(texts) > 1 && (namesCustomers(c) || (isLabel && repeats && !isExplained))
}
