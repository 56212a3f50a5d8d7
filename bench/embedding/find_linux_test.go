package embedding

import (
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type accountOrder struct {
	TS      int64
	ID      string `ledger:"id,char24"`
	Account uint32
	Px, Qty int64
}

func processorTime() time.Duration {
	var used syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// BenchmarkFindInSet compares the CPU time of Find in a set of 8 and in a plain stream, while the writers are open and
// have unsealed records. The target is a ratio of at most 2.5.
func BenchmarkFindInSet(b *testing.B) {
	const records, batchRecords, lookups = 2_000_000, 20_000, 1000
	ctx, batch := b.Context(), make([]accountOrder, batchRecords)
	order := func(i int) accountOrder {
		return accountOrder{TS: int64(1 + i), ID: fmt.Sprintf("DESK-%012d", i), Account: uint32(i % 997), Qty: 1}
	}
	db := must(local.Open(b.TempDir(), local.Options{}))
	defer func() { must(0, db.Close()) }()
	var streams []store.Typed[accountOrder]
	for i, c := range []store.Config{{}, {Partitions: 8, Key: "account"}} {
		s := must(store.Ensure[accountOrder](ctx, db, fmt.Sprint("orders", i), c))
		for first := 0; first < records; first += len(batch) {
			for k := range batch {
				batch[k] = order(first + k)
			}
			must(s.Append(ctx, batch))
		}
		streams = append(streams, s)
	}
	time.Sleep(5 * time.Second) // the index follows in the background
	var micros [2]measure.Series
	for b.Loop() {
		for i, s := range streams {
			began := processorTime()
			for range lookups {
				want := order(rand.IntN(records))
				if got := must(s.Find(ctx, "id", want.ID)); len(got) != 1 || got[0] != want {
					b.Fatalf("found %v, want %v", got, want)
				}
			}
			micros[i] = append(micros[i], (processorTime()-began).Seconds()*1e6/lookups)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(micros[0].Median(), "plain-µs")
	b.ReportMetric(micros[1].Median(), "set-µs")
	b.ReportMetric(measure.Ratios(micros[1], micros[0]).Median(), "set/plain")
}
