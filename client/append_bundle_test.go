package client

import (
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
)

// Most batches are as long as the one before, so they wait in bundles. Connections break, and the server refuses
// the batches whose key another writer has stored.
func TestBundledBatchesKeepTheirOutcomes(t *testing.T) {
	f := newFixture(t, 0)
	random := rand.New(rand.NewPCG(123, 1))
	fills := must(store.Bind[shapes.Fill](f.Stream))
	p := must(fills.OpenProducer(f.ctx, "gateway", store.ProducerOptions{Unique: "taker"}))
	type sent struct {
		*store.Pending
		times   []int64
		refused bool
	}
	var all []sent
	key, length := 0, 1
	for range longtest.Pick(3000, 40_000, 400_000) {
		if random.IntN(100) == 0 {
			length = 1 + random.IntN(3)
		}
		next := sent{refused: random.IntN(1500) == 0}
		batch := make([]shapes.Fill, length)
		for i := range batch {
			key++
			batch[i] = shapes.Fill{TS: int64(key), Taker: uint32(key)}
			next.times = append(next.times, int64(key))
		}
		if next.refused {
			f.fill(key, key+1)
		}
		if random.IntN(2500) == 0 {
			f.lose.Store(true)
		}
		next.Pending = must(p.Send(f.ctx, batch))
		all = append(all, next)
	}
	_ = p.Flush(f.ctx) // each outcome is checked below
	stored, _ := f.scan(f.direct, store.ScanRequest{})
	number, records := uint64(0), 0
	for i, s := range all {
		at, err := s.Wait(f.ctx)
		if s.refused {
			wantError(t, err, store.ErrDuplicate)
			records++
			continue
		}
		wantError(t, err, nil)
		number++
		records += len(s.times)
		if got := stored[at[0].First:at[0].End]; !slices.Equal(got, s.times) || s.Number() != number {
			t.Fatalf("batch %d has the number %d and the times %v, want %d and %v", i, s.Number(), got, number, s.times)
		}
	}
	if len(stored) != records {
		t.Errorf("%d records, want %d", len(stored), records)
	}
}

func TestBundledBatchesHaveNumbersBeforeTheirOutcomes(t *testing.T) {
	f := newFixture(t, 0)
	p := must(f.OpenProducer(f.ctx, "gateway", store.ProducerOptions{}))
	for i := range 2000 {
		pending := must(p.Send(f.ctx, rows(f.Schema(), i, 1)))
		if got := pending.Number(); got != uint64(i+1) {
			t.Fatalf("batch %d has the number %d", i+1, got)
		}
	}
	wantError(t, p.Close(), nil)
}
