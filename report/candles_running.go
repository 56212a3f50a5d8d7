package report

import (
	"context"
	"fmt"
	"iter"
	"math"
	"math/big"
	"slices"
	"time"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// runningTotals add up the candles of each group, from the start of a day or session.
type runningTotals struct {
	days   query.Interval
	unit   schema.Unit
	end    int64 // of the current day
	groups map[string]*runningTotal
}

type runningTotal struct{ volume, value big.Rat }

func (t *runningTotal) add(c *query.Candle) {
	volume := amountOf(c.Volume)
	t.volume.Add(&t.volume, volume)
	t.value.Add(&t.value, volume.Mul(volume, amountOf(c.VWAP))) // which is exact until it is printed
}

// A runningAdder takes the candles in their order, and returns the total at the end of each.
type runningAdder interface {
	add(*query.Candle) *runningTotal
}

func (c *candleRun) addRunningColumns() error {
	switch i := c.args.interval(); {
	case c.options.Quantity == "":
		return invalid("--running needs a volume; --quantity names the field")
	case i.Length == 0 || dayLength%i.Length != 0:
		return invalid("--running begins again each day, so --every must divide 24 hours")
	}
	for _, column := range c.columns[len(c.columns)-3:][:2] { // volume and vwap
		column.Name = "running_" + column.Name
		c.columns = append(c.columns, column)
	}
	return nil
}

// omitCutTotals is omitCutIntervals for running totals, which are wrong for the rest of a day that retention has cut.
// It moves the period to the first candle that remains, so that the totals include the day's earlier records.
func (c *candleRun) omitCutTotals(ctx context.Context, q *query.Query) {
	cut, ok := findCut(ctx, c.execution)
	if !ok {
		return
	}
	if c.period.since == nil { // otherwise beginRunning fails if the day lacks records
		cut.lastLacking = c.endOfCutDay(ctx, cut.lastLacking)
		cut.cause = "retention may have dropped records of their day"
	}
	if next, ok := cut.omit(ctx, c.execution, q); ok {
		c.period.since = &next
	}
}

// dateGaps says in each gap that the request has accepted which candles and totals are whole. Only the query can know
// that, because a trading day may begin at any time. Call it before the events are written.
func (c *candleRun) dateGaps(ctx context.Context) {
	var accepted []*Gap
	for _, e := range c.events {
		if e.Gap != nil && !e.Gap.Prefix {
			accepted = append(accepted, e.Gap)
		}
	}
	if accepted == nil {
		return
	}
	hasExpired := slices.ContainsFunc(accepted, func(g *Gap) bool {
		return metafile.KindOf(g.Reason) == metafile.DropExpired
	})
	dropped := int64(math.MinInt64)
	for _, snap := range c.view.Snapshots {
		dropped = max(dropped, snap.RetainedAfter())
		if hasExpired { // the stream's own list of drops does not show what has expired in the bucket
			dropped = max(dropped, snap.GoneUntil(0))
		}
	}
	if dropped == math.MinInt64 {
		return
	}
	unit := c.schema.Unit()
	_, end, _ := c.args.interval().Bounds(dropped, unit) // the query has checked the interval
	var totalsFrom time.Time
	if c.args.flag("running") {
		totalsFrom = instant(c.endOfCutDay(ctx, dropped)+1, unit).UTC()
	}
	for _, g := range accepted {
		g.WholeFrom, g.TotalsFrom = instant(end+1, unit).UTC(), totalsFrom
	}
}

// endOfCutDay returns the last time of the days that may have had a record at or before the time dropped.
func (c *candleRun) endOfCutDay(ctx context.Context, dropped int64) int64 {
	if c.followsStoredDays(ctx) {
		return c.endOfStoredDay(ctx, dropped)
	}
	days := c.args.interval()
	days.Length = dayLength
	_, end, _ := days.Bounds(dropped, c.schema.Unit()) // the query checks the offset
	return end
}

// beginRunning returns the totals of the day before the argument since, or nil without the argument running.
func (c *candleRun) beginRunning(ctx context.Context) (runningAdder, error) {
	if !c.args.flag("running") {
		return nil, nil
	}
	if c.followsStoredDays(ctx) {
		return c.beginStoredDays(ctx)
	}
	t := &runningTotals{days: c.args.interval(), unit: c.schema.Unit(), end: math.MinInt64}
	t.days.Length = dayLength
	since := c.period.since
	if since == nil {
		return t, nil
	}
	start, _, _ := t.days.Bounds(*since, t.unit) // the query has checked the offset
	earlier, err := c.earlierDays(ctx, start, query.And())
	for i := range earlier {
		t.add(&earlier[i])
	}
	return t, err
}

func (t *runningTotals) add(c *query.Candle) *runningTotal {
	if c.Start > t.end || t.groups == nil {
		_, t.end, _ = t.days.Bounds(c.Start, t.unit)
		t.groups = map[string]*runningTotal{}
	}
	key := fmt.Sprintf("%q%q", c.Keys, c.IDs)
	if t.groups[key] == nil {
		t.groups[key] = new(runningTotal)
	}
	t.groups[key].add(c)
	return t.groups[key]
}

// write prints candles. w and running may be nil.
func (c *candleRun) write(p *printing.Results, w *withholder, list iter.Seq[query.Candle], running runningAdder) error {
	for candle := range list {
		if w != nil {
			first, last := c.timesOf(&candle)
			w.expect(candleKeys(&candle), first, last)
		}
		if p.Candle(&candle); running != nil {
			total := running.add(&candle)
			volume, _ := valueOf(&total.volume, c.columns[p.Row.Len()].Scale) // a sum of 64-bit values fits
			p.Cell(volume)
			p.Row.Text(c.averageOf(total))
		}
		if err := p.EndCandle(&candle, c.w.Write); err != nil {
			return err
		}
	}
	return nil
}

func (c *candleRun) averageOf(total *runningTotal) string {
	if total.volume.Sign() == 0 {
		return ""
	}
	return halfToEven(new(big.Rat).Quo(&total.value, &total.volume), c.columns[len(c.columns)-1].Scale)
}
