package store

import (
	"context"

	"example.com/ledger/stream"
)

// A tombstoneGuard detects when a consumer of one compacted partition has missed deletions, because compaction removed
// their tombstones before the consumer read them. A nil guard, for a stream that is not compacted, does nothing.
//
// The committed position does not tell which tombstones matter. For example, a consumer at position 0 may be new and
// need none, or may have received records and crashed before its commit. Before delivering records, the guard therefore
// stores a horizon in stream.Position.Horizon: the sequence number from which the consumer needs tombstones.
type tombstoneGuard struct {
	part     *Stream
	consumer Consumer
	first    stream.Seq // the partition's first sequence number
	horizon  stream.Seq // the consumer needs the tombstones from this sequence number on; 0 if not stored
}

func newTombstoneGuard(ctx context.Context, part *Stream, c Consumer, horizon stream.Seq) (*tombstoneGuard, error) {
	// Scan an empty range to learn whether the stream is compacted. Describe is slower, because it lists the bucket.
	span, err := part.firstSpan(ctx, ScanRequest{To: new(stream.Seq)})
	if err != nil || span.Horizon != fixedRange {
		return nil, err
	}
	return &tombstoneGuard{part: part, consumer: c, first: span.Next.Seq, horizon: horizon}, nil
}

// firstSpan returns the sequence numbers that the scan r would cover in one partition, without reading any record.
func (s *Stream) firstSpan(ctx context.Context, r ScanRequest) (Span, error) {
	cursor, err := s.firstCursor(ctx, r)
	if len(cursor) == 0 {
		return Span{}, err
	}
	return cursor[0], nil
}

// firstCursor is like firstSpan, but returns the range of each partition.
func (s *Stream) firstCursor(ctx context.Context, r ScanRequest) (Cursor, error) {
	r.Checkpoints, r.OnNote = true, noNotes
	for step, err := range s.Scan(ctx, r) {
		if err != nil {
			return nil, err
		}
		return step.Cursor, nil
	}
	return nil, nil
}

// beforeStep checks that the consumer has missed no tombstone, and stores the sequence number from which it needs
// tombstones (its horizon). Call it before delivering the records between the committed position and span.Next.
func (g *tombstoneGuard) beforeStep(ctx context.Context, committed stream.Position, span Span) error {
	if g == nil || span.Next.Seq <= committed.Seq {
		return nil
	}
	// Start a trial scan at the first tombstone that this consumer needs, to check that compaction has kept them all.
	// The consumer's own scan is not enough, because a scan from the start of the stream is taken for a new reader,
	// which needs no old tombstones.
	needed := max(committed.Seq, g.horizon)
	if g.horizon != 0 && needed < span.Horizon {
		if _, err := g.part.firstSpan(ctx, ScanRequest{From: &needed, Follow: true}); err != nil {
			return err
		}
	}
	// Once the consumer has the first record, it needs every later tombstone, even if nothing is compacted yet.
	horizon := max(span.Horizon, g.first+1)
	switch {
	case g.horizon == 0 && horizon > committed.Seq:
	case g.horizon > max(horizon, committed.Seq): // lower g.horizon: it came from a node that had compacted further
	default:
		return nil
	}
	committed.Lineage, committed.Horizon = span.Next.Lineage, horizon
	if err := g.consumer.Commit(ctx, committed); err != nil {
		return err
	}
	g.horizon = horizon
	return nil
}

// reset forgets which tombstones the consumer needs. Call it after the consumer's position was reset.
func (g *tombstoneGuard) reset() {
	if g != nil {
		g.horizon = 0
	}
}
