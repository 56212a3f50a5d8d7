package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// dayTotals add up the trades of each group by their stored trading day. A day can begin within a candle, and a late
// report can belong to an earlier one. So the totals are made of parts: the candles, grouped by the day too.
type dayTotals struct {
	parts   []query.Candle // not yet added, by time
	keys    int            // how many of a part's keys are those of its candle
	dayKey  int            // the index of the day among them all
	zone    *time.Location
	unit    schema.Unit
	totals  map[groupDay]*runningTotal
	last    map[groupDay]int64 // the start of the last part
	current map[string]int64   // by group: the newest day in its previous candle
}

type groupDay struct {
	group string
	day   int64
}

// followsStoredDays is false if the user has said when the totals begin, or if no record does.
func (c *candleRun) followsStoredDays(ctx context.Context) bool {
	if c.dayField() == "" || c.args.has("session") || c.args.has("offset") {
		return false
	}
	_, _, found := c.findLast(ctx, c.hasDay(), "ts")
	return found
}

// firstStoredDay returns the earliest trading day among the records after the time dropped. The dropped records are of
// no later day. ok is false if no such record has a day.
func (c *candleRun) firstStoredDay(ctx context.Context, dropped int64) (day int64, ok bool) {
	later := c.from(c.view).Where(query.And(c.hasDay(), query.Gt("ts", dropped)))
	return c.onlyValue(ctx, later, query.Min(c.dayField()))
}

// endOfStoredDay is endOfCutDay for trading days. The first one that remains may have begun on any earlier evening.
func (c *candleRun) endOfStoredDay(ctx context.Context, dropped int64) int64 {
	day, ok := c.firstStoredDay(ctx, dropped)
	if !ok {
		return dropped
	}
	ofDay := c.from(c.view).Where(query.And(c.hasDay(), query.Le(c.dayField(), day)))
	last, _ := c.onlyValue(ctx, ofDay, query.Max("ts"))
	return max(dropped, last)
}

// onlyValue returns an aggregate over the stored records of q. A failure refuses the query.
func (c *candleRun) onlyValue(ctx context.Context, q *query.Query, agg query.Agg) (value int64, ok bool) {
	r, err := q.OnMissing(func(*stream.DroppedError) {}).Run(ctx, agg)
	c.refuse(err)
	if err != nil || r.Len() == 0 {
		return 0, false
	}
	return r.At(0, 0).Int64()
}

// beginStoredDays returns the totals before the argument since.
func (c *candleRun) beginStoredDays(ctx context.Context) (_ *dayTotals, err error) {
	t := &dayTotals{keys: len(c.keys), zone: cmp.Or(c.args.interval().Zone, time.UTC), unit: c.schema.Unit(),
		totals: map[groupDay]*runningTotal{}, last: map[groupDay]int64{}, current: map[string]int64{}}
	t.dayKey = slices.IndexFunc(c.keys, func(k printing.Column) bool { return k.Field.Name == c.dayField() })
	var more []string
	if t.dayKey < 0 {
		t.dayKey, more = t.keys, []string{c.dayField()}
	}
	if t.parts, err = c.otherCandles(ctx, c.args.interval(), query.And(), more...); err != nil {
		return nil, err
	}
	first := cut{Day: lastDay, Zone: c.args["tz"]}
	for i := range t.parts {
		of := t.placeOf(&t.parts[i])
		t.last[of], first.Day = t.parts[i].Start, min(first.Day, of.day)
	}
	since := c.period.since
	if since == nil || len(t.parts) == 0 {
		return t, nil
	}
	const longestBreak = 10 // days: the evening session before a holiday belongs to the day after it
	earliest := first
	earliest.Day = min(first.Day, t.dateOf(&t.parts[0]))
	start := c.midnight(earliest, -longestBreak)
	if dropped := latestDropped(c.execution); dropped >= start && dropped < *since {
		if day, ok := c.firstStoredDay(ctx, dropped); ok && day < first.Day { // these days began after the drop
			start = dropped + 1
		}
	}
	isDated := query.Between(c.dayField(), first.Day, lastDay)
	isUndated := query.And(query.Not(c.hasDay()), query.Ge("ts", c.midnight(first, 0)))
	earlier, err := c.earlierDays(ctx, start, query.Or(isDated, isUndated), more...)
	for i := range earlier {
		t.addPart(&earlier[i])
	}
	return t, err
}

// earlierDays is otherCandles for the days from a time to the start of the period.
func (c *candleRun) earlierDays(ctx context.Context, start int64, where query.Pred,
	keys ...string) ([]query.Candle, error) {
	own, days := c.period, c.args.interval()
	defer func() { c.period = own }()
	c.period.since, c.period.until, days.Length = &start, own.since, dayLength
	return c.otherCandles(ctx, days, where, keys...)
}

// otherCandles returns the candles for another interval, a further condition and further keys.
func (c *candleRun) otherCandles(ctx context.Context, interval query.Interval, where query.Pred,
	keys ...string) ([]query.Candle, error) {
	holds := c.holds
	defer func() { c.holds = holds }()
	q, err := c.grouped(ctx, c.keys)
	if err != nil {
		return nil, err
	}
	o := c.options
	o.Amendments, o.Empty = &query.AmendmentOptions{Mode: c.amendments.Mode}, query.SkipEmpty
	return q.EveryInterval(interval).Where(where).By(keys...).Candles(ctx, o)
}

func (t *dayTotals) groupOf(c *query.Candle) string {
	return fmt.Sprintf("%q%q", c.Keys[:t.keys], c.IDs[:min(t.keys, len(c.IDs))])
}

func (t *dayTotals) dateOf(c *query.Candle) int64 { return dayOf(instant(c.Start, t.unit).In(t.zone)) }

func (t *dayTotals) placeOf(part *query.Candle) groupDay {
	day, _ := part.Keys[t.dayKey].Int64()
	if !isDay(day) {
		day = t.dateOf(part)
	}
	return groupDay{t.groupOf(part), day}
}

func (t *dayTotals) addPart(part *query.Candle) groupDay {
	of := t.placeOf(part)
	if t.totals[of] == nil {
		t.totals[of] = new(runningTotal)
	}
	t.totals[of].add(part)
	return of
}

// add returns the total of the newest trading day in a candle.
func (t *dayTotals) add(c *query.Candle) *runningTotal {
	newest := map[string]int64{}
	for ; len(t.parts) > 0 && t.parts[0].Start <= c.Start; t.parts = t.parts[1:] {
		of := t.addPart(&t.parts[0])
		newest[of.group] = max(newest[of.group], of.day)
	}
	maps.Copy(t.current, newest)
	group := t.groupOf(c)
	of := groupDay{group, t.current[group]}
	// An empty candle has no day. It continues the previous one, until both its trades and its date are over.
	isOver := c.Start > t.last[of] && t.dateOf(c) > of.day
	if isOver || t.totals[of] == nil {
		return new(runningTotal)
	}
	return t.totals[of]
}
