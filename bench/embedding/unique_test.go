package embedding

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type keyedOrder struct {
	TS      int64
	ID      string `ledger:"id,char24"`
	Px, Qty int64
}

// BenchmarkUniqueKeys compares the rate of a producer that checks its keys with that of one that does not, on a
// Commit stream that has records.
func BenchmarkUniqueKeys(b *testing.B) {
	orders := make([]keyedOrder, 1<<19)
	for i := range orders {
		orders[i] = keyedOrder{TS: int64(1 + i), ID: fmt.Sprintf("DESK-%016x", uint64(i)*0x9e3779b97f4a7c15), Qty: 1}
	}
	directory := must(local.Open(b.TempDir(), local.Options{}))
	defer func() { must(0, directory.Close()) }()
	for name, db := range map[string]*store.Store{"directory": directory, "server": pipelineServer(b).Store()} {
		for _, size := range []int{1, 256} {
			b.Run(fmt.Sprintf("location=%s/batch=%d", name, size), func(b *testing.B) {
				var rates [2]measure.Series
				for b.Loop() {
					for i, o := range []store.ProducerOptions{{}, {Unique: "id", Window: 24 * time.Hour}} {
						rates[i] = append(rates[i], keyedRate(b.Context(), db, o, orders[:min(len(orders), size<<15)], size))
					}
				}
				b.ReportMetric(rates[1].Median(), "records/s")
				b.ReportMetric(measure.Ratios(rates[1], rates[0]).Median(), "checked/plain")
			})
		}
	}
}

func keyedRate(ctx context.Context, db *store.Store, o store.ProducerOptions, orders []keyedOrder, size int) float64 {
	s := must(store.Ensure[keyedOrder](ctx, db, "orders", store.Config{}))
	must(s.Append(ctx, orders[:size]))
	p := must(s.OpenProducer(ctx, "gateway", o))
	began := time.Now()
	for batch := range slices.Chunk(orders[size:], size) {
		must(p.Send(ctx, batch))
	}
	must(0, p.Close())
	took := time.Since(began)
	must(0, errors.Join(s.Stream().Close(), db.Remove(ctx, "orders")))
	return float64(len(orders)-size) / took.Seconds()
}
