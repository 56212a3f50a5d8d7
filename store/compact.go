package store

import (
	"context"
	"fmt"
	"math"

	"example.com/ledger/internal/metafile"
	"example.com/ledger/stream"
)

// Compact compacts each partition by key. See stream.Stream.Compact.
func (s *Stream) Compact(ctx context.Context) ([]stream.CompactReport, error) {
	return each(ctx, s, func(l Log) (stream.CompactReport, error) { return l.Compact(ctx) })
}

// fixedRange is the Span.Horizon of a scan that reads a range and builds no state.
const fixedRange = stream.Seq(math.MaxUint64)

// inBase reports whether the scan is still reading the base file with which it began.
func (s Span) inBase() bool { return s.Next.Seq < s.Horizon }

// followCompaction checks a span against the passes that ran since its last page.
func (s *scanner) followCompaction(span *Span, snap *stream.Snapshot) error {
	switch r := s.request; {
	case snap.CompactionKey() == nil && snap.Horizon() == 0:
		return nil
	case r.Reverse || r.To != nil || span.Horizon == fixedRange && !r.Follow:
		span.Horizon = fixedRange
		return nil
	case span.Horizon == fixedRange || !span.inBase():
		span.Horizon = 0
	}
	compacted, ok := snap.Compacted()
	if ok && span.Next.Seq <= compacted.From {
		span.Horizon = compacted.To
	}
	if span.Next.Seq >= span.End {
		return nil
	}
	// A record before End may have been replaced by one after it, and the key must not go missing.
	span.End = max(span.End, min(compacted.To, snap.End()))
	// The records that came from a base are the newest below its horizon, so only later tombstones matter.
	return snap.CheckTombstones(max(span.Next.Seq, span.Horizon))
}

// errOvertaken converts the gap that a snapshot finds where another process has compacted its files.
func errOvertaken(d *stream.DroppedError) error {
	if d.Reason != metafile.ReasonCompacted {
		return nil
	}
	return fmt.Errorf("%w: a pass overtook the scan at %d; run it again", stream.ErrCompacted, d.From)
}
