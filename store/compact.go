package store

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Compact compacts each partition by key. See stream.Stream.Compact.
func (s *Stream) Compact(ctx context.Context) ([]stream.CompactReport, error) {
	return each(ctx, s, func(l Log) (stream.CompactReport, error) { return l.Compact(ctx) })
}

// fixedRange is a special value of Span.Horizon. It marks a reverse scan, or a scan with To, of a compacted stream.
// Such scans do not check whether they have missed a deletion because compaction removed its tombstone.
const fixedRange = stream.Seq(math.MaxUint64)

// inBase reports whether the scan is still in the compacted prefix in which it began. That prefix ends at s.Horizon.
func (s Span) inBase() bool { return s.Next.Seq < s.Horizon }

// followCompaction updates the scan's remaining range, span, for any compaction that ran since the previous snapshot.
// It returns stream.ErrCompacted if the scan may have missed a deletion.
func (s *scanner) followCompaction(span *Span, snap *stream.Snapshot) error {
	switch r := s.request; {
	case !isCompacted(snap):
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
	// Cap the horizon, because the scan may have moved to a lagging node or a restored copy that is less compacted.
	span.Horizon = min(span.Horizon, compacted.To)
	if span.Next.Seq >= span.End {
		return nil
	}
	// Compaction may have dropped a record before span.End because a later record, after span.End, has the same key.
	// Extend the span, so that the scan still sees that key.
	span.End = max(span.End, min(compacted.To, snap.End()))
	// Tombstones below span.Horizon do not matter, because the scan reads each key's final state in that range.
	return snap.CheckTombstones(max(span.Next.Seq, span.Horizon))
}

func isCompacted(snap *stream.Snapshot) bool {
	return snap.CompactionKey() != nil || snap.Horizon() != 0
}

// withSpanHorizons returns a copy of the cursor in which each span's Next.Horizon is moved to Span.Horizon. A
// consumer's stored position sets Next.Horizon, but scans and servers read only Span.Horizon.
func (c Cursor) withSpanHorizons() Cursor {
	c = slices.Clone(c)
	for i := range c {
		if span := &c[i]; span.Next.Horizon != 0 {
			span.Horizon, span.Next.Horizon = span.Next.Horizon, 0
		}
	}
	return c
}

// errOvertaken returns stream.ErrCompacted if compaction in another process removed the records in d, or else nil.
func errOvertaken(d *stream.DroppedError) error {
	if metafile.KindOf(d.Reason) != metafile.DropCompacted {
		return nil
	}
	return fmt.Errorf("%w: a pass overtook the scan at %d; run it again", stream.ErrCompacted, d.From)
}

// baseWindow narrows [from, to) to a range that lies entirely inside or entirely outside the stream's compacted range.
// It keeps the side that the scan reads first. ok is false if [from, to) does not overlap the compacted range.
func baseWindow(snap *stream.Snapshot, from, to stream.Seq, reverse bool) (_, _ stream.Seq, ok bool) {
	r, _ := snap.Compacted()
	switch {
	case from >= r.To || to <= r.From:
		return from, to, false
	case !reverse && from < r.From:
		return from, r.From, true
	case !reverse:
		return from, min(to, r.To), true
	case to > r.To:
		return r.To, to, true
	}
	return max(from, to-min(to, blockRecords)), to, true // one block at most, to limit memory use
}

// scanBase sends the matching records in [from, to), a block at a time. The range must lie in the compacted prefix.
func (w *walker) scanBase(from, to stream.Seq) error {
	snap := w.view.Snapshots[w.index]
	s := snap.Schema()
	for rows, err := range snap.BaseRows(from, to) {
		if corrupt, ok := disk.PlaceOf(err); ok && stream.Seq(corrupt.To) > from {
			from = min(to, stream.Seq(corrupt.To))
			if err := w.send(piece{problem: err, reached: from}); err != nil {
				return err
			}
			return w.scanBase(from, to)
		}
		if gap, ok := errors.AsType[*stream.DroppedError](err); ok {
			return w.missing(gap)
		}
		if err != nil {
			return err
		}
		p := piece{records: FromRows(s, rows, nil), reached: stream.Seq(schema.Seq(rows[len(rows)-s.Width():]) + 1)}
		p.records.At = slices.DeleteFunc(p.records.At, func(i uint32) bool {
			return !w.filter.Match(rows[int(i)*s.Width():])
		})
		if w.request.Progress != nil {
			w.examined += int64(p.reached - from)
			w.request.Progress(w.examined, w.total)
		}
		if err := w.send(p); err != nil {
			return err
		}
		from = p.reached
	}
	return nil
}
