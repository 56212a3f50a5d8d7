package store

import (
	"context"
	"iter"

	"example.com/ledger/internal/reading/follow"
	"example.com/ledger/stream"
)

// A step through a view costs microseconds and garbage. So a scan that has caught up with a plain stream in a
// directory passes on the batches of the engine's own tail. It does so only while nothing unusual happens: gaps,
// rewinds, sealed files, errors and the limit are left to the next page, which reports them as for any scan.

// A recentSource is a report.Source that may offer the engine's tail.
type recentSource interface {
	// Recent yields the batches after a position for as long as they are in memory. It returns nil if the source
	// has no such tail.
	Recent(ctx context.Context, from stream.Position) iter.Seq2[stream.Batch, error]
}

// followRecent yields new records until a page is needed, and at most for follow.Recheck. It reports false at once
// if the scan cannot be served in this way.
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
		records, ok := s.selectRecent(batch)
		if !ok {
			break
		}
		if err := s.emitRecent(batch, records); err != nil {
			return true, err
		}
	}
	return true, nil
}

// selectRecent returns the matching records of a batch, unless the batch needs a page.
func (s *scanner) selectRecent(batch stream.Batch) (_ Records, ok bool) {
	n := batch.Len()
	if batch.First() != s.cursor[0].Next.Seq || batch.Next().Horizon != 0 || n > blockRecords || uint64(n) >= s.left {
		return Records{}, false
	}
	if s.request.Where != "" && openingOf(batch.Next()) != s.bound[0] {
		return Records{}, false
	}
	records := Records{Segment: batch.Segment()}
	if s.filter.All() {
		records.At = s.all.first(n)
		return records, true
	}
	var err error
	s.selected, err = s.filter.Select(s.selected[:0], records.Segment)
	records.At = s.selected
	return records, err == nil
}

// emitRecent moves the cursor past a batch, and yields its records and the checkpoint of a scan that has caught up.
func (s *scanner) emitRecent(batch stream.Batch, records Records) error {
	span := &s.cursor[0]
	span.Next = batch.Next()
	span.End = batch.End() + stream.Seq(batch.Lag())
	s.left -= uint64(records.Len())
	if records.Len() > 0 {
		if err := s.emit(records, nil); err != nil {
			return err
		}
	}
	if s.request.Checkpoints && batch.Lag() == 0 {
		return s.emit(Records{}, nil)
	}
	return nil
}
