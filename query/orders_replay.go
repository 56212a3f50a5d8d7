package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// This file passes the events of the streams to an orderRun, in the order in which they apply.

// pass replays the records in a copy of r, and returns the copy. prepare may adjust the copy before the replay.
func (r *orderRun) pass(ctx context.Context, prepare func(*orderRun) error) (*orderRun, error) {
	for {
		f := r.fork()
		err := prepare(f)
		if err == nil {
			err = f.applyAll(ctx)
		}
		if f.isUnordered || !errors.Is(err, orders.ErrUnordered) {
			return f, err
		}
		f.mem.Reset()
		r.isUnordered = true
	}
}

// applyAll gives the events of both streams to the table.
func (r *orderRun) applyAll(ctx context.Context) error {
	r.table.LearnDays = func(session int64) error { return r.learnDays(ctx, session) }
	if r.needsAnnotations() {
		r.table.Annotate = r.annotate
	}
	replay := r.replay
	if r.isUnordered {
		replay = r.replaySorted
	}
	err := replay(ctx)
	_, isOfRecord := errors.AsType[orders.RecordError](err)
	if isOfRecord && !errors.Is(err, ErrInvalid) { // a second pass within this one has wrapped its own error
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return err
}

// fork returns a copy of r with the same streams and no orders. The copy has its own child memory budget.
func (r *orderRun) fork() *orderRun {
	f := *r
	f.mem = r.q.budget.Step()
	f.table = orders.NewTable(r.Rules, f.mem, r.names)
	f.names = f.table.Names()
	f.own = r.own.fork(&f)
	if r.isDoubted != nil {
		var described Order
		f.table.IsDoubted = func(row *orders.Row) bool { return f.isDoubted(f.describe(&described, row)) }
	}
	if r.fills != nil {
		f.fills = r.fills.fork(&f)
	}
	return &f
}

// replay applies the records in stored order, merging in the fills by timestamp. On a tie, the fill is applied last.
func (r *orderRun) replay(ctx context.Context) error {
	if r.fills == nil {
		return r.takeAll(ctx, r.own, nil)
	}
	next, stop := parallel.Pull(r.fills.batches(ctx))
	defer stop()
	takeFills := func(last int64) (err error) {
		for more := true; more && err == nil; {
			if len(r.waiting) == 0 {
				r.waiting, err, more = next()
				continue
			}
			if r.waiting[0].TS > last {
				break
			}
			err = r.table.Apply(&r.waiting[0])
			r.waiting = r.waiting[1:]
		}
		return err
	}
	if err := r.takeAll(ctx, r.own, takeFills); err != nil {
		return err
	}
	if err := takeFills(math.MaxInt64); err != nil {
		return err
	}
	return r.table.EndFills()
}

// takeAll applies all events of source. Before each event it calls takeFills, if not nil, to apply the earlier fills.
func (r *orderRun) takeAll(ctx context.Context, source *orderSource, takeFills func(last int64) error) error {
	for events, err := range source.batches(ctx) {
		for i := 0; i < len(events) && err == nil; i++ {
			if takeFills != nil {
				err = takeFills(events[i].TS - 1)
			}
			if err == nil {
				err = r.table.Apply(&events[i])
			}
		}
		if err == nil {
			err = r.table.MakeRoom(r.waiting)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// replaySorted is like replay, for records that are not stored in timestamp order. It sorts one time range at a time.
func (r *orderRun) replaySorted(ctx context.Context) error {
	const mostEvents = 1 << 18
	size := int(min(max(r.mem.Limit()/16/budget.Footprint[orders.Event](), 1), mostEvents))
	starts, afterGaps, err := r.own.periods(ctx, size)
	if err != nil {
		return err
	}
	var sorter eventSorter
	for i, from := range starts {
		to, period := endOfPeriod(starts, i), r.own.fork(r)
		period.q.Where(Between("ts", from, to))
		period.onMissing, period.afterGaps = nil, afterGaps
		if from == to { // records with one timestamp need no sorting, however many there are
			err = r.takeAll(ctx, period, nil)
		} else {
			err = sorter.takeAll(ctx, r, period)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func endOfPeriod(starts []int64, i int) int64 {
	if i+1 == len(starts) {
		return math.MaxInt64
	}
	return starts[i+1] - 1
}

// periods splits the stream into time ranges of about the given number of records each, and returns their start times.
// It also returns the positions of the records that directly follow dropped records.
func (s *orderSource) periods(ctx context.Context,
	size int) (starts []int64, afterGaps map[orders.Place]bool, _ error) {
	const samplesPerPeriod = 64
	var samples []int64
	afterGaps = map[orders.Place]bool{}
	stride, next := max(size/samplesPerPeriod, 1), 0
	for rows, err := range s.rows(ctx, "ts") {
		if err != nil {
			return nil, nil, err
		}
		if s.hasGap {
			afterGaps[placeIn(rows, 0)], s.hasGap = true, false
		}
		for ; next < rows.Len(); next += stride {
			if err := budget.Append(s.run.mem, &samples, rows.Bits(0)[next]); err != nil {
				return nil, nil, err
			}
		}
		next -= rows.Len()
	}
	slices.Sort(samples)
	starts = []int64{math.MinInt64}
	for i := samplesPerPeriod; i < len(samples); i += samplesPerPeriod {
		start, last := samples[i], starts[len(starts)-1]
		if start == last && start < math.MaxInt64 {
			start++
		}
		if start > last {
			starts = append(starts, start)
		}
	}
	return starts, afterGaps, nil
}

// An eventSorter buffers the events of one time range, and applies them in timestamp order.
type eventSorter struct {
	events budget.PagedList[orders.Event]
	times  []timedIndex
}

type timedIndex struct {
	ts    int64
	index uint32
}

func (x *eventSorter) takeAll(ctx context.Context, r *orderRun, period *orderSource) error {
	x.times = x.times[:0]
	for events, err := range period.batches(ctx) {
		if err == nil {
			err = x.events.Extend(r.mem, len(x.times)+len(events))
		}
		for i := 0; i < len(events) && err == nil; i++ {
			index := uint32(len(x.times))
			*x.events.At(index) = events[i]
			err = budget.Append(r.mem, &x.times, timedIndex{events[i].TS, index})
		}
		if err != nil {
			return err
		}
	}
	slices.SortFunc(x.times, func(a, b timedIndex) int {
		if a.ts != b.ts {
			return cmp.Compare(a.ts, b.ts)
		}
		return cmp.Compare(a.index, b.index)
	})
	for i, next := range x.times {
		if i == len(x.times)*7/8 {
			r.table.FlagIdle()
		}
		if err := r.table.Apply(x.events.At(next.index)); err != nil {
			return err
		}
	}
	return r.table.MakeRoom(r.waiting)
}

// rows scans the source's records, and sets s.hasGap when the scan skips dropped records.
func (s *orderSource) rows(ctx context.Context, fields ...string) iter.Seq2[*Rows, error] {
	if s.run.areGapsEarlier {
		s.q.OnMissing(func(*stream.DroppedError) {})
	} else if s.run.o.OnMissing != nil {
		s.q.OnMissing(func(d *stream.DroppedError) {
			s.hasGap = s.afterGaps == nil
			if s.onMissing != nil {
				s.onMissing(d)
			}
		})
	}
	return s.q.withHistory().storedRows(ctx, fields...)
}

// batches yields the source's events in batches. Each batch is valid until the next is yielded.
func (s *orderSource) batches(ctx context.Context) iter.Seq2[[]orders.Event, error] {
	return func(yield func([]orders.Event, error) bool) {
		var events []orders.Event
		for rows, err := range s.rows(ctx, s.fields...) {
			if err == nil {
				events, err = s.read(events[:0], rows)
			}
			if len(events) > 0 {
				events[0].FollowsGap, s.hasGap = s.hasGap, false
			}
			for i := 0; len(s.afterGaps) > 0 && i < len(events); i++ {
				events[i].FollowsGap = s.afterGaps[events[i].Place]
			}
			if !yield(events, err) || err != nil {
				return
			}
		}
	}
}
