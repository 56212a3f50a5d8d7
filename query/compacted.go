package query

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/format/fieldname"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// missCompacted reports the part of [from, to) in which compaction has removed records.
func (q *Query) missCompacted(from, to uint64) error {
	d, ok := q.v.Compacted()
	if d.From, d.To = max(d.From, stream.Seq(from)), min(d.To, stream.Seq(to)); !ok || d.From >= d.To {
		return nil
	}
	return q.miss(&d)
}

// unaffected reports whether the records that compaction has removed could not change the search's result,
// apart from expired tombstones: the search is by the compaction key and by sequence number, includes the
// horizon, and filters only on the key.
func (l *latestSearch) unaffected(s *rowScan) bool {
	key, where := s.q.v.CompactionKey(), s.p.where
	_, to := s.p.seqs()
	if seqs, ok := where.conjunct(colSeq); ok && len(seqs) == 1 {
		where = where.without(colSeq)
	}
	return s.q.v.Horizon() > 0 && !l.byTime && s.q.edits == nil && stream.Seq(to) >= s.q.v.Horizon() &&
		slices.Equal(declaredSet(key), declaredSet(l.fields)) &&
		!slices.ContainsFunc(where.columns(nil), func(id int) bool { return !slices.Contains(s.out.ids, id) })
}

// declaredSet returns the sorted names of fields, with one name for all words of an ID.
func declaredSet(fields []string) []string {
	names := make([]string, len(fields))
	for i, name := range fields {
		names[i] = fieldname.Declared(name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// scanBase considers the base file's records from a sequence number on. Each has a different key.
func (l *latestSearch) scanBase(ctx context.Context, s *rowScan, from, snapshot uint64) error {
	q, filter := s.q, Filter{s: s.q.s, t: s.p.where}
	keys, seqs, ids := make([][]uint64, len(l.keys)), []uint64(nil), []uint32(nil)
	for rows, err := range q.v.BaseRows(stream.Seq(from), math.MaxUint64) {
		if err != nil {
			return err
		}
		seqs = seqs[:0]
		for c := range keys {
			keys[c] = keys[c][:0]
		}
		for row := range slices.Chunk(rows, q.s.Width()) {
			if filter.Match(row) {
				seqs = append(seqs, schema.Seq(row))
				for c, id := range s.out.ids {
					keys[c] = append(keys[c], q.s.Uint(row, id))
				}
			}
		}
		known := l.table.Len()
		if err := l.table.Insert(keys, sized(&ids, len(seqs))); err != nil {
			return err
		}
		for i, id := range ids[:len(seqs)] {
			if v := l.table.Value(id); int(id) >= known {
				v[latestSeq], v[latestSnapshot] = seqs[i], snapshot
			}
		}
		if l.table.Len() > q.groups {
			return fmt.Errorf("%w: more than %d keys", ErrTooMany, q.groups)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// base reads those of the ascending seqs that are below the horizon, and returns the others.
func (f *recordFetch) base(ctx context.Context, seqs []uint64) (rest []uint64, _ error) {
	for rows, err := range f.q.v.BaseRows(stream.Seq(seqs[0]), stream.Seq(seqs[len(seqs)-1]+1)) {
		if err != nil {
			return nil, err
		}
		for row := range slices.Chunk(rows, f.q.s.Width()) {
			if len(seqs) == 0 || schema.Seq(row) != seqs[0] {
				continue
			}
			if seqs = seqs[1:]; f.having.Match(row) {
				if err := f.reserve(1); err != nil {
					return nil, err
				}
				f.rows = append(f.rows, row...)
			}
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}
	return seqs, nil
}

// listRuns bounds the runs of base records that a scan lists at a time. Each is a part of about 200 bytes.
const listRuns = 4096

// listRanges divides [from, to) into ranges that have at most listRuns runs of base records each.
func listRanges(v *stream.Snapshot, from, to uint64, reverse bool) iter.Seq2[uint64, uint64] {
	return func(yield func(from, to uint64) bool) {
		end := min(stream.Seq(to), v.Horizon())
		if stream.Seq(from) >= end {
			yield(from, to)
			return
		}
		var cuts []uint64
		runs := 0
		for p, err := range v.Parts(stream.Seq(from), end) {
			if runs++; err == nil && runs >= listRuns { // the scan reports errors
				cuts, runs = append(cuts, uint64(p.End)), 0
			}
		}
		cuts = slices.Concat([]uint64{from}, cuts, []uint64{to})
		for i := range len(cuts) - 1 {
			if reverse {
				i = len(cuts) - 2 - i
			}
			if !yield(cuts[i], cuts[i+1]) {
				return
			}
		}
	}
}

// eachIn is cursor.each over the parts of [from, to), which it lists a range at a time.
func (w *worker) eachIn(v *stream.Snapshot, from, to uint64, way *walk, take func([]uint32, int),
	give func() bool) error {
	more := true
	lookup := way.lookup
	if lookup == nil {
		lookup = indexLookup(v, w.where)
	}
	w.listsUnsifted = way.spreadIDs && lookup != nil
	if w.listsUnsifted {
		lookup.ScanShortRuns = true
	}
	for from, to := range listRanges(v, from, to, way.reverse) {
		w.parts = candidateParts(w.parts[:0], v, from, to, w.where, lookup)
		if way.passed != nil {
			way.pass(unlisted(w.parts, from, min(to, uint64(v.End()))))
		}
		way.parts = way.edits.apply(v.Schema(), w.parts, from, to)
		if err := w.each(way, take, func() bool { more = give(); return more }); err != nil || !more {
			return err
		}
	}
	return nil
}
