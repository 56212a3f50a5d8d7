package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
)

// checkOrder finds rows with one date whose order is not the one that positions will assume: that of the dates, or
// oldest first if there is only one.
func (in *inference) checkOrder() {
	times := in.times.values
	if len(times) < 2 || in.times.date != nil || in.hasClock(in.time) || in.records[len(times)-1].file > 0 {
		return
	}
	assumed := 1
	if times[0] > times[len(times)-1] {
		assumed = -1
	}
	c := in.witnessOfOrder(-assumed)
	if c == nil {
		return
	}
	order := map[int]string{1: "newest", -1: "oldest"}[assumed]
	text := fmt.Sprintf("%q shows that the rows of a day are %s first, but their dates do not, so positions would match "+
		"them in the wrong order", c.name, order)
	direction := func(r *row) string { return fmt.Sprint(r.cell(in.time), in.direction(r)) }
	matters := in.sym == nil || variesWithin(in.records, in.sym, direction) != ""
	if !matters || in.given.TimeColumn != "" || in.recalled {
		in.warn("%s", text)
		return
	}
	in.ask(text+": sort the file oldest first, or keep its order", "--time-column", in.time.name).
		Offer("keep the order of the file", "--time-column", in.time.name)
}

// witnessOfOrder returns a column of IDs, positions or balances that shows this order within each day, or nil.
// The order is 1 for oldest first, and -1 for newest first.
func (in *inference) witnessOfOrder(order int) *column {
	ids := in.tradeIDs()
	for _, c := range in.table.columns {
		if (slices.Contains(ids, c) || c.key == "id") && in.orderOfIDs(c) == order {
			return c
		}
	}
	shares := func(r *row) float64 { return in.direction(r) * math.Abs(in.approximate(r, in.qty)) }
	cash := func(r *row) float64 { return -in.direction(r) * in.worth(r) }
	for _, c := range in.numericColumns(in.records) {
		if !c.kept && (in.runningOrder(c, in.sym, shares) == order || in.runningOrder(c, nil, cash) == order) {
			return c
		}
	}
	return nil
}

// orderOfIDs returns 0 unless the numbers at the ends of the IDs rise, or fall, within every day.
func (in *inference) orderOfIDs(c *column) int {
	const least = 2
	number := func(r *row) uint64 {
		text := r.cell(c)
		start := len(text)
		for start > 0 && isDigit(text[start-1]) {
			start--
		}
		n, _ := strconv.ParseUint(text[start:], 10, 64)
		return n
	}
	steps, sum := 0, 0
	for i, r := range in.records[1:] {
		if above := in.records[i]; above.cell(in.time) == r.cell(in.time) {
			steps++
			sum += cmp.Compare(number(r), number(above))
		}
	}
	if steps < least {
		return 0
	}
	return sum / steps
}

// runningOrder returns 1 if a column is the running sum of the changes from the top, -1 if from the bottom, and 0 if
// it shows neither. It has a sum for each value of group, which may be nil.
func (in *inference) runningOrder(c, group *column, change func(*row) float64) int {
	const rowsMax = 300 // of the first rows, between which the sample has no gaps
	isNear := func(moved, expected float64) bool { return math.Abs(moved-expected) < withFees*math.Abs(expected) }
	forward, backward := true, true
	last := map[string]*row{}
	for _, r := range in.records[:min(len(in.records), rowsMax)] {
		above := last[r.cell(group)]
		last[r.cell(group)] = r
		if above == nil {
			continue
		}
		moved := in.approximate(r, c) - in.approximate(above, c)
		forward = forward && isNear(moved, change(r))
		backward = backward && isNear(-moved, change(above))
	}
	switch {
	case forward == backward:
		return 0
	case forward:
		return 1
	}
	return -1
}
