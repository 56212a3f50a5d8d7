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

// bindReach finds the request's ranges of time and sequence numbers, which decide the gaps that concern the scan.
func (s *scanner) bindReach(ctx context.Context, v *report.View) {
	r := s.request
	s.reach = report.Reach{Since: math.MinInt64, IsTimeRange: r.Since != nil || r.Until != nil}
	hasGaps := func(snap *stream.Snapshot) bool { return len(snap.Dropped()) > 0 || len(snap.Tiered()) > 0 }
	if slices.ContainsFunc(v.Snapshots, hasGaps) { // most scans need not parse their condition again
		c := report.Condition{Where: r.Where, Since: r.Since, Until: r.Until}
		s.reach = c.ReachIn(ctx, v, s.loader())
	}
}

// endsAtBound reports whether To makes the request a range. An empty scan only asks where the stream starts, and a To
// that repeats AmendmentsTo only keeps several scans to the same moment.
func (r *ScanRequest) endsAtBound() bool {
	return r.To != nil && *r.To > 0 && !slices.Contains(r.AmendmentsTo, *r.To)
}

// beginAtStart sets the cursor of a new scan to where retention has left each partition. A range that reaches further
// back begins within the dropped records, so that the scan reports them.
func (s *scanner) beginAtStart(v *report.View) {
	s.starts, s.passed = nil, nil
	for i, snap := range v.Snapshots {
		start := v.Start(i)
		switch {
		case s.reach.IsTimeRange:
			start = snap.StartSince(s.reach.Since)
		case s.request.endsAtBound():
			start = min(start, origin(snap))
		case s.reach.Seqs.IsBounded:
			start = min(start, max(origin(snap), s.reach.Seqs.Start))
		case s.request.From == nil:
			s.starts = append(s.starts, start)
			s.passed = append(s.passed, slices.DeleteFunc(snap.Dropped(), func(d stream.DroppedError) bool {
				return !snap.FollowsStrayTimes(&d)
			}))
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
	covers := func(d stream.DroppedError) bool { return d.From <= gap.From && gap.To <= d.To }
	if partition < len(s.passed) && slices.ContainsFunc(s.passed[partition], covers) {
		return false
	}
	return !snap.GoneBefore(gap, s.reach.Since)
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
