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

// ErrRemoved means that --dedupe met a row that may be a record which compaction has removed.
var ErrRemoved = errors.New("compaction has removed records of that time, so --dedupe cannot tell whether the " +
	"stream had it")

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
	if im.dest == nil || im.o.Again {
		return nil
	}
	parts, err := im.dest.Parts(ctx)
	for i := 0; i < len(parts) && err == nil; i++ {
		err = im.removed.add(ctx, parts[i])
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
		r.dropped.add(stats.MinTime)
		if stats.Records == 0 {
			r.dropped.add(math.MaxInt64)
		}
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

// compactedError explains why --dedupe refuses a row of that time.
func (im *importer) compactedError(ts int64) error {
	unit := im.schema.Unit()
	return fmt.Errorf("the stream lacks a row of %s: %w; rows after %s are safe", units.AppendTime(nil, ts, unit),
		ErrRemoved, units.AppendTime(nil, im.removed.compacted.hi, unit))
}

// checkRemoved examines the earliest time of an input's rows that are to be appended. It refuses what
// --dedupe cannot keep its promise for, and warns once per input in the other cases.
func (im *importer) checkRemoved(in *input, earliest int64) error {
	r := im.removed
	// In a copy of an imported file, the new rows come last. An earlier one is in doubt whatever its time.
	early := !in.left.IsEmpty() && in.there > 0 && in.left.Maximum() >= in.left.GetCardinality()
	cause := ""
	switch {
	case r.compacted.contains(earliest) && im.o.Dedupe && im.o.DryRun: // which does not know earlier imports
		im.o.Note("%s: unless it was imported before, it is refused: %v", in.Name, im.compactedError(earliest))
	case r.compacted.contains(earliest) && im.o.Dedupe:
		return fmt.Errorf("%s: %w; --rejects FILE sets earlier ones aside, and --again appends them", in.Name,
			im.compactedError(earliest))
	case r.compacted.contains(earliest), r.unbounded, r.compacted.any && early:
		cause = "compaction has removed records"
	case r.dropped.contains(earliest):
		cause = "older records were dropped by retention or lost"
	}
	if cause != "" && !in.doubted {
		in.doubted = true
		im.o.Note("%s: cannot check whether the stream had some of its rows, which are appended: %s", in.Name, cause)
	}
	return nil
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
