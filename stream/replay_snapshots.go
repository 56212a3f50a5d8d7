package stream

import (
	"cmp"
	"slices"
	"strings"

	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/retention"
)

// Package replay saves snapshots of a program's state in a stream, which may be the only copy of that state. So before
// retention drops segments of such a stream, the engine reads the records to see which snapshots must stay. Because the
// engine does this itself, it needs no consumer, no role, and no particular version of the replaying program.

// sparingSnapshots removes from chosen the segments that hold replay snapshots which must be kept.
func (s *Stream) sparingSnapshots(chosen []retention.Dropped) ([]retention.Dropped, error) {
	if len(chosen) == 0 || !snapshotlog.Is(s.view.schema) {
		return chosen, nil
	}
	snap, err := s.Snapshot()
	if err != nil {
		return nil, err
	}
	from, err := snapshotlog.KeepsFrom(snap, snap.First(), snap.End())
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
