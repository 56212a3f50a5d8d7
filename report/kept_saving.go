package report

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/stream"
)

// This file runs positions, open orders or the book for a checkpoint, and not for their rows.

// A keptSaving collects the checkpoint of one query.
type keptSaving struct {
	next     statefile.Checkpoint
	cut      *keptCut      // nil if the checkpoint includes all records
	restated *restatedRows // replace those of the positions; may be nil

	shared *sharedOrders // may be nil

	describes *View // the query's own view, once next has its streams
}

// runKept runs a query without printing. If use has a keptSaving, the query fills it. The result is nil unless the
// query is one of positions.
func runKept(ctx context.Context, sources []Source, r Request, o Options, use keptUse) (found *positionsRun, _ error) {
	args := Args{}
	maps.Copy(args, r.Args)
	if use.saving != nil {
		args["save"] = "true"
	}
	if len(sources) > 1 {
		args["fills"] = "fills"
		o.Open = func(context.Context, string) (Source, error) { return sources[1], nil }
	}
	d, compute := bookQuery, book
	switch r.Name {
	case positionsQuery.Name:
		d, compute = positionsQuery, func(ctx context.Context, x *execution) (err error) {
			found, err = findPositions(ctx, x, false)
			return err
		}
	case ordersQuery.Name:
		args["open"] = "true"
		d, compute = ordersQuery, func(ctx context.Context, x *execution) error {
			_, _, err := findOrders(ctx, x)
			return err
		}
	}
	d = d.with(func(ctx context.Context, x *execution) error {
		if err := compute(ctx, x); err != nil {
			return err
		}
		return x.checkSavedGaps()
	}, roleParam, holdsParam)
	err := d.runWith(ctx, sources[0], Request{r.Name, args}, discarding{}, o, use)
	if errors.Is(err, ErrUndecided) { // a doubt is saved with its row
		err = nil
	}
	return found, err
}

// discarding is a Writer that keeps nothing.
type discarding struct{}

func (discarding) Begin([]Column) error { return nil }
func (discarding) Write(*Row) error     { return nil }
func (discarding) Event(Event) error    { return nil }

// checkSavedGaps refuses a checkpoint that lacks other records than lost ones, for which the query has accepted gaps.
func (x *execution) checkSavedGaps() error {
	for _, gap := range x.gaps {
		if x.kept.saving != nil && isDeletion(gap.DroppedError) {
			return incomplete(&gap.DroppedError)
		}
	}
	return nil
}

// saveAt returns the checkpoint that follows base at a cut. restated may be nil.
func (k *keptStreams) saveAt(ctx context.Context, sources []Source, base statefile.Checkpoint, cut keptCut,
	restated *restatedRows) (statefile.Checkpoint, error) {
	cut.until = max(cut.until, base.Until)
	args := Args{"until": absolute(cut.until, k.views[0].Snapshots[0].Schema().Unit())}
	maps.Copy(args, withFieldNames(base.Args, k.histories(), presentName))
	confirmFees(args)
	if k.hasLosses(base) {
		args["partial"] = "true"
	}
	saving := &keptSaving{next: base, cut: &cut, restated: restated, shared: k.shared}
	use := keptUse{isOff: true, isCarrying: true, asksBucket: true, isInUse: base.HasOpening(), base: base, saving: saving}
	_, err := runKept(ctx, sources, Request{base.Query, args}, Options{}, use)
	return saving.next, err
}

// hasLosses reports whether some records of the streams were lost, now or before a checkpoint. The numbers before
// a stream's first record count too, because queries lack them likewise.
func (k *keptStreams) hasLosses(base statefile.Checkpoint) bool {
	isMissing := func(gap stream.DroppedError) bool { return !isDeletion(gap) }
	for _, v := range k.views {
		for _, snap := range v.Snapshots {
			if slices.ContainsFunc(snap.Dropped(), isMissing) || len(partOf(base, snap).Lost) > 0 {
				return true
			}
		}
	}
	return false
}

// describe notes which records of the query's views the checkpoint includes. Call it before an opening hides any.
func (s *keptSaving) describe(ctx context.Context, views []*View, base statefile.Checkpoint) (err error) {
	if s.describes == views[0] {
		return nil
	}
	s.describes, s.next.Until = views[0], math.MinInt64
	if s.cut != nil {
		s.next.Until = s.cut.until
		if err := s.cut.divide(ctx, views, base); err != nil {
			return err
		}
	}
	s.next.Streams = make([]statefile.Stream, len(views))
	for i, v := range views {
		described := &s.next.Streams[i]
		described.ID = metafile.FormatID(v.ID)
		for j, snap := range v.Snapshots {
			part, err := s.describePart(ctx, i, j, snap)
			if err != nil {
				return err
			}
			described.Parts = append(described.Parts, part)
		}
		var earlier statefile.Stream
		if i < len(base.Streams) {
			earlier = base.Streams[i]
		}
		if described.Statuses, err = v.plainStatuses(ctx, earlier); err != nil {
			return err
		}
	}
	return nil
}

func (s *keptSaving) describePart(ctx context.Context, view, partition int,
	snap *stream.Snapshot) (statefile.Part, error) {
	end := snap.Position(snap.End())
	part := statefile.Part{ID: metafile.FormatID(end.Stream), Lineage: end.Lineage, Seen: uint64(end.Seq)}
	if s.cut == nil {
		until, err := timeAfter(ctx, snap, below(end.Seq), math.MaxInt64)
		part.Cut, s.next.Until = part.Seen, max(s.next.Until, until, min(snap.GoneUntil(0), math.MaxInt64-1)+1)
		return part, err
	}
	part.Include(s.cut.included[view][partition])
	for _, lost := range s.cut.lost[view][partition] {
		if !s.cut.isRestated { // otherwise the rows that the user has not restated have a doubt
			part.Lost = append(part.Lost, statefile.Range(lost))
		}
	}
	return part, nil
}

// take completes the checkpoint with its JSON and its tables, which may be nil.
func (s *keptSaving) take(opening []byte, tables map[string][]byte) {
	contents := map[string][]byte{statefile.OpeningSection: opening}
	maps.Copy(contents, tables)
	s.next.Sections = statefile.SectionsOf(contents)
}

// keptCut returns the cut of the checkpoint that the query is to save, or nil.
func (x *execution) keptCut() *keptCut {
	if x.kept.saving == nil {
		return nil
	}
	return x.kept.saving.cut
}
