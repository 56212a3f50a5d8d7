package store

import (
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// bindTimes finds the request's range of time, which decides the gaps that concern the scan.
func (s *scanner) bindTimes(ctx context.Context, v *report.View) {
	r := s.request
	s.since, s.isTimeRange = math.MinInt64, r.Since != nil || r.Until != nil
	hasGaps := func(snap *stream.Snapshot) bool { return len(snap.Dropped()) > 0 || len(snap.Tiered()) > 0 }
	if slices.ContainsFunc(v.Snapshots, hasGaps) { // most scans need not parse their condition again
		c := report.Condition{Where: r.Where, Since: r.Since, Until: r.Until}
		s.since, s.isTimeRange = c.FirstTimeIn(ctx, v, s.loader())
	}
}

// beginAtStart sets the cursor of a new scan to where retention has left each partition. A range of time that reaches
// further back begins within the dropped records, so that the scan reports them.
func (s *scanner) beginAtStart(v *report.View) {
	s.starts = nil
	for i, snap := range v.Snapshots {
		start := v.Start(i)
		if s.isTimeRange {
			start = snap.StartSince(s.since)
		} else if s.request.From == nil {
			s.starts = append(s.starts, start)
		}
		s.cursor = append(s.cursor, Span{Next: snap.Position(start), End: snap.End()})
	}
}

// lacks reports whether the scan would have selected records of a gap, as far as anyone can tell.
func (s *scanner) lacks(snap *stream.Snapshot, partition int, gap *stream.DroppedError) bool {
	// Only a read finds out that the oldest records have expired in the bucket.
	isAtStart := partition < len(s.starts) && gap.From <= s.starts[partition]
	if isAtStart && metafile.KindOf(gap.Reason) == metafile.DropExpired {
		s.starts[partition] = max(s.starts[partition], gap.To)
		return false
	}
	return !snap.GoneBefore(gap, s.since)
}

// findUnconfirmed notes that acknowledged records may follow the end of the scan. A scan that follows waits for them.
func (s *scanner) findUnconfirmed(v *report.View) {
	s.unconfirmed = nil
	for _, snap := range v.Snapshots {
		reachesEnd := s.request.To == nil || *s.request.To > snap.End()
		if err := snap.Unconfirmed(); err != nil && reachesEnd && !s.request.Follow {
			s.unconfirmed = fmt.Errorf("%w: %w", query.ErrIncomplete, err)
		}
	}
}
