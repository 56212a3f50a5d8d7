package query

import (
	"errors"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// scattered returns a snapshot whose base has that many runs of one record, and the seq and qty of all records.
func scattered(t *testing.T, runs int) (_ *stream.Snapshot, seqs []stream.Seq, sum int64) {
	s, err := schema.New(0, schema.Field{Name: "key", Kind: schema.U32}, schema.Field{Name: "qty", Kind: schema.I32})
	compacttest.Check(t, err)
	w, err := stream.Create(t.TempDir(), stream.Options{Schema: s, Capacity: 2048, Durability: stream.Os,
		Compaction: stream.Compaction{Key: "key", Manual: true}})
	compacttest.Check(t, err)
	for i, row := int64(0), make([]byte, s.Width()); i < int64(2*runs+2*2048); i++ {
		compacttest.Check(t, errors.Join(s.PutInt(row, 0, i/2), s.PutInt(row, 1, i%97)))
		_, _, err := w.Append(row)
		compacttest.Check(t, err)
	}
	report, err := w.Compact(t.Context())
	compacttest.Check(t, err)
	v, err := w.Snapshot()
	compacttest.Check(t, err)
	t.Cleanup(func() { compacttest.Check(t, errors.Join(v.Close(), w.Close())) })
	for seq := range v.End() {
		if seq%2 == 1 || seq >= report.Base.Horizon {
			seqs, sum = append(seqs, seq), sum+int64(seq%97)
		}
	}
	return v, seqs, sum
}

func TestScansListTheBaseInBoundedRanges(t *testing.T) {
	v, seqs, sum := scattered(t, 3*listRuns)
	for _, workers := range []int{1, 3} {
		q := From(v).Workers(workers)
		q.share = 100
		r, err := q.Run(t.Context(), Count(), Sum("qty"), First("seq"), Last("seq"))
		compacttest.Check(t, err)
		for i, want := range []int64{int64(len(seqs)), sum, 1, int64(v.End() - 1)} {
			if got := r.At(0, i).Float64(); got != float64(want) {
				t.Errorf("%d workers, aggregate %d: %v, want %d", workers, i, got, want)
			}
		}
	}
	backward := slices.Clone(seqs)
	slices.Reverse(backward)
	const n = 2*listRuns + 5
	for q, want := range map[*Query][]stream.Seq{From(v): seqs, From(v).Limit(n): seqs[:n],
		From(v).Reverse(): backward, From(v).Reverse().Limit(n): backward[:n], From(v).Last(n): seqs[len(seqs)-n:]} {
		var got []stream.Seq
		for rows, err := range q.Rows(t.Context(), "qty") {
			compacttest.Check(t, err)
			for i := range rows.Len() {
				got = append(got, rows.Seq(i))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%d records, want %d from %d", len(got), len(want), want[0])
		}
	}
	for from, to := range listRanges(v, 0, uint64(v.End()), false) {
		if n := len(parts(nil, v, from, to)); n > listRuns {
			t.Errorf("[%d, %d) has %d parts", from, to, n)
		}
	}
}
