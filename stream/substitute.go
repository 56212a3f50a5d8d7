package stream

import (
	"cmp"
	"fmt"

	"example.com/ledger/schema"
)

// Substitute makes the snapshot show some rows in place of all records before end, whether or not those are still
// stored. The rows have the schema s, which is any of the stream's versions. They get the numbers just below end.
//
// A query that has saved the records that it still needs can thus continue after retention. Call Substitute at most
// once, and before another goroutine uses the snapshot.
func (snap *Snapshot) Substitute(end Seq, s *schema.Schema, rows []byte) error {
	count := uint64(len(rows) / s.Width())
	if len(rows)%s.Width() != 0 || count > uint64(end) || end > snap.End() || snap.substitutes != nil {
		return fmt.Errorf("%w: %d bytes cannot stand for the records before %d", ErrOption, len(rows), end)
	}
	if gap, ok := snap.Compacted(); ok && gap.To > end {
		return &gap
	}
	m, err := snap.Versions().Mapping(s, snap.v.stored)
	if err != nil {
		return err
	}
	stored := append([]byte(nil), rows...)
	if m != nil {
		if stored, err = m.Append(nil, rows); err != nil {
			return err
		}
	}
	snap.first = uint64(end) - count
	for i := range count {
		schema.PutSeq(stored[int(i)*snap.v.stored.Width():], snap.first+i)
	}
	snap.substitutes = &substitutes{memtable{first: snap.first, rows: stored}, uint64(end)}
	return nil
}

// substitutes are the rows of Substitute.
type substitutes struct {
	memtable
	end uint64
}

// covers reports whether the stored record with a number is hidden. s may be nil.
func (s *substitutes) covers(seq uint64) bool { return s != nil && seq < s.end }

// part returns the rows within [from, to), which may be none.
func (s *substitutes) part(snap *Snapshot, from, to uint64) Part {
	to = min(to, s.end)
	return Part{n: snap, mem: &s.memtable, First: Seq(min(max(from, s.first), to)), End: Seq(to)}
}

// get is Snapshot.Get for a number that s covers.
func (s *substitutes) get(snap *Snapshot, dst []byte, seq uint64) ([]byte, error) {
	if seq < s.first {
		return dst, fmt.Errorf("%w: record %d: the first one is %d", ErrNotFound, seq, s.first)
	}
	g, err := s.part(snap, seq, seq+1).Acquire()
	if err != nil {
		return dst, err
	}
	return g.Record(dst, 0)
}

// uncovered returns what remains of some gaps. s may be nil.
func (s *substitutes) uncovered(gaps []DroppedError) []DroppedError {
	if s == nil {
		return gaps
	}
	var rest []DroppedError
	for _, gap := range gaps {
		if gap.To > Seq(s.end) {
			gap.From = max(gap.From, Seq(s.end))
			rest = append(rest, gap)
		}
	}
	return rest
}

// Prefix returns another snapshot with the records before end, and with the same substitutes. end must not be below
// theirs. Close the result before snap.
//
// Not public: a prefix may end within a batch, which no other snapshot does.
func (internalAPI) Prefix(snap *Snapshot, end Seq) *Snapshot {
	v := cmp.Or(snap.base, snap.v)
	v.refs.Add(1)
	p := newSnapshot(v, snap.s, min(uint64(end), snap.end), snap.gone, ReadOptions{Recheck: snap.base != nil})
	p.assumed, p.named, p.substitutes = snap.assumed, snap.named, snap.substitutes
	p.first = min(snap.first, p.end)
	p.remote.source, p.remote.ctx, p.remote.shown = snap.remote.source, snap.remote.ctx, snap.remote.shown
	p.versions.Store(snap.versions.Load())
	return p
}
