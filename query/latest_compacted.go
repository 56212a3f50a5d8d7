package query

import (
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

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
