package query

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func TestPinnedSetIsItsFirstRecords(t *testing.T) {
	for seed := range longtest.Pick[uint64](1, 8, 80) {
		r := rand.New(rand.NewPCG(seed, 72))
		log, a, b := dailyExecutions(r, 4), r.IntN(256), r.IntN(256)
		pinned, model := executionsOf(t, log[:256], log[256:])(), executionsOf(t, log[:a], log[256:][:b])()
		pinned.Pin([]stream.Seq{stream.Seq(a), stream.Seq(b)})
		for _, mode := range []AmendmentMode{IgnoreAmendments, ApplyAmendments} {
			sameAggregates(t, pinned.Amend(AmendmentOptions{Mode: mode}), model.Amend(AmendmentOptions{Mode: mode}),
				Count(), Max("ts"), Max("day"), Sum("qty"), Quantile("px", 0.3), Distinct("order"))
		}
	}
}

// No other aggregate, and no rule for amendments, reads the field here.
func TestEachAggregateAloneSeesCorrections(t *testing.T) {
	s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "trade", Kind: schema.U64},
		schema.Field{Name: "note", Kind: schema.Char24}, schema.Field{Name: "flags", Kind: schema.U32}))
	trades := func(flags uint32, notes int) (rows []byte) {
		for i := range 20 {
			rec := make([]byte, s.Width())
			fields := s.Members()
			fields[0].Bytes(rec)[0] = byte(1 + i)
			copy(fields[1].Bytes(rec), fmt.Sprint("a shared beginning ", i%notes))
			binary.LittleEndian.PutUint32(fields[2].Bytes(rec), flags)
			rows = append(rows, rec...)
		}
		return rows
	}
	from := func(rows ...[]byte) *Query {
		v, done := snapshot(t, s, slices.Concat(rows...), stream.Options{Capacity: 128}, true)
		t.Cleanup(done)
		return From(v)
	}
	stored, model := from(trades(0, 3), trades(shapes.FlagCorrect, 7)).Amend(AmendmentOptions{}), from(trades(0, 7))
	for _, field := range memberNames(model.s) {
		sameAggregates(t, stored, model, Distinct(field), First(field), Latest(field))
	}
}

func sameAggregates(t *testing.T, q, model *Query, aggs ...Agg) {
	t.Helper()
	for _, agg := range aggs {
		text := func(q *Query) string {
			r := orPanic(q.Run(t.Context(), agg))
			return fmt.Sprint(r.At(0, 0), string(r.AppendID(nil, 0, 0)))
		}
		if got, want := text(q), text(model); got != want {
			t.Errorf("%v: got %s, want %s", agg, got, want)
		}
	}
}
