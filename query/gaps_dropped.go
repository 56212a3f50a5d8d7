package query

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// droppedRanges are the records that Ledger no longer has. Their absence is not the venue's fault.
type droppedRanges struct {
	sources []*Query
	routed  bool // a feed is in one partition at a time
	list    []droppedRange
}

type droppedRange struct {
	snapshot      int
	from, to      stream.Seq
	after, before int64 // the times of the adjacent records
}

// watchDrops returns the known dropped ranges, and makes q add those that it finds while reading.
func watchDrops(q *Query, routed bool) *droppedRanges {
	r := &droppedRanges{sources: q.split(), routed: routed}
	for i, source := range r.sources {
		for _, d := range source.v.Dropped() {
			if d.Reason != metafile.ReasonBefore {
				r.add(i, &d)
			}
		}
		if d, ok := source.v.Compacted(); ok {
			r.add(i, &d)
		}
	}
	report := q.missing
	q.missing = func(d *stream.DroppedError) {
		r.add(slices.IndexFunc(r.sources, func(s *Query) bool { return metafile.IsIn(d.Reason, s.place) }), d)
		if report != nil {
			report(d)
		}
	}
	return r
}

// add joins ranges that touch, because retention drops one segment after another.
func (r *droppedRanges) add(snapshot int, d *stream.DroppedError) {
	for i := range r.list {
		if old := &r.list[i]; old.snapshot == snapshot && d.From <= old.to && old.from <= d.To {
			old.from, old.to = min(old.from, d.From), max(old.to, d.To)
			return
		}
	}
	r.list = append(r.list, droppedRange{snapshot, d.From, d.To, math.MinInt64, math.MaxInt64})
}

// findTimes places the ranges in time, which is the only order that partitions share.
func (r *droppedRanges) findTimes(ctx context.Context) error {
	for i := 0; i < len(r.list) && len(r.sources) > 1; i++ {
		d := &r.list[i]
		v := r.sources[d.snapshot].v
		if err := From(v).Where(Lt("seq", d.from)).Reverse().firstTime(ctx, &d.after); err != nil {
			return err
		}
		if err := From(v).Where(Ge("seq", d.to)).firstTime(ctx, &d.before); err != nil {
			return err
		}
	}
	return nil
}

// firstTime sets ts to the time of the query's first record, if there is one.
func (q *Query) firstTime(ctx context.Context, ts *int64) error {
	for rows, err := range q.Limit(1).Rows(ctx, "ts") {
		if err != nil {
			return err
		}
		*ts = rows.Bits(0)[0]
	}
	return nil
}

// between reports whether records of a feed may have been dropped between two of its arrivals.
func (r *droppedRanges) between(a, b *Arrival) bool {
	return slices.ContainsFunc(r.list, func(d droppedRange) bool {
		switch {
		case d.snapshot == a.Stream && d.snapshot == b.Stream:
			return min(a.Seq, b.Seq) < d.to && d.from < max(a.Seq, b.Seq)
		case r.routed && (d.snapshot < min(a.Stream, b.Stream) || d.snapshot > max(a.Stream, b.Stream)):
			return false
		}
		return min(a.Time, b.Time) <= max(d.after, d.before) && min(d.after, d.before) <= max(a.Time, b.Time)
	})
}
