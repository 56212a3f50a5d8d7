package infer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// checkTimesOfDay looks for the time of day of a ts that has none. A table without trades keeps that column.
func (ck *checker) checkTimesOfDay() {
	if ck.px == nil || ck.time == nil || ck.times.date != nil || ck.times.needsDate || ck.hasClock(ck.time) {
		return
	}
	for _, c := range ck.table.columns {
		if ck.kept[c] || c == ck.px || c == ck.qty || otherTime.names(c) || ofJournal.names(c) {
			continue
		}
		texts := c.valuesIn(ck.records)
		hasTimes := !isNothing(strings.Join(texts, "")) && most(texts, func(text string) bool {
			return timeOfDay.MatchString(text) || (anyTime.names(c) && clockInDigit.MatchString(text))
		})
		if !hasTimes {
			continue
		}
		ck.acceptIf(ck.given.TimeColumn != "", aboutTime, c.name)
		ck.doubt(aboutTime, c.name, fmt.Sprintf("ts is only the date in %q, without the time of day in %q", ck.time.name,
			c.name), "store only the date", with("store both, with --time-format if need be", "--date-column",
			ck.time.name, "--time-column", c.name))
	}
}

// checkOrder is for dates without times. Positions take the rows of a day in the order of the dates, or from the top if
// there is only one.
func (ck *checker) checkOrder() {
	times := ck.times.values
	if len(times) < 2 || ck.times.date != nil || ck.hasClock(ck.time) {
		return
	}
	start := 0
	for i, r := range ck.records {
		if i+1 == len(ck.records) || ck.records[i+1].file != r.file {
			ck.checkOrderOfFile(ck.records[start:i+1], times[start] > times[i])
			start = i + 1
		}
	}
}

// checkOrderOfFile asks if a column proves another order, since no change of the mapping can correct that.
func (ck *checker) checkOrderOfFile(written []*row, datesFall bool) {
	rows, other, word := slices.Clone(written), -1, "newest"
	if datesFall {
		other, word = 1, "oldest"
		slices.Reverse(rows)
	}
	cash := func(r *row) float64 { return -ck.direction(r) * ck.worth(r) }
	witnesses := where(ck.numericColumns(written), func(c *column) bool {
		isPosition := ck.runningOrder(written, c, ck.sym, ck.bought) == other
		return !ck.kept[c] && (isPosition || ck.runningOrder(written, c, nil, cash) == other)
	})
	isOneDay := len(ck.time.valuesIn(rows)) == 1 // several dates show the order of the file
	witnesses = append(witnesses, where(ck.table.columns, func(c *column) bool {
		idFalls := ck.fallsWithinDays(rows, ck.serialsIn(rows, c))
		return idFalls > 1 || (isOneDay && idFalls > 0) || ck.fallsWithinDays(rows, ck.clocksIn(rows, c)) > 0
	})...)
	text := ""
	if len(witnesses) > 0 {
		text = fmt.Sprintf("%q shows that the rows of a day are %s first, but their dates do not", witnesses[0].name, word)
	} else if sale := ck.saleBeforePurchase(rows); isOneDay && sale != nil {
		text = fmt.Sprintf("line %d sells what a later line of its date buys, so the rows may be newest first", sale.line)
	}
	if text == "" {
		return
	}
	ck.acceptIf(ck.given.TimeColumn != "", aboutOrder, ck.time.name)
	ck.doubt(aboutOrder, ck.time.name, text, "let positions match the rows in the order of the dates",
		byHand("sort the file oldest first"))
}

// saleBeforePurchase returns a sale that the next row of its symbol covers, or nil. A stream with records may hold
// what is sold.
func (ck *checker) saleBeforePurchase(rows []*row) *row {
	held, last := map[string]float64{}, map[string]*row{}
	for _, r := range rows {
		symbol := r.cell(ck.sym)
		if held[symbol] < -noise && ck.direction(last[symbol]) < 0 && ck.direction(r) > 0 && !ck.dest.HasRecords {
			return last[symbol]
		}
		held[symbol] += ck.bought(r)
		last[symbol] = r
	}
	return nil
}

// fallsWithinDays returns how often the numbers of some rows fall within a day, or 0 if they ever rise.
func (ck *checker) fallsWithinDays(rows []*row, numbers []int64) (falls int) {
	for i := 1; i < len(numbers); i++ {
		switch {
		case rows[i].cell(ck.time) != rows[i-1].cell(ck.time):
		case numbers[i] > numbers[i-1]:
			return 0
		case numbers[i] < numbers[i-1]:
			falls++
		}
	}
	return falls
}

// clocksIn returns the times of an unused column if they are on the days of the trades, or else nil.
func (ck *checker) clocksIn(rows []*row, c *column) []int64 {
	if ck.kept[c] || otherTime.names(c) || ofStatement.names(c) || !ck.holdsTimes(c) || !ck.hasClock(c) {
		return nil
	}
	times := ck.read(c, nil, ck.readings(c, nil, "")[0].format, rows).values
	days := ck.read(ck.time, nil, ck.times.format, rows).values
	if !slices.EqualFunc(times, days, func(ts, day int64) bool { return ts >= day && ts-day < int64(24*time.Hour) }) {
		return nil
	}
	return times
}

// serialsIn returns the numbers at the ends of the trades' IDs, or nil if one lacks that number.
func (ck *checker) serialsIn(rows []*row, c *column) (numbers []int64) {
	if !namesTradeID(c) && c.key != "id" {
		return nil
	}
	for _, r := range rows {
		n, err := strconv.ParseInt(r.cell(c)[len(strings.TrimRight(r.cell(c), "0123456789")):], 10, 64)
		if err != nil {
			return nil
		}
		numbers = append(numbers, n)
	}
	return numbers
}
