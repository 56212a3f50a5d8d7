package client

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// fetch scans a request's range without Where, Last and Limit. It may exceed the range of times.
func (s source) fetch(ctx context.Context, r store.ScanRequest, emit stepFunc) error {
	r.Where, r.Last, r.Limit = "", nil, 0
	return s.scanOnServer(ctx, &r, emit)
}

// scanHere runs a scan that the server cannot, by filtering records as they arrive.
func (s source) scanHere(ctx context.Context, r store.ScanRequest, emit stepFunc) error {
	f := &localFilter{source: s,
		Where: r.Where, Since: r.Since, Until: r.Until, AllowUnknown: r.Follow}
	if r.AllowUnknown && !r.Follow {
		f.onUnknown = r.OnEvent
	}
	if err := f.bind(ctx); err != nil {
		return err
	}
	// With the condition's first time, the server reports whether the scan reaches back to dropped records.
	if first := f.filter.FirstTime(); first > math.MinInt64 {
		r.Since = &first
	}
	if r.Last != nil {
		cursor, err := f.seekLast(ctx, r, emit)
		if err != nil {
			return err
		}
		r.From, r.To, r.Resume = nil, nil, cursor
	}
	return f.run(ctx, r, emit)
}

type localFilter struct {
	report.Condition
	source    source
	filter    *query.Filter
	onUnknown func(report.Event)
	// outdated reports whether a string of the condition has entered the dictionary. It is nil if none is missing.
	outdated func(context.Context) (bool, error)
	// bound is the cursor of the first records that the filter was bound for.
	bound store.Cursor
}

// forgetIfReopened drops the filter when records come from another writer. After a restore, the dictionary may have
// other strings under the same codes.
func (f *localFilter) forgetIfReopened(cursor store.Cursor) {
	same := func(a, b store.Span) bool {
		return a.Next.Lineage == b.Next.Lineage && a.Next.Session == b.Next.Session
	}
	if !slices.EqualFunc(f.bound, cursor, same) {
		f.filter, f.outdated, f.bound = nil, nil, slices.Clone(cursor)
	}
}

// bind parses the condition, unless it has been parsed and still means the same.
func (f *localFilter) bind(ctx context.Context) (err error) {
	needed := f.filter == nil
	if f.outdated != nil {
		needed, err = f.outdated(ctx)
	}
	if err == nil && needed {
		f.filter, f.outdated, err = f.BindNoting(ctx, f.source.d.schema, f.source.Dictionary, f.onUnknown)
	}
	return err
}

// run applies the condition and the limit. It returns errStopped at the limit.
func (f *localFilter) run(ctx context.Context, r store.ScanRequest, emit stepFunc) error {
	left := cmp.Or(r.Limit, math.MaxUint64)
	return f.source.fetch(ctx, r, func(all store.Records, problem error) (err error) {
		if all.Len() == 0 {
			return emit(all, problem)
		}
		if r.Follow {
			f.forgetIfReopened(all.Cursor)
		}
		if err := f.bind(ctx); err != nil {
			return err
		}
		step := store.Records{Segment: all.Segment, Cursor: all.Cursor}
		if step.At, err = f.filter.Select(nil, all.Segment); err != nil || step.Len() == 0 {
			return err
		}
		step.At = step.At[:min(left, uint64(step.Len()))]
		if left -= uint64(step.Len()); left == 0 {
			step.Cursor = cursorAfter(all, int(step.At[step.Len()-1]), r.Reverse)
		}
		for i := 0; all.Partitions != nil && i < step.Len(); i++ {
			step.Partitions = append(step.Partitions, all.Partitions[step.At[i]])
		}
		if err := emit(step, nil); err != nil || left > 0 {
			return err
		}
		return endScan(step.Cursor, emit)
	})
}

// cursorAfter returns the cursor that continues after one record of an unfiltered step.
func cursorAfter(all store.Records, last int, reverse bool) store.Cursor {
	cursor := slices.Clone(all.Cursor)
	for i := all.Len() - 1; i > last; i-- {
		span := &cursor[0]
		if all.Partitions != nil {
			span = &cursor[all.Partitions[i]]
		}
		if seq := stream.Seq(all.Segment.SeqAt(i)); reverse {
			span.End = seq + 1
		} else {
			span.Next.Seq = seq
		}
	}
	return cursor
}

// seekLast returns the cursor of the last matching records that r asks for.
func (f *localFilter) seekLast(ctx context.Context, r store.ScanRequest, emit stepFunc) (store.Cursor, error) {
	var cursor store.Cursor
	err := f.source.fetch(ctx, r, func(step store.Records, problem error) error {
		if problem != nil {
			return emit(step, problem)
		}
		cursor = slices.Clone(step.Cursor)
		return errStopped
	})
	if cursor == nil {
		return nil, err
	}
	rest := cursor
	if *r.Last > 0 {
		back := store.ScanRequest{Resume: cursor, Since: r.Since, Until: r.Until, Reverse: true, Limit: *r.Last}
		err = f.run(ctx, back, func(step store.Records, _ error) error { // the forward scan reports problems
			rest = step.Cursor
			return nil
		})
	}
	if !errors.Is(err, errStopped) {
		return cursor, err
	}
	for i := range min(len(cursor), len(rest)) {
		cursor[i].Next.Seq = max(cursor[i].Next.Seq, rest[i].End)
	}
	return cursor, nil
}
