package report

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"example.com/ledger/internal/follow"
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
	pause := followPause
	if c.view.Partitioned {
		pause = partition.DelayDefault
	}
	for {
		pending, err := f.round(ctx)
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
	}
}

// round writes the complete candles, and moves the argument since past them. pending reports that
// the next round will complete more, even without new records.
func (f *candleFollower) round(ctx context.Context) (pending bool, err error) {
	for i, from := range f.needed {
		f.knownGaps(i, from, math.MaxUint64, true)
	}
	_, list, err := f.compute(ctx)
	if err != nil {
		return false, err
	}
	first, open := f.ends == nil, f.newest
	if len(list) > 0 && list[len(list)-1].Start > f.newest {
		f.newest, f.needed = list[len(list)-1].Start, f.ends
	}
	if f.ends = f.view.Ends(); first {
		f.needed = f.ends
	}
	if first || !f.view.Partitioned {
		open = f.newest
	}
	list = slices.DeleteFunc(list, func(c query.Candle) bool { return c.Start >= open })
	start := f.printer
	if first {
		start = f.begin
	}
	p, err := start(f.columns, f.keys)
	f.release()
	if err == nil {
		err = p.Candles(list, f.w.Write)
	}
	if err != nil {
		return false, err
	}
	if len(list) > 0 {
		f.args["since"] = absolute(open, f.schema.Unit())
	}
	if first || len(list) > 0 || len(f.events) > 0 {
		f.events = append(f.events, Event{Resume: maps.Clone(f.args)})
	}
	return open < f.newest, f.writeEvents()
}
