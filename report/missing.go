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
	since, isTimeRange := x.holds.FirstTime(x.schema)
	var harmless []stream.DroppedError
	for i, snap := range x.view.Snapshots {
		start := from
		switch {
		case x.args.has("from"):
		case isTimeRange:
			start = snap.StartSince(since)
		default:
			start = x.view.Start(i)
		}
		for _, d := range snap.Dropped() {
			isOlder := snap.GoneBefore(&d, since)
			isUnused := metafile.KindOf(d.Reason) == metafile.DropBefore
			d.From, d.To = max(d.From, from), min(d.To, to)
			switch gap := x.view.Locate(i, d); {
			case d.From >= d.To:
			case d.To <= start || isUnused:
				x.gap(Gap{DroppedError: *gap, Prefix: true})
			case isOlder:
				harmless = append(harmless, *gap)
			default:
				x.lacks(gap)
			}
		}
	}
	x.watchProgress()
	hasRange := isTimeRange || x.args.has("from")
	return q.OnMissing(func(d *stream.DroppedError) {
		switch {
		case slices.ContainsFunc(harmless, func(old stream.DroppedError) bool { return covers(old, *d) }):
		case !hasRange && metafile.KindOf(d.Reason) == metafile.DropExpired: // only reading finds that prefix
			x.gap(Gap{DroppedError: *d, Prefix: true})
		default:
			x.lacks(d)
		}
	}), x.refusal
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

// FirstTimeIn returns the earliest ts that a scan's condition may accept. isRange reports whether it limits ts at all.
func (c Condition) FirstTimeIn(ctx context.Context, v *View, load loader) (first int64, isRange bool) {
	first, isRange = c.inTimes(timesIn(ctx, c.Where, v, load)).FirstTime(v.Snapshots[0].Schema())
	if !isRange {
		return math.MinInt64, false
	}
	return first, true
}
