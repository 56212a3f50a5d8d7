package infer

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/base/lazyregexp"
)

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
	strike := firstOf(where(ck.table.columns, func(c *column) bool { return strings.Contains(c.key, "strike") }))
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

// holdsStrikes reports whether a column with the name of a price has round numbers that do not follow the prices of
// the fills, as a limit does.
func (ck *checker) holdsStrikes(c *column) bool {
	const step = 0.5
	rows := where(ck.records, func(r *row) bool { return !isNothing(r.cell(c)) })
	isRound := func(r *row) bool { return ck.approximate(r, c) > 0 && math.Mod(ck.approximate(r, c), step) == 0 }
	follows := func(r *row) bool { return math.Abs(ck.approximate(r, c)/ck.approximate(r, ck.px)-1) < withFees }
	isNamed := anyPrice.names(c) && !exchangeRate.names(c) && !otherPrice.names(c) && !plainPrice.names(c)
	return isNamed && len(rows) > 0 && all(rows, isRound) && !most(rows, follows)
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
