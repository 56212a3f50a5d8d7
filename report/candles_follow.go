package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/internal/fills"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// followPause limits how often the open candles of a plain stream are computed.
const followPause = 5 * time.Millisecond

// printedParam lets a following query continue after a reconnect. It has the time before which the candles are
// printed, and then the end of each partition at that moment.
var printedParam = Param{Name: "printed", check: func(text string) error {
	_, _, err := parsePrinted(text)
	return err
}}

func parsePrinted(text string) (before int64, ends []stream.Seq, _ error) {
	items := strings.Split(text, ",")
	before, err := strconv.ParseInt(items[0], 10, 64)
	for _, item := range items[1:] {
		end, badEnd := strconv.ParseUint(item, 10, 64)
		ends, err = append(ends, stream.Seq(end)), errors.Join(err, badEnd)
	}
	return before, ends, err
}

// A candleFollower writes an interval's candles once a later interval has a record, and again when a late record
// changes them. For a set it waits one more round, so that other partitions can deliver their records of the interval.
type candleFollower struct {
	*candleRun
	since    *int64        // that the request has asked for; each round reads from a later time
	withheld []fills.Doubt // those with which candles are written
	uncut    int64         // the candles before this time are left out, because retention has cut their day
	printed  int64         // the candles before this time are written
	newest   int64         // the start of the newest interval seen
	changed  int64         // the earliest time of a trade that the round's new amendments change
	ends     []stream.Seq  // of the previous round; nil in the first, unless the query is resumed
	open     candleBatch   // the previous round's candles that were not complete
	rescued  candleBatch   // those of them whose records retention has dropped since, and that this round writes first
	found    []fills.Doubt // by the last computation
	begun    bool
}

// A candleBatch has candles with all that it takes to write them without their records.
type candleBatch struct {
	candles []query.Candle
	doubts  []fills.Doubt
	running runningAdder // has the candles before them; may be nil
}

