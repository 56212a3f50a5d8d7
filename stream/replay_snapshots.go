package stream

import (
	"cmp"
	"errors"
	"iter"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/retention"
)

// Package replay saves snapshots of a program's state in a stream, which may be the only copy of that state. So before
// retention drops segments of such a stream, the engine reads the records to see which snapshots must stay. Because the
// engine does this itself, it needs no consumer, no role, and no particular version of the replaying program.

// replayRecords yields the records in [from, to) of a stream of replay snapshots, newest first, omitting data chunks.
// It skips gaps and corruption, as a replay does. Each record is valid until the next iteration.
func (snap *Snapshot) replayRecords(from, to Seq) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		var rows []byte
		width := snap.Schema().Width()
		for b, err := range snap.Backward(from, to) {
			if err == nil {
				rows, err = b.Rows(rows[:0])
			}
			if errors.Is(err, ErrDropped) || errors.Is(err, ErrCorrupt) {
				continue
			}
			if err != nil {
				yield(nil, err)
				return
			}
			for at := len(rows) - width; at >= 0; at -= width {
				if snapshotlog.Kind(rows[at:]) != snapshotlog.KindChunk && !yield(rows[at:at+width], nil) {
					return
				}
			}
		}
	}
}

// replayKeepsFrom returns the first sequence number that retention must keep, according to the newest replay snapshot
// in [from, to). It returns 0 if there is no snapshot, and math.MaxUint64 if the stream is not for replay snapshots.
func (snap *Snapshot) replayKeepsFrom(from, to Seq) (uint64, error) {
	if !snapshotlog.Is(snap.Schema()) {
		return math.MaxUint64, nil
	}
	for record, err := range snap.replayRecords(from, to) {
		if err != nil {
			return 0, err
		}
		if c, ok := snapshotlog.DecodeCommit(record); ok && snapshotlog.Kind(record) == snapshotlog.KindCommit {
			return c.KeepFrom, nil
		}
	}
	return 0, nil
}

// sparingSnapshots removes from chosen the segments that hold replay snapshots which must be kept.
func (s *Stream) sparingSnapshots(chosen []retention.Dropped) ([]retention.Dropped, error) {
	if len(chosen) == 0 || !snapshotlog.Is(s.view.schema) {
		return chosen, nil
	}
	snap, err := s.Snapshot()
	if err != nil {
		return nil, err
	}
	from, err := snap.replayKeepsFrom(snap.First(), snap.End())
	chosen = slices.DeleteFunc(chosen, func(d retention.Dropped) bool { return d.End > from })
	return chosen, cmp.Or(err, snap.Close())
}

// withoutReplayHolds returns the given consumers, except those that exist only to retain records for a replay's
// snapshots. Those consumers lag by design, and another consumer shows how far the replay has read.
func withoutReplayHolds(all []ConsumerInfo) []ConsumerInfo {
	return slices.DeleteFunc(slices.Clone(all), func(c ConsumerInfo) bool {
		if c.Hold != snapshotlog.HoldAll {
			return false
		}
		progress := snapshotlog.WithSuffix(c.Name, snapshotlog.ProgressSuffix)
		return strings.HasSuffix(c.Name, snapshotlog.RollbackSuffix) ||
			slices.ContainsFunc(all, func(other ConsumerInfo) bool { return other.Name == progress })
	})
}

func (internalAPI) ReplayRecords(snap *Snapshot, from, to Seq) iter.Seq2[[]byte, error] {
	return snap.replayRecords(from, to)
}

func (internalAPI) ReplayKeepsFrom(snap *Snapshot, from, to Seq) (uint64, error) {
	return snap.replayKeepsFrom(from, to)
}
