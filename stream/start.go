package stream

import (
	"math"
	"slices"

	"example.com/ledger/internal/format/metafile"
)

// Start returns where a read without a range begins. Only retention, expiry and Options.FirstSeq move that place, so a
// read from there reports the records that were lost since, which First and Oldest hide.
func (snap *Snapshot) Start() Seq {
	var start, end Seq // end is that of the gaps without a record between them
	for _, d := range snap.Dropped() {
		if d.From > end || d.Is(ErrTiered) {
			break
		}
		end = max(end, d.To)
		if !isLoss(d.Reason) {
			start = end
		}
	}
	if tiered := snap.Tiered(); len(tiered) > 0 {
		start = min(start, tiered[0].From)
	}
	return min(start, snap.End())
}

// StartSince is Start for a read of the records with ts >= since. If retention has dropped such records, the read
// begins with those, and so reports them as a gap.
func (snap *Snapshot) StartSince(since int64) Seq {
	start := snap.Start()
	mayReach := func(d metafile.Drop) bool {
		return d.Reason != metafile.ReasonBefore && d.From < uint64(start) && snap.latestTimeOf(d) >= since
	}
	if !slices.ContainsFunc(snap.v.drops, mayReach) { // this saves a request to the bucket
		return start
	}
	for gap := range snap.goneFrom(0) {
		if gap.From >= start {
			break
		}
		if snap.latestIn(gap) >= since {
			return gap.From
		}
	}
	return start
}

// RetainedAfter returns the latest ts of the records that were dropped before Start, or math.MinInt64.
func (snap *Snapshot) RetainedAfter() int64 {
	latest, start := int64(math.MinInt64), snap.Start()
	for _, gap := range snap.Dropped() {
		if gap.To <= start && gap.Reason != metafile.ReasonBefore {
			latest = max(latest, snap.latestIn(&gap))
		}
	}
	return latest
}

// GoneBefore reports whether all records of a gap are older than since, so that a read from then on lacks
// nothing. The times of the records around a gap do not tell that, because records may be out of order.
func (snap *Snapshot) GoneBefore(gap *DroppedError, since int64) bool {
	return slices.ContainsFunc(snap.v.drops, func(d metafile.Drop) bool {
		isSame := d.From <= uint64(gap.From) && uint64(gap.To) <= d.To
		return isSame && snap.latestTimeOf(d) < since
	})
}

// latestTimeOf returns the latest ts of a dropped range if that was stored, and otherwise the time of the drop.
func (snap *Snapshot) latestTimeOf(d metafile.Drop) int64 {
	if d.MaxTime != 0 {
		return snap.storedLatest(d)
	}
	return timeIn(d.At, snap.s.Unit())
}

// withGapsBefore moves the first record of a new consumer back over the gaps directly before it that the consumer
// must hear of. since is the consumer's first time, or nil if it begins with the oldest record.
func (snap *Snapshot) withGapsBefore(seq Seq, since *int64) Seq {
	start := snap.Start()
	if since != nil {
		start = snap.StartSince(*since)
	}
	for _, d := range slices.Backward(snap.Dropped()) {
		isOlder := since != nil && snap.GoneBefore(&d, *since)
		if d.To == seq && d.To > start && !isOlder {
			seq = d.From
		}
	}
	return seq
}

func isLoss(reason string) bool {
	kind := metafile.KindOf(reason)
	return kind == metafile.DropUnsynced || kind == metafile.DropDamaged
}
