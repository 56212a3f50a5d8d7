package server

import (
	"sync"
	"sync/atomic"
	"testing"

	"example.com/ledger/internal/host"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Several clients send the same numbered batches at once, as concurrent imports of one file do. Each batch is new
// to exactly one of them.
func TestOneSenderAppendsEachBatch(t *testing.T) {
	t.Run("directory", func(t *testing.T) {
		db := store.New(host.New(newRoot(t, "a"), tiering.Buckets{}, host.Options{}))
		raceForBatches(t, db)
		check(t, db.Close())
	})
	atEachSite(t, func(t *testing.T, s *site) {
		ops, _ := s.access.Token("ops")
		raceForBatches(t, s.server.registry.Store(ops))
	})
}

func raceForBatches(t *testing.T, db *store.Store) {
	const senders, batches = 6, 200
	ctx := bounded(t)
	s, err := db.Open(ctx, "a", store.OpenOptions{})
	check(t, err)
	var appended [batches]atomic.Int64
	var sending sync.WaitGroup
	for range senders {
		sending.Go(func() {
			for i := range batches {
				o := stream.AppendOptions{Producer: stream.ProducerID{1}, Number: uint64(i + 1)}
				done, err := s.AppendWith(ctx, rows(s.Schema(), i, 2), o)
				if err != nil {
					t.Error(err)
					return
				}
				if !done[0].Repeated {
					appended[i].Add(1)
				}
			}
		})
	}
	sending.Wait()
	for i := range appended {
		if n := appended[i].Load(); n != 1 {
			t.Fatalf("batch %d was new to %d senders", i+1, n)
		}
	}
}
