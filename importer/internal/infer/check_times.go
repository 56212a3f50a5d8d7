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
		if ck.given.TimeColumn != "" {
			ck.accept(aboutTime, c.name)
		}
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
	ids := where(ck.table.columns, func(c *column) bool { return ck.holdsTradeIDs(c) || c.key == "id" })
	witnesses = append(witnesses, where(ids, func(c *column) bool { return ck.fallsEachDay(rows, c) })...)
	clocks := where(ck.table.columns, func(c *column) bool { return ck.clockFallsEachDay(rows, c) })
	witnesses = append(witnesses, clocks...)
	text := ""
	if len(witnesses) > 0 {
		text = fmt.Sprintf("%q shows that the rows of a day are %s first, but their dates do not", witnesses[0].name, word)
	} else if len(ck.time.valuesIn(rows)) == 1 { // several dates show the order of the file
		text = ck.describeOrder(rows, ids)
	}
	if text == "" {
		return
	}
	if ck.given.TimeColumn != "" {
		ck.accept(aboutOrder, ck.time.name)
	}
	ck.doubt(aboutOrder, ck.time.name, text, "let positions match the rows in the order of the dates",
		byHand("sort the file oldest first"))
}

// describeOrder finds a sale that precedes the purchase that covers it, or IDs that only fall. It returns "" for none.
func (ck *checker) describeOrder(rows []*row, ids []*column) string {
	const noise = 1e-9
	falls := func(c *column) bool {
		numbers := ck.numbersIn(rows, []*column{c})[c]
		slices.Reverse(numbers)
		return slices.IsSorted(numbers) && numbers[0] > 0 && numbers[0] < numbers[len(numbers)-1]
	}
	hasFallingIDs := slices.ContainsFunc(ids, falls)
	held, last := map[string]float64{}, map[string]*row{}
	for _, r := range rows {
		symbol := r.cell(ck.sym)
		if above := last[symbol]; above != nil {
			// A stream with records may hold what is sold.
			covers := held[symbol] < -noise && ck.direction(above) < 0 && ck.direction(r) > 0 && !ck.dest.HasRecords
			if covers || hasFallingIDs {
				return fmt.Sprintf("positions would take line %d before line %d, which has the same date, but the rows "+
					"may be newest first", above.line, r.line)
			}
		}
		held[symbol] += ck.bought(r)
		last[symbol] = r
	}
	return ""
}

// clockFallsEachDay reports whether an unused column has times on the days of the trades that fall within each.
func (ck *checker) clockFallsEachDay(rows []*row, c *column) bool {
	if ck.kept[c] || otherTime.names(c) || ofStatement.names(c) || !ck.holdsTimes(c) || !ck.hasClock(c) {
		return false
	}
	times, falls := ck.read(c, nil, ck.readings(c, nil, "")[0].format, rows).values, false
	days := ck.read(ck.time, nil, ck.times.format, rows).values
	if !slices.EqualFunc(times, days, func(ts, day int64) bool { return ts >= day && ts-day < int64(24*time.Hour) }) {
		return false
	}
	for i, r := range rows[1:] {
		if rows[i].cell(ck.time) != r.cell(ck.time) {
			continue
		}
		if times[i+1] > times[i] {
			return false
		}
		falls = falls || times[i+1] < times[i]
	}
	return falls
}

// fallsEachDay reports whether the numbers at the ends of the IDs fall within every day, and at least twice.
func (ck *checker) fallsEachDay(rows []*row, c *column) bool {
	number := func(r *row) uint64 {
		n, _ := strconv.ParseUint(r.cell(c)[len(strings.TrimRight(r.cell(c), "0123456789")):], 10, 64)
		return n
	}
	steps := 0
	for i, r := range rows[1:] {
		if above := rows[i]; above.cell(ck.time) == r.cell(ck.time) {
			if number(r) >= number(above) {
				return false
			}
			steps++
		}
	}
	return steps >= 2
}
