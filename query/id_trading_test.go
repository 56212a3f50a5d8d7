package query

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// The model is the same trades with the rank of each ID in its place.
func TestIDKeysOfTradingQueriesMatchIntegers(t *testing.T) {
	names := []string{"", "AAAAAAAZ", "AAAAAAAZAZ", "AAAAAAAZZA", "ZAAAAAAAAZ", "é"}
	trades := func(kind schema.Kind, seed uint64) *Query {
		s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I64, Scale: 1},
			schema.Field{Name: "qty", Kind: schema.I64}, schema.Field{Name: "trade", Kind: schema.U64},
			schema.Field{Name: "flags", Kind: schema.U32}, schema.Field{Name: "n", Kind: schema.I8},
			schema.Field{Name: "id", Kind: kind}))
		r, rows := rand.New(rand.NewPCG(seed, 1)), make([]byte, 300*s.Width())
		for i := range int64(300) {
			row, trade, flags := rows[int(i)*s.Width():], i+1, int64(0)
			if seed%2 == 1 && r.IntN(10) == 0 {
				trade, flags = 1+r.Int64N(trade), pickOne[int64](r, shapes.FlagBust, shapes.FlagCorrect)
			}
			schema.PutTime(row, i)
			for f, x := range []int64{r.Int64N(4), 1 + r.Int64N(9), trade, flags, r.Int64N(2) - 1} {
				orPanic(0, s.PutBits(row, f, x))
			}
			if rank := r.IntN(len(names)); kind.IsID() {
				copy(row[s.Offset(5):], names[rank])
			} else {
				binary.LittleEndian.PutUint64(row[s.Offset(5):], uint64(rank))
			}
		}
		v, done := snapshot(t, s, rows, stream.Options{Capacity: 128}, false)
		t.Cleanup(done)
		return unguarded(From(v)).By("id", "n")
	}
	results := func(kind schema.Kind, seed uint64) (lines []string) {
		add := func(keys []Value, ids []string, rest ...any) {
			if rank, ok := keys[0].Int64(); ok {
				ids = []string{names[rank]}
			}
			lines = append(lines, fmt.Sprint(ids[0], keys[1:], rest))
		}
		o := CandleOptions{Empty: CarryEmpty}
		for _, c := range orPanic(trades(kind, seed).Every(20).Candles(t.Context(), o)) {
			add(c.Keys, c.IDs, c.Start, c.Open, c.Close, c.VWAP, c.Count)
		}
		for _, b := range slices.Collect(orPanic(trades(kind, seed).Bars(t.Context(), BarOptions{Ticks: 7}))) {
			add(b.Keys, b.IDs, b.Start, b.Open, b.Close, b.VWAP, b.Count)
		}
		for _, l := range orPanic(trades(kind, seed).VolumeAtPrice(t.Context(), LevelOptions{Tick: 2})) {
			add(l.Keys, l.IDs, l.Price, l.Volume, l.Count)
		}
		return lines
	}
	for seed := range uint64(6) {
		wantLines(t, fmt.Sprint("seed ", seed), results(schema.Char24, seed), results(schema.U64, seed))
	}
}
