package stream

import (
	"errors"

	"example.com/ledger/segment"
)

// StateTiered is the SegmentInfo.State of a segment that is only in the stream's bucket.
const StateTiered = "tiered"

// Tiered returns the ranges that retention removed from this disk because the bucket had them.
// It sends no request and needs no ReadOptions.Remote. The bucket may have expired some since.
func (snap *Snapshot) Tiered() []DroppedError {
	var ranges []DroppedError
	for _, d := range snap.v.drops {
		if tiered(d) {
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
				File: segment.Name(h.First), First: p.First, Count: uint64(p.Len()), MinTime: h.MinTime,
				MaxTime: h.MaxTime, SealedAt: h.SealedAt, Bytes: p.file.Size(), Layout: p.file.Layout(),
				State: StateTiered,
			})
		}
	}
	return list, nil
}
