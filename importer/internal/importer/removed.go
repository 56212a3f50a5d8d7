package importer

import (
	"context"
	"errors"
	"fmt"
	"math"

	"example.com/ledger/internal/text/units"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// ErrRemoved means that a row may be a record which compaction or retention has removed.
var ErrRemoved = errors.New("records of that time were removed, so the import cannot tell whether the stream had it")

// removals are the times of the records that the destination no longer has. Nothing records those times, so
// they are inferred from the neighbouring records.
type removals struct {
	compacted span // appending such a record again would bring back an old state of its key
	dropped   span // by retention, or lost
	// unbounded means that compaction has removed the newest record, so that later times are in doubt too.
	unbounded bool

	oldestTiered span // the earliest time of each partition that has records in a bucket
}

// findRemovals sets im.removed. A pass may run at any time, so only a call after the comparison is conclusive.
func (im *importer) findRemovals(ctx context.Context) error {
	im.removed = removals{}
	// --again appends all rows of a table. Of a FIX log it appends only those that the stream lacks, which it must know.
	if im.dest == nil || (im.o.Again && !im.o.Preset.IsFIX()) {
		return nil
	}
	parts, err := im.dest.Parts(ctx)
	for i := 0; i < len(parts) && err == nil; i++ {
		err = im.removed.add(ctx, parts[i])
	}
	if im.o.Again { // the remedy for a compacted row
		im.removed.compacted, im.removed.unbounded = span{}, false
	}
	if err != nil && !im.o.Dedupe { // the overlap check reports a stream that it cannot read
		return ctx.Err()
	}
	return err
}

// add includes the removals of one partition.
func (r *removals) add(ctx context.Context, part *store.Stream) error {
	all, err := part.Describe(ctx)
	if err != nil {
		return err
	}
	stats := all[0].Stats
	if all[0].TieredRecords > 0 && all[0].TierError == "" {
		r.oldestTiered.add(stats.MinTime)
	}
	if stats.Dropped > stats.Base.Removed() {
		r.dropped.add(math.MinInt64)
		latest, err := latestDropped(ctx, part, stats)
		if err != nil {
			return err
		}
		r.dropped.add(latest)
	}
	if stats.Base.Removed() == 0 {
		return nil
	}
	r.compacted.add(math.MinInt64)
	if stats.Base.Records > 0 {
		r.compacted.add(stats.Base.MaxTime)
	}
	// The last record below the horizon may be an expired tombstone. Then the next one limits its time.
	found := false
	next := store.ScanRequest{From: new(stats.Base.Horizon - 1), To: new(stream.Seq(math.MaxInt64)), Limit: 1}
	scanRows(ctx, part, next, func(record []byte, failure error) bool {
		if failure == nil {
			r.compacted.add(schema.Time(record))
		}
		found, err = true, failure
		return false
	})
	r.unbounded = r.unbounded || !found
	return err
}

// latestDropped returns the time up to which a partition has dropped records.
func latestDropped(ctx context.Context, part *store.Stream, stats stream.Stats) (int64, error) {
	if stats.Records > 0 {
		return stats.MinTime, nil
	}
	v, err := part.Source().View(ctx) // which has no record to download
	if err != nil {
		return 0, err
	}
	defer v.Close()
	return v.Snapshots[0].RetainedAfter(), nil
}

// mayBeRemoved returns the error of a row that the stream lacks, but may have had.
func (im *importer) mayBeRemoved(ts int64) error {
	r := im.removed
	switch {
	case r.compacted.contains(ts) && (im.o.Dedupe || im.stopsForOverlap()):
		return im.compactedError(ts)
	case r.dropped.contains(ts) && im.stopsForOverlap():
		return im.removedError(ts, r.dropped, "retention or a loss")
	}
	return nil
}

func (im *importer) compactedError(ts int64) error {
	return im.removedError(ts, im.removed.compacted, "compaction")
}

func (im *importer) removedError(ts int64, removed span, cause string) error {
	unit := im.schema.Unit()
	return fmt.Errorf("the stream lacks a row of %s, and after %s, %w; rows after %s are safe",
		units.AppendTime(nil, ts, unit), cause, ErrRemoved, units.AppendTime(nil, removed.hi, unit))
}

// checkRemoved examines the earliest time of an input's rows that are to be appended, and refuses an input that may
// bring back a removed record.
func (im *importer) checkRemoved(in *input, earliest int64) error {
	r := im.removed
	// In a copy of an imported file, the new rows come last. An earlier one is in doubt whatever its time.
	early := !in.left.IsEmpty() && in.there > 0 && in.left.Maximum() >= in.left.GetCardinality()
	isUncertain := r.unbounded || (r.compacted.any && early)
	err := im.mayBeRemoved(earliest)
	switch {
	case err != nil && im.o.Dedupe && r.compacted.contains(earliest):
		err = fmt.Errorf("%w; --rejects FILE sets earlier ones aside, and --again appends them", err)
	case err != nil && im.o.Preset.IsFIX():
		err = fmt.Errorf("%w; --rejects FILE sets earlier ones aside, and %s", err, acceptAdvice)
	case err != nil:
		err = fmt.Errorf("%w; --dedupe --rejects FILE sets earlier ones aside, and %s", err, acceptAdvice)
	case isUncertain && im.stopsForOverlap():
		err = fmt.Errorf("the stream lacks some of its rows, and after compaction, %w; %s", ErrRemoved, acceptAdvice)
	}
	if err == nil {
		return nil
	}
	if im.o.DryRun { // which does not know earlier imports
		im.o.Note("%s: unless it was imported before, it is refused: %v", in.Name, err)
		return nil
	}
	return fmt.Errorf("%s: %w", in.Name, err)
}

// checkRemovals applies checkRemoved to the checked inputs that have rows to append.
func (im *importer) checkRemovals(ctx context.Context, inputs []input) error {
	if err := im.findRemovals(ctx); err != nil {
		return fmt.Errorf("%s reads the stream: %w", im.o.comparer(), err)
	}
	for i := range inputs {
		in := &inputs[i]
		resumed := !in.plan.unseen && !im.o.Dedupe
		if in.plan.complete || resumed || !in.extent.any {
			continue
		}
		if err := im.checkRemoved(in, in.extent.lo); err != nil {
			return err
		}
	}
	return nil
}
