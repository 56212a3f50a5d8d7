package replay_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"example.com/ledger/replay"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type benchOrder struct {
	TS      int64
	Account string `ledger:"account,dict=u32"`
	Qty     int64
}

// benchPositions passes each order on with its account's position.
type benchPositions map[string]int64

func (p benchPositions) Apply(o *benchOrder, out []benchOrder) []benchOrder {
	p[o.Account] += o.Qty
	return append(out, benchOrder{o.TS, o.Account, p[o.Account]})
}

func (p benchPositions) MarshalBinary() ([]byte, error) { return json.Marshal(p) }
func (p benchPositions) UnmarshalBinary(b []byte) error { return json.Unmarshal(b, &p) }

func succeed(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// BenchmarkRun applies a million inputs: into a new output, as the only instance with Standby, and against stored
// outputs. The file stands alone, so that it can be copied into another release.
func BenchmarkRun(b *testing.B) {
	const inputs = 1 << 20
	ctx := b.Context()
	db, err := local.Open(b.TempDir(), local.Options{})
	succeed(b, err)
	defer func() { succeed(b, db.Close()) }()
	in, err := store.Ensure[benchOrder](ctx, db, "orders", store.Config{})
	succeed(b, err)
	orders := make([]benchOrder, inputs)
	for i := range orders {
		orders[i] = benchOrder{int64(i), fmt.Sprint("account ", i%1000), 1}
	}
	for batch := range slices.Chunk(orders, in.Stream().BatchMax()) {
		_, err := in.Append(ctx, batch)
		succeed(b, err)
	}
	runs := 0
	for _, mode := range []string{"append", "standby", "compare"} {
		b.Run("mode="+mode, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				b.StopTimer()
				runs++
				out, err := store.Ensure[benchOrder](ctx, db, fmt.Sprint("fills", runs), store.Config{})
				succeed(b, err)
				o := replay.Options{Standby: mode == "standby", OnStep: func(replay.Progress) error { return nil }}
				if mode == "compare" {
					succeed(b, replay.Run(ctx, in, out, benchPositions{}, o))
				} else {
					o.Snapshots, err = replay.EnsureSnapshots(ctx, db, fmt.Sprint("saved", runs))
					succeed(b, err)
				}
				b.StartTimer()
				succeed(b, replay.Run(ctx, in, out, benchPositions{}, o))
			}
			b.ReportMetric(inputs*float64(b.N)/b.Elapsed().Seconds(), "inputs/s")
		})
	}
}
