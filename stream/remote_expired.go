package stream

import (
	"math"
	"slices"

	"example.com/ledger/internal/format/metafile"
)

// An expiry changes only the bucket, so drops.json goes on calling the records tiered, and a reader learns of their
// loss by reading them. A query that continues from an opening must know its gaps before it reads.

// ShowExpired makes Dropped list the records that have expired in the bucket, as it would after a restore. It takes
// them from the catalogue, and with asksBucket also from the bucket. latestBelow returns a time that no record below a
// number exceeds, or 0 if no checkpoint includes those. Call it before Substitute, and before another goroutine uses
// the snapshot.
//
// A bucket that the stream has left cannot be asked. Its records count as expired if a checkpoint includes them all.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (snap *Snapshot) ShowExpired(asksBucket bool, latestBelow func(end Seq) int64) {
	drops := snap.drops()
	var expired Range
	if i := slices.IndexFunc(drops, metafile.Drop.Tiered); i >= 0 {
		expired = snap.expiredInBucket(asksBucket)
		oldest, c := drops[i].From, snap.bucketCatalogue()
		mayHaveLeft := asksBucket || c == nil || c.Manifest.Start > oldest
		if mayHaveLeft && latestBelow(Seq(oldest)+1) != 0 {
			if end := snap.endOfEarlierBuckets(); end > 0 && latestBelow(end) != 0 {
				expired = Range{To: max(expired.To, end)}
			}
		}
	}
	var shown []metafile.Drop
	for _, d := range drops {
		from, to := max(d.From, uint64(expired.From)), min(d.To, uint64(expired.To))
		if !d.Tiered() || from >= to {
			shown = append(shown, d)
			continue
		}
		gone := metafile.Drop{From: from, To: to, Reason: metafile.ReasonExpired, At: d.At}
		shown = append(shown, d.Part(d.From, from), gone, d.Part(to, d.To))
	}
	shown = slices.DeleteFunc(shown, func(d metafile.Drop) bool { return d.From >= d.To })
	for i, d := range shown {
		if d.Reason != metafile.ReasonExpired {
			continue
		}
		shown[i].MaxTime = latestBelow(Seq(d.To))
		snap.remote.shown = &shown
	}
	if snap.remote.shown != nil && snap.remote.source != nil {
		snap.first = snap.v.first(snap.end)
		snap.first = uint64(snap.Oldest())
	}
}

// expiredInBucket returns the records that the bucket has had. A bucket that cannot be read fails the next read.
func (snap *Snapshot) expiredInBucket(asksBucket bool) (expired Range) {
	if c := snap.bucketCatalogue(); c != nil {
		expired = Range{From: Seq(c.Manifest.Start), To: c.First()}
	}
	if !asksBucket || snap.remote.source == nil {
		return expired
	}
	view, err := snap.remote.open(snap.v)
	archive, isArchive := view.(archiveView)
	if err != nil || !isArchive || view.First() == math.MaxUint64 {
		return expired
	}
	if start, err := archive.Start(); err == nil {
		expired = Range{From: start, To: max(expired.To, view.First())}
	}
	return expired
}

// endOfEarlierBuckets returns the end of the records that were moved to a bucket which the stream has left, or 0.
func (snap *Snapshot) endOfEarlierBuckets() (end Seq) {
	if snap.remote.source == nil {
		return 0
	}
	view, err := snap.remote.open(snap.v)
	if err != nil { // the next read reports it
		return 0
	}
	start := view.First() // the highest number if there is no bucket, or an empty one
	if archive, ok := view.(archiveView); ok && start != math.MaxUint64 {
		if start, err = archive.Start(); err != nil {
			return 0
		}
	}
	for _, r := range snap.Tiered() {
		if r.From < start {
			end = min(r.To, start)
		}
	}
	return end
}

// shownLatest returns the time that ShowExpired has got for a gap.
func (snap *Snapshot) shownLatest(gap *DroppedError) (latest int64, ok bool) {
	if snap.remote.shown == nil {
		return 0, false
	}
	for _, d := range *snap.remote.shown {
		endsHere := d.From < uint64(gap.To) && uint64(gap.To) <= d.To
		if endsHere && d.Reason == metafile.ReasonExpired && d.MaxTime != 0 {
			return snap.storedLatest(d), true
		}
	}
	return 0, false
}
