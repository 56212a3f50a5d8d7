package infer

import (
	"math"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
)

// These rules find the terms that split one symbol into contracts, by the values of unused columns.

var (
	contractCode = lazyregexp.New(`(?i)^(\d{0,2}[ -]?(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]{0,6}` +
		`[ '-]{0,2}\d\d(\d\d)?|(?-i:[FGHJKMNQUVXZ])\d\d?|20\d\d[-/]?(0[1-9]|1[0-2])|\d\d?[-/]20\d\d)$`)
	optionRight = oneOf(`c p call put ce pe`)
)

// holdsTerms judges a column whose name says nothing. checkSymbols knows the others.
func (in *inference) holdsTerms(c *column) bool {
	texts := c.valuesIn(in.records)
	if len(texts) == 0 || ofStatement.names(c) || ofJournal.names(c) {
		return false
	}
	all := func(test func(string) bool) bool { return len(where(texts, test)) == len(texts) }
	areRights := all(func(text string) bool { return optionRight.matches(strings.ToLower(text)) })
	areMonths := all(contractCode.MatchString) && !idName.names(c) && !in.namesMonthOfTrade(c)
	if len(texts) == 1 { // a single letter may be any code
		return areMonths || in.holdsLegs(c) || (areRights && len(texts[0]) > 1)
	}
	return areRights || areMonths || in.holdsLegs(c) || in.holdsExpiries(c) || in.holdsStrikes(c)
}

// symbolWith returns the mapping that adds columns to the symbol.
func (in *inference) symbolWith(terms ...string) string {
	parts := slices.Concat([]string{in.sym.name + ":text"}, namesOf(in.sym.terms), terms)
	return in.field(roles.Symbol) + "=" + strings.Join(parts, ":plus=")
}

// holdsStrikes reports whether a column has round prices that do not follow those of the fills, as a limit does. Under
// an unknown name, they must also repeat and exceed the price, as a strike exceeds its premium.
func (in *inference) holdsStrikes(c *column) bool {
	const step = 0.5
	rows := where(in.records, func(r *row) bool { return !isNothing(r.cell(c)) })
	isRound := func(r *row) bool { return in.approximate(r, c) > 0 && math.Mod(in.approximate(r, c), step) == 0 }
	ratio := func(r *row) float64 { return in.approximate(r, c) / in.approximate(r, in.px) }
	follows := most(rows, func(r *row) bool { return math.Abs(ratio(r)-1) < withFees })
	isOfOrder := otherPrice.names(c) || plainPrice.names(c)
	if len(rows) == 0 || len(where(rows, isRound)) < len(rows) || follows || isOfOrder {
		return false
	}
	exceeds := most(rows, func(r *row) bool { return ratio(r) > 2 })
	isUnknown := c.isUnknown() && !idName.names(c) && !anyTime.names(c)
	return anyPrice.names(c) || (isUnknown && exceeds && 2*len(c.valuesIn(rows)) <= len(rows))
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
			if in.records[i].cell(c) != "" { // a cell that is no date counts as 1970
				distances = append(distances, ts-in.times.values[i])
			}
		}
		nearest, farthest := slices.Min(distances), slices.Max(distances)
		return nearest > -2*day && farthest-nearest > settlement
	})
}
