package stream

import (
	"errors"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/metafile"
)

// StateTiered is the SegmentInfo.State of a segment that is only in the bucket. It has no File.
const StateTiered = "tiered"

// Tiered returns the ranges that retention removed from the local disk after they were uploaded to the bucket. It sends
// no request and needs no ReadOptions.Remote, so some of the ranges may since have expired in the bucket.
func (snap *Snapshot) Tiered() []DroppedError {
	var ranges []DroppedError
	for _, d := range snap.drops() {
		if d.Tiered() {
			ranges = append(ranges, DroppedError{From: Seq(d.From), To: Seq(d.To), Reason: d.Reason})
		}
	}
	return ranges
}

// TieredSegments lists the segments that are only in the bucket, oldest first. Segments lists the
// others. The result is empty if no bucket is attached.
func (snap *Snapshot) TieredSegments() ([]SegmentInfo, error) {
	var list []SegmentInfo
	for _, r := range snap.Tiered() {
		for p, err := range snap.Parts(r.From, r.To) {
			if err != nil && !errors.Is(err, ErrDropped) {
				return nil, err
			}
			if !p.far {
				continue
			}
			h := p.file.Header()
			list = append(list, SegmentInfo{
				First: p.First, Count: uint64(p.Len()), MinTime: h.MinTime,
				MaxTime: h.MaxTime, SealedAt: h.SealedAt, Bytes: p.file.Size(), Layout: p.file.Layout(),
				State: StateTiered,
			})
		}
	}
	return list, nil
}

// Oldest is like First, but includes tiered records, even if no bucket is attached. Without a bucket, a read that
// starts at Oldest reports those records with ErrTiered instead of omitting them.
func (snap *Snapshot) Oldest() Seq {
	for _, d := range snap.drops() {
		if !d.Tiered() {
			continue
		}
		if shown := snap.substitutes.uncovered(DroppedError{From: Seq(d.From), To: Seq(d.To)}); len(shown) > 0 {
			return min(snap.First(), shown[0].From)
		}
	}
	return snap.First()
}

// oldestKept is like Oldest, but skips the records that are known to have expired in the bucket.
func (snap *Snapshot) oldestKept() Seq {
	seq := snap.Oldest()
	for _, err := range snap.Parts(seq, Seq(snap.v.first(snap.end))) {
		gap, ok := errors.AsType[*DroppedError](err)
		if !ok || gap.Is(ErrTiered) {
			break // seq is not known to have expired; a later read reports any error
		}
		seq = gap.To
	}
	return seq
}

// drops returns the ranges that are not on the local disk. A restored drops.json may be stale, and say that a range has
// expired although it is back in the bucket. Such a range is returned as tiered, so that reads ask the bucket.
func (snap *Snapshot) drops() []metafile.Drop {
	if snap.remote.shown != nil {
		return *snap.remote.shown
	}
	expired := func(d metafile.Drop) bool { return d.Reason == metafile.ReasonExpired }
	if !slices.ContainsFunc(snap.v.drops, expired) {
		return snap.v.drops
	}
	r := &snap.remote
	r.dropsRead.Do(func() {
		c := snap.readBucketCatalogue()
		unknown := c == nil && snap.hasUploaded()
		var drops []metafile.Drop
		for _, d := range snap.v.drops {
			switch {
			case expired(d) && unknown: // the catalogue is lost, so make reads ask the bucket whether d has expired
				d.Reason = metafile.ReasonTiered
				drops = append(drops, d)
			case expired(d) && c != nil && c.Floor < d.To:
				drops = append(drops, c.splitExpired(d)...)
			default:
				drops = append(drops, d)
			}
		}
		r.drops = &drops
	})
	return *r.drops
}

// expiredOnDisk reports whether drops.json lists seq as expired, even if Snapshot.drops reports it as tiered.
func (snap *Snapshot) expiredOnDisk(seq uint64) bool {
	return slices.ContainsFunc(snap.v.drops, func(d metafile.Drop) bool {
		return d.Reason == metafile.ReasonExpired && d.From <= seq && seq < d.To
	})
}

// hasUploaded reports whether this directory has uploaded segments, and so should have a catalogue of the bucket. It is
// false for uploads by old releases, which write no TierLocation file. Those releases keep no catalogue, and need none
// here, because they never bring expired records back.
func (snap *Snapshot) hasUploaded() bool {
	has := func(name string) bool {
		_, err := snap.gone.fsys.Stat(filepath.Join(snap.gone.dir, metafile.Tier, name))
		return err == nil
	}
	return has(metafile.TierUploaded) && has(metafile.TierLocation)
}

// splitExpired corrects a range d that is listed as expired, although the catalogue shows segments of it in the bucket.
// From the first such segment on, the range is returned as tiered.
func (c *catalogueView) splitExpired(d metafile.Drop) []metafile.Drop {
	h, ok := c.headerAt(d.From)
	if !ok || h.First >= d.To {
		return []metafile.Drop{d}
	}
	back := metafile.Drop{From: max(d.From, h.First), To: d.To, Reason: metafile.ReasonTiered, At: d.At}
	if back.From == d.From {
		return []metafile.Drop{back}
	}
	d.To = back.From
	return []metafile.Drop{d, back}
}
