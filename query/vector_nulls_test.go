package query

import (
	"math/rand/v2"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Only some segments have the null value, which is at either end of their bounds or within them.
func TestSegmentsWithoutNullsMatchModel(t *testing.T) {
	s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "sent", Kind: schema.I64}))
	for seed := range uint64(12) {
		r := rand.New(rand.NewPCG(seed, 75))
		null := []int64{-1, 0, 500, 5000}[seed%4]
		var rows []byte
		var late, absent, known, delay int64
		for ts := int64(100); ts < 1100; ts++ {
			sent, row := ts-r.Int64N(20), make([]byte, s.Width())
			if r.IntN(200) == 0 {
				sent = null
			}
			schema.PutTime(row, ts)
			orPanic(0, s.PutBits(row, 0, sent))
			rows = append(rows, row...)
			if sent == null {
				absent++
				continue
			}
			known, delay, late = known+1, delay+ts-sent, late+int64(bit(ts-sent > 10))
		}
		layout := []segment.Layout{segment.Columns, segment.Packed, segment.Rows}[seed%3]
		v, done := snapshot(t, s, rows, stream.Options{Capacity: 100, Layout: layout}, seed%5 > 0)
		t.Cleanup(done)
		for _, c := range []struct {
			selected, where string
			want            int64
		}{
			{"count()", "ts - sent > 10", late},
			{"count()", "ts - sent <= 10", known - late},
			{"count()", "ts - sent is null", absent},
			{"count()", "ts - sent is not null", known},
			{"count(ts - sent)", "", known},
			{"sum(ts - sent)", "", delay},
		} {
			got, _ := orPanic(runText(From(v).Null("sent", null), c.selected, c.where, "")).At(0, 0).Int64()
			if got != c.want {
				t.Errorf("seed %d: %s where %s is %d, want %d", seed, c.selected, c.where, got, c.want)
			}
		}
	}
}
