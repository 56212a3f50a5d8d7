package infer

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// checkOrder is for dates without times. Positions take the rows of a day in the order of the dates, or from the top if
// there is only one.
func (in *inference) checkOrder() {
	times := in.times.values
	if len(times) < 2 || in.times.date != nil || in.hasClock(in.time) {
		return
	}
	start := 0
	for i, r := range in.records {
		if i+1 == len(in.records) || in.records[i+1].file != r.file {
			in.checkOrderOfFile(in.records[start:i+1], times[start] > times[i])
			start = i + 1
		}
	}
}

// checkOrderOfFile asks if a column proves another order, since no change of the mapping can correct that.
func (in *inference) checkOrderOfFile(written []*row, datesFall bool) {
	rows, other, word := slices.Clone(written), -1, "newest"
	if datesFall {
		other, word = 1, "oldest"
		slices.Reverse(rows)
	}
	cash := func(r *row) float64 { return -in.direction(r) * in.worth(r) }
	witnesses := where(in.numericColumns(written), func(c *column) bool {
		isPosition := in.runningOrder(written, c, in.sym, in.bought) == other
		return !c.kept && (isPosition || in.runningOrder(written, c, nil, cash) == other)
	})
	ids := where(in.table.columns, func(c *column) bool { return in.holdsTradeIDs(c) || c.key == "id" })
	witnesses = append(witnesses, where(ids, func(c *column) bool { return in.fallsEachDay(rows, c) })...)
	clocks := where(in.table.columns, func(c *column) bool { return in.clockFallsEachDay(rows, c) })
	witnesses = append(witnesses, clocks...)
	text := ""
	if len(witnesses) > 0 {
		text = fmt.Sprintf("%q shows that the rows of a day are %s first, but their dates do not, so positions would "+
			"match them in the wrong order", witnesses[0].name, word)
	} else if len(in.time.valuesIn(rows)) == 1 { // several dates show the order of the file
		text = in.describeOrder(rows, ids)
	}
	if text != "" {
		in.doubtUnless(in.given.TimeColumn != "", aboutOrder, in.time.name, text+": sort the file oldest first")
	}
}

// describeOrder finds a sale that precedes the purchase that covers it, or an ID that falls. It returns "" for none.
func (in *inference) describeOrder(rows []*row, ids []*column) string {
	const noise = 1e-9
	held, last := map[string]float64{}, map[string]*row{}
	for _, r := range rows {
		symbol := r.cell(in.sym)
		if above := last[symbol]; above != nil {
			falls := func(c *column) bool { return in.approximate(r, c) < in.approximate(above, c) }
			// A stream with records may hold what is sold.
			covers := held[symbol] < -noise && in.direction(above) < 0 && in.direction(r) > 0 && !in.dest.HasRecords
			if covers || slices.ContainsFunc(ids, falls) {
				return fmt.Sprintf("positions would take line %d before line %d, which has the same date, but the rows "+
					"may be newest first", above.line, r.line)
			}
		}
		held[symbol] += in.bought(r)
		last[symbol] = r
	}
	return ""
}

// clockFallsEachDay reports whether an unused column has times of the trades that fall within every day.
func (in *inference) clockFallsEachDay(rows []*row, c *column) bool {
	if c.kept || otherTime.names(c) || !in.holdsTimes(c) || !in.hasClock(c) {
		return false
	}
	times, falls := in.read(c, nil, in.readings(c, nil, "")[0].format, rows).values, false
	for i, r := range rows[1:] {
		if rows[i].cell(in.time) != r.cell(in.time) {
			continue
		}
		if times[i+1] > times[i] {
			return false
		}
		falls = falls || times[i+1] < times[i]
	}
	return falls
}

// bought is negative for a sale.
func (in *inference) bought(r *row) float64 {
	return in.direction(r) * math.Abs(in.approximate(r, in.qty))
}

// fallsEachDay reports whether the numbers at the ends of the IDs fall within every day, and at least twice.
func (in *inference) fallsEachDay(rows []*row, c *column) bool {
	number := func(r *row) uint64 {
		n, _ := strconv.ParseUint(r.cell(c)[len(strings.TrimRight(r.cell(c), "0123456789")):], 10, 64)
		return n
	}
	steps := 0
	for i, r := range rows[1:] {
		if above := rows[i]; above.cell(in.time) == r.cell(in.time) {
			if number(r) >= number(above) {
				return false
			}
			steps++
		}
	}
	return steps >= 2
}

// runningOrder returns 1 if a column is the running sum of the changes from the top, -1 if from the bottom, and 0 if
// it shows neither. It has a sum for each value of group, which may be nil.
func (in *inference) runningOrder(rows []*row, c, group *column, change func(*row) float64) int {
	const rowsMax = 300 // of the first rows, between which the sample has no gaps
	isNear := func(moved, expected float64) bool { return math.Abs(moved-expected) < withFees*math.Abs(expected) }
	forward, backward := true, true
	last := map[string]*row{}
	for _, r := range rows[:min(len(rows), rowsMax)] {
		if above := last[r.cell(group)]; above != nil {
			moved := in.approximate(r, c) - in.approximate(above, c)
			forward = forward && isNear(moved, change(r))
			backward = backward && isNear(-moved, change(above))
		}
		last[r.cell(group)] = r
	}
	switch {
	case forward == backward:
		return 0
	case forward:
		return 1
	}
	return -1
}
