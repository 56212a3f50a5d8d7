package infer

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/textio"
)

func (ck *checker) checkSymbol() {
	if ck.sym == nil {
		return
	}
	ck.doubtSpellings(roles.Symbol, ck.sym)
	if ck.sym.hasGapsIn(ck.records) {
		ck.doubtColumn(roles.Symbol, ck.sym, aboutSymbol, fmt.Sprintf("some trades have no symbol in %q", ck.sym.name))
	}
}

// doubtSpellings finds a new symbol or account that looks like another one, but would be a position of its own.
func (ck *checker) doubtSpellings(role string, c *column) {
	stored, isListed := ck.dest.Names[ck.field(role)]
	ck.comparesFiles = ck.comparesFiles || !isListed
	spellings := map[string]string{}
	for _, name := range stored {
		spellings[looks(name)] = name
	}
	for _, text := range c.valuesIn(ck.records) {
		name := norm.NFC.String(textio.Comparable(text)) // as the import stores it
		other, isSeen := spellings[looks(name)]
		if !isSeen {
			spellings[looks(name)] = name
		} else if other != name && !slices.Contains(stored, name) {
			ck.doubt(aboutSpelling, name, fmt.Sprintf("%+.40q in %q looks like %+.40q", name, c.name, other),
				"store it as another "+roles.Word(role), byHand("correct the file"))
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

// checkInstruments looks for different instruments with one name, such as a share and its options.
func (ck *checker) checkInstruments(unused []*column) {
	if ck.sym == nil {
		return
	}
	mayBeClass := slices.Contains([]string{"product", "asset", "code", "market"}, ck.sym.key)
	var terms []*column
	currencies := ck.currencyColumns()
	for _, c := range ck.table.columns {
		mayBeFiner := mayBeClass && symbolRank(c) == 1 && c.key != "market" && !c.hasGapsIn(ck.records)
		switch {
		case c.index == ck.sym.index, slices.Contains(ck.sym.terms, c):
		case contractTerm.names(c), slices.Contains(currencies, c), slices.Contains(unused, c) && ck.holdsTerms(c):
			terms = append(terms, c)
		case mayBeFiner, ck.isUnexplained(c) && ck.hidesSymbols(c):
			if name := variesWithin(ck.records, ck.sym, func(r *row) string { return "=" + r.cell(c) }); name != "" {
				ck.doubtColumn(roles.Symbol, c, aboutInstruments, fmt.Sprintf("%.40q in %q may stand for several "+
					"instruments, which differ in %q", name, ck.sym.name, c.name))
			}
		}
	}
	ck.checkTerms(terms, ck.records)
	if name := variesWithin(ck.records, ck.sym, func(r *row) string { return unitOf(r.cell(ck.px)) }); name != "" {
		ck.doubt(aboutInstruments, ck.px.name, fmt.Sprintf("%.40q has prices in several currencies", name), asOnePosition,
			byHand("give each currency a symbol of its own in the file"))
	}
}

// hidesSymbols reports whether a column tells instruments apart, beside a symbol that has a vague name or one value:
// Name is the customer, and Coin has BTC at 90000 and ETH at 3000.
func (ck *checker) hidesSymbols(c *column) bool {
	isVague := symbolRank(ck.sym) == 1
	if !ck.sortsPrices(c, ck.sym) || (!isVague && len(ck.sym.valuesIn(ck.records)) > 1) {
		return false
	}
	hasDigits := strings.ContainsAny(ck.records[0].cell(c), "0123456789") // as a reference has
	hasTickers := isVague && !hasDigits && ck.holdsTickers(c) && !orderTerm.names(c) && !ck.holdsTickers(ck.sym)
	return hasTickers || (ck.repeats(c) && ck.alternates(c))
}
