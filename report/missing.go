package report

import (
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A result that lacks records is an error, unless the argument partial is set. Queries differ only in where their
// records begin: see history and retained.

// history is selection for a query that depends on every record, also on those that retention has dropped.
func (x *execution) history(ctx context.Context) (*query.Query, error) {
	q, err := x.selection(ctx)
	if err == nil && x.args.flag("partial") {
		q.OnMissing(x.missing)
	}
	return q, err
}

// retained is selection for a query that begins where retention has left the stream, unless its range reaches further
// back. A gap that only the scan finds ends the query before its first row.
func (x *execution) retained(ctx context.Context) (*query.Query, error) {
	q, err := x.selection(ctx)
	if err != nil {
		return nil, err
	}
	from, to := x.bounds()
	seqs := x.holds.Seqs()
	from, to = max(from, seqs.From), min(to, seqs.To)
	since, isTimeRange := x.holds.FirstTime(x.schema)
	hasRange := isTimeRange || seqs.IsBounded || x.args.has("from") || x.args.has("to")
	var harmless []stream.DroppedError
	for i, snap := range x.view.Snapshots {
		start := x.view.Start(i)
		switch {
		case x.args.has("from"):
			start = from
		case isTimeRange:
			start = snap.StartSince(since)
		case x.args.has("to"):
			start = from
		case seqs.IsBounded:
			start = min(start, seqs.Start)
		}
		for _, d := range snap.Dropped() {
			isOlder := snap.GoneBefore(&d, since)
			isUnused := metafile.KindOf(d.Reason) == metafile.DropBefore
			isPassed := !hasRange && !x.joinsRecords && snap.FollowsStrayTimes(&d)
			whole := *x.view.Locate(i, d)
			d.From, d.To = max(d.From, from), min(d.To, to)
			switch gap := x.view.Locate(i, d); {
			case d.From >= d.To:
			case d.To <= start || isUnused:
				x.gap(Gap{DroppedError: *gap, Prefix: true})
			case isOlder || isPassed:
				harmless = append(harmless, whole)
			default:
				x.lacks(gap)
			}
		}
	}
	x.watchProgress()
	return q.OnMissing(func(d *stream.DroppedError) {
		switch {
		case slices.ContainsFunc(harmless, func(old stream.DroppedError) bool { return covers(old, *d) }):
		case !hasRange && metafile.KindOf(d.Reason) == metafile.DropExpired: // only reading finds that prefix
			x.gap(Gap{DroppedError: *d, Prefix: true})
		case isTimeRange && x.hasExpiredBefore(d, since):
		default:
			x.lacks(d)
		}
	}), x.refusal
}

// hasExpiredBefore reports whether a gap has expired in the bucket, and all its records are older than since.
func (x *execution) hasExpiredBefore(gap *stream.DroppedError, since int64) bool {
	mayBeLater := func(snap *stream.Snapshot) bool { return !snap.GoneBefore(gap, since) }
	return metafile.KindOf(gap.Reason) == metafile.DropExpired && !slices.ContainsFunc(x.view.Snapshots, mayBeLater)
}

// checkConfirmed fails if a crashed writer may have acknowledged records below to that the view does not show.
func (x *execution) checkConfirmed(v *View, to stream.Seq) error {
	for _, snap := range v.Snapshots {
		switch err := snap.Unconfirmed(); {
		case err == nil, to <= snap.End(), x.args.flag("follow"):
		case x.args.flag("partial"):
			x.note("%v", err)
		default:
			return fmt.Errorf("%w: %w", query.ErrIncomplete, err)
		}
	}
	return nil
}

// lacksDropped calls lacks with a partition's dropped ranges within [from, to).
func (x *execution) lacksDropped(partition int, from, to stream.Seq) {
	for _, d := range x.view.Snapshots[partition].Dropped() {
		d.From, d.To = max(d.From, from), min(d.To, to)
		if d.From < d.To {
			x.lacks(x.view.Locate(partition, d))
		}
	}
}

// lacks records that the result depends on a gap. Without the argument partial, the query then writes nothing more.
func (x *execution) lacks(d *stream.DroppedError) {
	if x.args.flag("partial") {
		x.missing(d)
		return
	}
	x.refuse(incomplete(d))
}

func incomplete(d *stream.DroppedError) error {
	return fmt.Errorf("%w: %w; --partial gives the result without them", query.ErrIncomplete, new(*d))
}

// missing reports a gap that the request accepts.
func (x *execution) missing(d *stream.DroppedError) { x.gap(Gap{DroppedError: *d}) }

// gap reports a range unless an earlier report covers it.
func (x *execution) gap(g Gap) {
	if slices.ContainsFunc(x.gaps, func(old Gap) bool { return covers(old.DroppedError, g.DroppedError) }) {
		return
	}
	x.gaps = slices.DeleteFunc(x.gaps, func(old Gap) bool { return covers(g.DroppedError, old.DroppedError) })
	x.gaps = append(x.gaps, g)
	x.events = append(x.events, Event{Gap: &g})
}

func covers(outer, inner stream.DroppedError) bool {
	return outer.Reason == inner.Reason && outer.From <= inner.From && inner.To <= outer.To
}

// A Reach is how far back a scan's condition asks for records.
type Reach struct {
	Since       int64 // the earliest ts that it may accept
	IsTimeRange bool  // it limits ts at either end
	Seqs        query.SeqRange
}

// ReachIn returns the bounds of a scan's condition. The scan itself reports a mistake in the condition.
func (c Condition) ReachIn(ctx context.Context, v *View, load loader) Reach {
	where := c.inTimes(parseLeniently(ctx, c.Where, v, load))
	r := Reach{Seqs: where.Seqs()}
	if r.Since, r.IsTimeRange = where.FirstTime(v.Snapshots[0].Schema()); !r.IsTimeRange {
		r.Since = math.MinInt64
	}
	return r
}
