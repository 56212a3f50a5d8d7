package report

import (
	"context"
	"maps"
	"math"
	"time"

	"example.com/ledger/internal/reading/follow"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// followPause limits how often the open candles of a plain stream are computed.
const followPause = 5 * time.Millisecond

// A candleFollower writes an interval's candles once a later interval has a record. For a set it
// waits one more round, so that other partitions can deliver their records of the interval.
type candleFollower struct {
	*candleRun
	newest int64        // the start of the newest interval seen
	ends   []stream.Seq // of the previous round; nil in the first
	needed []stream.Seq // the newest interval may have records from here on
}

func (c *candleRun) follow(ctx context.Context) error {
	f := &candleFollower{candleRun: c, newest: math.MinInt64}
	c.amendments.OnAmendment = f.amended
	pause := followPause
	if c.view.Partitioned {
		pause = partition.DelayDefault
	}
	fields := c.roles().All()
	for {
		pending, err := f.round(ctx)
		c.memory.Reset() // the next record may be hours away
		if err == nil {
			err = follow.Sleep(c.request, pause)
		}
		if err == nil && !pending {
			err = follow.Any(c.request, c.source.Wait, f.ends)
		}
		if err == nil {
			ctx, err = c.acquire()
		}
		if err != nil {
			return err
		}
		if !maps.Equal(fields, c.roles().All()) { // each round reads the other meanings again, but its columns are fixed
			return invalid("the stream now states other roles for its fields: start the query again")
		}
	}
}

// amended counts each amendment once, although every round finds it again.
func (f *candleFollower) amended(a query.Amendment) {
	if a.Stream < len(f.ends) && a.Seq < f.ends[a.Stream] {
		return
	}
	f.amendments.add(a)
	since, _ := f.args.time("since", f.schema.Unit())
	// In its first round, a resumed query has only the time to tell which amendments are new.
	if since != nil && a.Matched && a.TradeTime < *since && (f.ends != nil || a.Time >= *since) {
		f.amendments.late.add(a)
	}
}

// round writes the complete candles, and moves the argument since past them. pending reports that
// the next round will complete more, even without new records.
func (f *candleFollower) round(ctx context.Context) (pending bool, err error) {
	for i, from := range f.needed {
		f.lacksDropped(i, from, math.MaxUint64)
	}
	f.watched = f.ends
	q, list, err := f.compute(ctx)
	if err != nil {
		return false, err
	}
	first, open := f.ends == nil, f.newest
	if first {
		f.amendments.noteUnapplied(ctx, f.view.Snapshots[0], q)
		f.noteUnpriced(ctx, f.options.Price, unpricedLeftOut)
	}
	f.amendments.noteCounts()
	oldest := int64(math.MaxInt64)
	for c := range list {
		if oldest = min(oldest, c.Start); c.Start > f.newest {
			f.newest, f.needed = c.Start, f.ends
		}
	}
	if f.ends = f.view.Ends(); first {
		f.needed = f.ends
	}
	if first || !f.view.Partitioned {
		open = f.newest
	}
	complete := func(yield func(query.Candle) bool) {
		list(func(c query.Candle) bool { return c.Start < open && yield(c) })
	}
	var running runningAdder
	if oldest < open {
		if running, err = f.beginRunning(ctx); err != nil {
			return false, err
		}
	}
	start := f.printer
	if first {
		start = f.begin
	}
	p, err := start(f.columns, f.keys)
	f.release()
	if err == nil {
		err = f.write(p, complete, running)
	}
	if err != nil {
		return false, err
	}
	if oldest < open {
		f.args["since"] = absolute(open, f.schema.Unit())
	}
	if first || oldest < open || len(f.events) > 0 {
		f.events = append(f.events, Event{Resume: maps.Clone(f.args)})
	}
	return open < f.newest, f.writeEvents()
}
