package stream

import (
	"cmp"
	"errors"
	"iter"
	"math"

	"example.com/ledger/internal/format/metafile"
)

// GoneUntil returns the latest ts among the deleted or lost records with seq >= from, or math.MinInt64 if there are
// none. Records that are in a bucket, or that compaction has superseded, do not count.
func (snap *Snapshot) GoneUntil(from Seq) int64 {
	latest := int64(math.MinInt64)
	for gap := range snap.goneFrom(from) {
		latest = max(latest, snap.latestIn(gap))
	}
	return latest
}

// goneFrom yields the ranges of deleted or lost records with seq >= from. Tiered and compacted ranges are left out.
func (snap *Snapshot) goneFrom(from Seq) iter.Seq[*DroppedError] {
	return func(yield func(*DroppedError) bool) {
		for err := range snap.gaps(max(from, snap.Horizon()), snap.End()) {
			gap, dropped := errors.AsType[*DroppedError](err)
			isGone := dropped && !errors.Is(err, ErrTiered) && metafile.KindOf(gap.Reason) != metafile.DropBefore
			if isGone && !yield(gap) {
				return
			}
		}
	}
}

// latestIn returns the latest ts of the records in a gap. Retention stores that ts when it drops records. For other
// gaps, latestIn estimates it as the earlier of the next remaining record's ts and the time of the drop.
func (snap *Snapshot) latestIn(gap *DroppedError) int64 {
	if latest, ok := snap.shownLatest(gap); ok {
		return latest
	}
	latest := int64(math.MaxInt64)
	for _, d := range snap.v.drops {
		if d.From >= uint64(gap.To) || d.To < uint64(gap.To) {
			continue
		}
		if d.MaxTime != 0 && !d.Tiered() { // retention stored the latest ts when it deleted the records
			return snap.storedLatest(d)
		}
		// This is only an estimate. If d is tiered, the gap could be just the part of d that has expired in the bucket.
		latest = cmp.Or(d.MaxTime, timeIn(d.At, snap.s.Unit()))
	}
	for _, d := range snap.v.drops {
		if d.From == uint64(gap.To) && d.MaxTime != 0 && !d.Tiered() { // retention has deleted the next record
			latest = min(latest, snap.storedLatest(d))
		}
	}
	if next, ok := snap.nextTime(gap.To); ok {
		return min(latest, next)
	}
	return latest
}