func (c *candleRun) follow(ctx context.Context) error {
	f := &candleFollower{candleRun: c, since: c.period.since,
		uncut: math.MinInt64, printed: math.MinInt64, newest: math.MinInt64}
	if c.args.has(printedParam.Name) {
		f.printed, f.ends, _ = parsePrinted(c.args[printedParam.Name]) // Definition has checked it
	}
	pause := followPause
	if c.view.Partitioned {
		pause = partition.DelayDefault
	}
	fields := c.roles().All()
	for {
		pending, err := f.round(ctx)
		c.memory.Reset() // the next record may be hours away
		if err == nil {
			err = wait.Sleep(c.request, pause)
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
		f.amendments.AddDoubt(a) // its candle may only now be complete
		return
	}
	f.amendments.Add(a)
	if a.Matched {
		f.changed = min(f.changed, a.TradeTime)
	}
}

// candlesFrom computes the candles from the start of an interval on.
func (f *candleFollower) candlesFrom(ctx context.Context, start int64) (*query.Query, iter.Seq[query.Candle], error) {
	f.period.since = f.since
	if start > math.MinInt64 && (f.since == nil || start > *f.since) {
		f.period.since = new(max(start, f.uncut))
	}
	hasSince := f.period.since != nil
	where, err := f.parseWhere(ctx)
	if err == nil && f.begun { // each view has its own repeats, and may have records that are no fills
		f.net, err = f.own.Take(ctx, f.selected(where), fills.Trades)
	}
	if err != nil {
		return nil, nil, err
	}
	f.amendments = f.own.NewLog()
	f.amendments.OnAmendment, f.options.Amendments = f.amended, &f.amendments.AmendmentOptions
	q, list, err := f.compute(ctx)
	if !hasSince && f.period.since != nil { // see omitCutTotals
		f.uncut = *f.period.since
	}
	if err == nil {
		f.found, err = f.findDoubts(ctx, q)
	}
	return q, list, err
}

// unread returns a query over the round's new records in a partition.
func (f *candleFollower) unread(partition int, snap *stream.Snapshot) *query.Query {
	var from stream.Seq // of a partition that is new
	if partition < len(f.ends) {
		from = f.ends[partition]
	}
	return query.From(snap).Seqs(from, snap.End()).Workers(1)
}

// firstLate returns the start of the earliest printed interval that the round's new records concern, or f.printed.
func (f *candleFollower) firstLate(ctx context.Context) (int64, error) {
	first := min(f.printed, f.changed)
	for i, snap := range f.view.Snapshots {
		r, err := f.unread(i, snap).Where(query.Lt("ts", f.printed)).Run(ctx, query.Min("ts"))
		if err != nil {
			return 0, err
		}
		if ts, found := r.At(0, 0).Int64(); found {
			first = min(first, ts)
		}
	}
	for _, d := range f.found {
		if !f.hasWithheld(d) { // a total has shown that a written candle lacks a fill
			first = min(first, d.From)
		}
	}
	if first == f.printed {
		return first, nil
	}
	for _, d := range f.withheld {
		if d.To >= first { // the late record may end the doubt
			first = min(first, d.From)
		}
	}
	if first == math.MinInt64 {
		return first, nil
	}
	start, _, err := f.args.interval().Bounds(first, f.schema.Unit())
	return start, err
}

// hasWithheld reports whether the written candles have taken a doubt into account.
func (f *candleFollower) hasWithheld(d fills.Doubt) bool {
	return slices.ContainsFunc(f.withheld, func(old fills.Doubt) bool {
		return old.Cause == d.Cause && old.Symbol == d.Symbol && old.From <= d.From
	})
}

// isDoubted reports whether one of some doubts concerns a candle.
func (f *candleFollower) isDoubted(c *query.Candle, doubts []fills.Doubt) bool {
	key := slices.Index(f.by, f.sym)
	first, last := f.timesOf(c)
	return slices.ContainsFunc(doubts, func(d fills.Doubt) bool {
		if key < 0 {
			return d.Concerns(d.Symbol, first, last)
		}
		return d.Concerns(storedSymbol(c.Keys[key]), first, last)
	})
}

// revised returns the candles of list, without the printed ones that are still as they were in the previous round. q
// has computed list.
func (f *candleFollower) revised(ctx context.Context, q *query.Query, list iter.Seq[query.Candle]) (
	iter.Seq[query.Candle], error) {
	pins := make([]stream.Seq, len(f.view.Snapshots))
	copy(pins, f.ends)
	earlier, o := *q, f.options
	earlier.Pin(pins)
	earlier.WatchAmendments(nil)
	o.Amendments = &query.AmendmentOptions{Mode: f.amendments.Mode}
	before, err := earlier.Where(query.Lt("ts", f.printed)).Candles(ctx, o)
	if err != nil {
		return nil, err
	}
	placeOf := func(c query.Candle) string { return fmt.Sprintf("%d%q%q", c.Start, c.Keys, c.IDs) }
	written := map[string]query.Candle{}
	for _, c := range before {
		written[placeOf(c)] = c
	}
	var changed []query.Candle
	for c := range list {
		old, isWritten := written[placeOf(c)]
		delete(written, placeOf(c))
		// The running totals need every candle, and one change moves all later ones.
		differs := fmt.Sprint(old) != fmt.Sprint(c) || f.isDoubted(&c, f.withheld) != f.isDoubted(&c, f.found)
		if !isWritten || f.args.flag("running") || differs {
			changed = append(changed, c)
		}
	}
	for _, c := range before {
		if _, isVoid := written[placeOf(c)]; isVoid { // busts have taken all its trades
			changed = append(changed, query.Candle{Start: c.Start, Keys: c.Keys, IDs: c.IDs})
		}
	}
	slices.SortStableFunc(changed, func(a, b query.Candle) int { return cmp.Compare(a.Start, b.Start) })
	return slices.Values(changed), nil
}

// newestOf returns the start of the newest interval that closes the earlier ones. A single interval in the future is
// taken for a wrong clock, and closes none.
func (f *candleFollower) newestOf(list iter.Seq[query.Candle]) int64 {
	newest, previous := int64(math.MinInt64), int64(math.MinInt64)
	for c := range list {
		if c.Start > newest {
			previous, newest = newest, c.Start
		}
	}
	if f.isFuture(newest) && !f.isFuture(previous) {
		return previous
	}
	return newest
}

func (f *candleFollower) isFuture(ts int64) bool {
	const skew = time.Minute
	return ts/f.schema.Unit().PerSecond() > time.Now().Add(skew).Unix()
}

// rescueOpen takes the open candles from the previous round if retention has dropped their records, as after a quiet
// weekend. It cannot if their interval has a new record, so the query then fails for the gap.
func (f *candleFollower) rescueOpen(ctx context.Context) {
	f.rescued = candleBatch{}
	dropped := int64(math.MinInt64)
	for _, snap := range f.view.Snapshots {
		dropped = max(dropped, snap.RetainedAfter())
	}
	// Until running totals have a candle, each round begins like the first, and leaves out the day that is cut.
	awaitsWholeDay := f.args.flag("running") && f.since == nil && max(f.newest, f.printed) == math.MinInt64
	if !f.begun || awaitsWholeDay || dropped == math.MinInt64 || dropped < f.printed {
		return
	}
	interval, unit := f.args.interval(), f.schema.Unit()
	_, end, err := interval.Bounds(dropped, unit)
	if err != nil {
		return // the query reports a bad interval
	}
	for i, snap := range f.view.Snapshots {
		if f.hasRecord(ctx, *f.unread(i, snap), query.Le("ts", end)) {
			return
		}
	}
	next, ok := f.onlyValue(ctx, f.from(f.view).Where(query.Gt("ts", end)), query.Min("ts"))
	if !ok || f.isFuture(next) {
		next = end + 1
	}
	f.printed, _, _ = interval.Bounds(next, unit)
	f.rescued = f.open
	f.rescued.candles = slices.DeleteFunc(f.open.candles, func(c query.Candle) bool { return c.Start > end })
}

// unwritten returns the candles that are not yet written, or not as they are now.
func (f *candleFollower) unwritten(ctx context.Context) (iter.Seq[query.Candle], error) {
	for i, end := range f.ends {
		f.lacksDropped(i, end, math.MaxUint64)
	}
	f.rescueOpen(ctx)
	f.watched, f.changed = f.ends, math.MaxInt64
	earlierEvents := len(f.events)
	_, list, err := f.candlesFrom(ctx, f.printed)
	if err != nil || f.printed == math.MinInt64 {
		return list, err
	}
	late, err := f.firstLate(ctx)
	if err != nil || late == f.printed {
		return list, err
	}
	isCount := func(e Event) bool { return e.Stats != nil } // the second run counts the amendments again
	f.events = append(f.events[:earlierEvents], slices.DeleteFunc(f.events[earlierEvents:], isCount)...)
	q, list, err := f.candlesFrom(ctx, late)
	if err != nil {
		return nil, err
	}
	list, err = f.revised(ctx, q, list)
	f.withheld = slices.DeleteFunc(f.withheld, func(d fills.Doubt) bool { return d.From >= late })
	return list, err
}

// round writes the complete candles. pending reports that the next round will complete more, even without new records.
func (f *candleFollower) round(ctx context.Context) (pending bool, err error) {
	list, err := f.unwritten(ctx)
	if err != nil {
		return false, err
	}
	field, err := f.own.MixedSymbol(ctx, query.And(f.holds, f.isFill()), f.by)
	if err != nil {
		return false, err
	}
	if field != "" {
		return false, invalid("the stream now has several symbols: start the query again with --by %s", field)
	}
	open := f.newest
	f.newest = max(f.newest, f.newestOf(list))
	f.ends = f.view.ends()
	if !f.begun || !f.view.Partitioned {
		open = f.newest
	}
	open = max(open, f.printed)
	hasRows := len(f.rescued.candles) > 0
	for c := range list {
		hasRows = hasRows || c.Start < open
		break
	}
	isFirst := !f.begun
	if err := f.writeBefore(ctx, list, open); err != nil {
		return false, err
	}
	f.printed = open
	if isFirst || hasRows || len(f.events) > 0 {
		f.events = append(f.events, Event{Resume: f.resumption()})
	}
	return open < f.newest, f.writeEvents()
}

// writeBefore releases the view, writes the candles that start before a time, and keeps the others.
func (f *candleFollower) writeBefore(ctx context.Context, list iter.Seq[query.Candle], open int64) error {
	for _, d := range f.found {
		isSame := func(old fills.Doubt) bool {
			return old.Cause == d.Cause && old.Symbol == d.Symbol && old.From == d.From
		}
		f.withheld = append(slices.DeleteFunc(f.withheld, isSame), d)
	}
	running, err := f.beginRunning(ctx)
	if err != nil {
		return err
	}
	w := f.withholdCandles(slices.Concat(f.rescued.doubts, f.found))
	start := f.printer
	if !f.begun {
		start = f.begin
	}
	p, err := start(f.columns, f.keys)
	f.release()
	if err = cmp.Or(err, f.refusal); err != nil {
		return err
	}
	f.begun = true
	if err := f.write(p, w, slices.Values(f.rescued.candles), f.rescued.running); err != nil {
		return err
	}
	f.open = candleBatch{doubts: f.found, running: running}
	complete := func(yield func(query.Candle) bool) {
		for c := range list {
			if c.Start >= open {
				c.Keys, c.IDs = slices.Clone(c.Keys), slices.Clone(c.IDs)
				f.open.candles = append(f.open.candles, c)
			} else if !yield(c) {
				return
			}
		}
	}
	if err := f.write(p, w, complete, running); err != nil {
		return err
	}
	return w.end()
}

// resumption returns the arguments of a request that continues after the rows so far.
func (f *candleFollower) resumption() Args {
	args := maps.Clone(f.args)
	args["by"], args["price"] = strings.Join(f.by, ","), f.price
	maps.DeleteFunc(args, func(_, value string) bool { return value == "" })
	args[printedParam.Name] = strconv.FormatInt(f.printed, 10)
	for _, end := range f.ends {
		args[printedParam.Name] += fmt.Sprint(",", end)
	}
	return args
}
