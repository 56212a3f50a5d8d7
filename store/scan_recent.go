package store

import (
	"context"
	"iter"

	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/report"
	"example.com/ledger/stream"
)

// Taking a snapshot for each batch costs microseconds and allocations. So a scan that has caught up with an
// unpartitioned local stream uses a fast path, which yields the writer's in-memory batches directly. At a gap, a
// rewind, a sealed file, an error or the request's Limit, the scan returns to the regular path, which handles the case.

// A recentSource is a report.Source that may offer the writer's newest batches from memory.
type recentSource interface {
	// Recent yields the batches after the given position while they are in memory. It returns nil if it cannot do so.
	Recent(ctx context.Context, from stream.Position) iter.Seq2[stream.Batch, error]
	// Spinning returns a source whose Recent and Wait wait in a busy loop: see stream.ReadOptions.Spin.
	Spinning() report.Source
}

// followRecent yields new records directly from the writer's memory. It returns when a snapshot is needed, or once the
// duration follow.Recheck has passed. The first result is false if the scan cannot use this fast path at all.
func (s *scanner) followRecent(ctx context.Context) (followed bool, err error) {
	source, ok := s.source.(recentSource)
	if !ok || !s.plain || s.outdated != nil || s.undecided || s.admit != nil {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, follow.Recheck)
	defer cancel()
	batches := source.Recent(ctx, s.cursor[0].Next)
	if batches == nil {
		return false, nil
	}
	for batch, err := range batches {
		if err != nil {
			return true, err
		}
		next, records := batch.Next(), Records{Segment: batch.Segment()}
		isRestated := s.meanings.Newest(batch.Versions().Meanings()) != s.meanings
		if isRestated || !s.selectRecent(&records, &next) {
			break
		}
		if err := s.emitRecent(&records, &next, batch.Lag()); err != nil {
			return true, err
		}
	}
	return true, nil
}

// selectRecent applies the scan's filter to a batch from the writer's memory, and stores the matches in records.At.
// next is the position after the batch. It returns false if the batch must be read through a snapshot instead.
func (s *scanner) selectRecent(records *Records, next *stream.Position) bool {
	n := records.Segment.Len()
	continues := stream.Seq(records.Segment.First()) == s.cursor[0].Next.Seq
	if !continues || next.Horizon != 0 || n > blockRecords || uint64(n) >= s.left {
		return false
	}
	if s.request.Where != "" && openingOf(*next) != s.bound[0] {
		return false
	}
	if s.filter.All() {
		records.At = s.all.first(n)
		return true
	}
	var err error
	s.selected, err = s.filter.Select(s.selected[:0], records.Segment)
	records.At = s.selected
	return err == nil
}

// emitRecent moves the cursor past a batch and yields its records. If the scan wants checkpoints and has caught up, it
// also yields a checkpoint.
func (s *scanner) emitRecent(records *Records, next *stream.Position, lag uint64) error {
	span := &s.cursor[0]
	span.Next = *next
	span.End = next.Seq + stream.Seq(lag)
	s.left -= uint64(len(records.At))
	if len(records.At) > 0 {
		if err := s.emit(*records, nil); err != nil {
			return err
		}
	}
	if s.request.Checkpoints && lag == 0 {
		return s.emit(Records{}, nil)
	}
	return nil
}
