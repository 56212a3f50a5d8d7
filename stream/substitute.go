package stream

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/schema"
)

// Substitute makes the snapshot show some rows in place of the records [from, end), whether or not those are still
// stored. The rows have the schema s, which is any of the stream's versions. They get the numbers just below end.
//
// A query that has saved the records that it still needs can thus continue after retention. The ranges of several calls
// must ascend. Call Substitute before another goroutine uses the snapshot.
func (snap *Snapshot) Substitute(from, end Seq, s *schema.Schema, rows []byte) error {
	count, earlier := uint64(len(rows)/s.Width()), snap.substitutes.all()
	overlaps := len(earlier) > 0 && uint64(from) < earlier[len(earlier)-1].end
	if len(rows)%s.Width() != 0 || from > end || count > uint64(end-from) || end > snap.End() || overlaps {
		return fmt.Errorf("%w: %d bytes cannot stand for the records [%d, %d)", ErrOption, len(rows), from, end)
	}
	if gap, ok := snap.Compacted(); ok && (gap.To > end || gap.From < from) {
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
	first := uint64(end) - count
	for i := range count {
		schema.PutSeq(stored[int(i)*snap.v.stored.Width():], first+i)
	}
	added := &substitute{first: first, rows: stored, from: uint64(from), end: uint64(end)}
	snap.substitutes = &substitutes{list: append(slices.Clip(earlier), added), storedFirst: snap.storedFirst()}
	switch {
	case added.from > snap.first:
	case count > 0:
		snap.first = first
	default:
		snap.first = max(snap.first, added.end)
	}
	return nil
}

// storedFirst returns what First would without substitutes.
func (snap *Snapshot) storedFirst() uint64 {
	if snap.substitutes == nil {
		return snap.first
	}
	return snap.substitutes.storedFirst
}

// substitutes are the rows of all calls of Substitute. The methods take nil for none.
type substitutes struct {
	list        []*substitute
	storedFirst uint64
}

// A substitute has the rows that stand for the records [from, end).
type substitute struct {
	memtable
	from, end uint64
}

func (all *substitutes) all() []*substitute {
	if all == nil {
		return nil
	}
	return all.list
}

// at returns the substitute that hides the stored record with a number, or nil.
func (all *substitutes) at(seq uint64) *substitute {
	for _, s := range all.all() {
		if s.from <= seq && seq < s.end {
			return s
		}
	}
	return nil
}

// part returns the rows within [from, to), which may be none.
func (s *substitute) part(snap *Snapshot, from, to uint64) Part {
	to = min(to, s.end)
	return Part{n: snap, mem: &s.memtable, First: Seq(min(max(from, s.first), to)), End: Seq(to)}
}

// get is Snapshot.Get for a number that s hides.
func (s *substitute) get(snap *Snapshot, dst []byte, seq uint64) ([]byte, error) {
	if seq < s.first {
		return dst, fmt.Errorf("%w: record %d: the next one is %d", ErrNotFound, seq, s.first)
	}
	g, err := s.part(snap, seq, seq+1).Acquire()
	if err != nil {
		return dst, err
	}
	return g.Record(dst, 0)
}

// uncovered returns what remains of some gaps.
func (all *substitutes) uncovered(gaps ...DroppedError) []DroppedError {
	if all == nil {
		return gaps
	}
	var hidden journal.Ranges
	for _, s := range all.list {
		hidden = hidden.Add(s.from, s.end)
	}
	var rest []DroppedError
	for _, gap := range gaps {
		for _, r := range hidden.Gaps(uint64(gap.From), uint64(gap.To)) {
			rest = append(rest, DroppedError{From: Seq(r.From), To: Seq(r.To), Reason: gap.Reason})
		}
	}
	return rest
}

// around returns the part of a gap that has the record seq, and that no substitute stands for.
func (all *substitutes) around(seq uint64, gap DroppedError) *DroppedError {
	for _, rest := range all.uncovered(gap) {
		if rest.From <= Seq(seq) && Seq(seq) < rest.To {
			return &rest
		}
	}
	return &gap
}

// IsSubstitute reports whether a part has the rows of a call of Substitute.
func (snapshotAPI) IsSubstitute(p Part) bool {
	return p.n != nil && p.n.substitutes.at(uint64(p.First)) != nil
}

// Stored returns another snapshot with the same stored records, and without substitutes. Close the result before snap.
func (api snapshotAPI) Stored(snap *Snapshot) *Snapshot {
	p := api.Prefix(snap, snap.End())
	p.first, p.substitutes = snap.storedFirst(), nil
	return p
}

// Prefix returns another snapshot with the records before end, and with the same substitutes.
// Close the result before snap.
func (snapshotAPI) Prefix(snap *Snapshot, end Seq) *Snapshot {
	v := cmp.Or(snap.base, snap.v)
	v.refs.Add(1)
	p := newSnapshot(v, snap.s, min(uint64(end), snap.end), snap.gone, ReadOptions{Recheck: snap.base != nil})
	p.assumed, p.named, p.substitutes = snap.assumed, snap.named, snap.substitutes
	p.first, p.counted = min(snap.first, p.end), snap.counted
	p.remote.source, p.remote.ctx, p.remote.shown = snap.remote.source, snap.remote.ctx, snap.remote.shown
	p.versions.Store(snap.versions.Load())
	return p
}
