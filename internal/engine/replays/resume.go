package replays

import (
	"errors"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/stream"
)

// An Extent is the records of a log that a replay can read without a gap: [First, End).
type Extent struct {
	First, End uint64
	Whole      bool // no record before First was ever there
}

// Extent returns the last run of records of a log, including those in its bucket.
func (s *Survey) Extent(l *Log) (x Extent, err error) {
	err = s.Read(l, func(snap *stream.Snapshot) error {
		x = Extent{First: uint64(snap.Oldest()), End: uint64(snap.End()), Whole: true}
		for _, gap := range snap.Dropped() {
			if !gap.Is(stream.ErrTiered) {
				x.First = max(x.First, uint64(gap.To))
				x.Whole = x.Whole && metafile.KindOf(gap.Reason) == metafile.DropBefore
			}
		}
		return nil
	})
	return x, err
}

// HasUsableSnapshot reports whether a replay with a stream of snapshots has one that is ahead of neither the input nor
// the output, and after which no input is missing.
func (s *Survey) HasUsableSnapshot(r Replay, input Extent) (usable bool, err error) {
	outputEnd := uint64(0)
	if r.Output != nil {
		if outputEnd, err = s.End(r.Output); err != nil {
			return false, err
		}
	}
	err = s.Read(r.Snapshots, func(snap *stream.Snapshot) error {
		var discarded []uint64
		for record, err := range snapshotlog.Records(snap, snap.Oldest(), snap.End()) {
			if err != nil {
				return err
			}
			if snapshotlog.Kind(record) == snapshotlog.KindDiscard {
				discarded = append(discarded, snapshotlog.DecodeDiscard(record))
				continue
			}
			c, ok := snapshotlog.DecodeCommit(record)
			if !ok || c.Next < input.First || c.Next > input.End || slices.Contains(discarded, c.ID()) {
				continue
			}
			chunk, err := snap.Get(nil, stream.Seq(c.First))
			if err != nil && !errors.Is(err, stream.ErrDropped) && !errors.Is(err, stream.ErrCorrupt) {
				return err
			}
			if usable = err == nil && snapshotlog.NextOutput(chunk) <= outputEnd; usable {
				break
			}
		}
		return nil
	})
	return usable, err
}
