package everywhere

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// otherWriter is N of the records that come between a producer's.
const otherWriter = 1

// Whatever groups its batches travel in, each Pending tells where its own records are. Answers are lost, and another
// writer's records come between.
func TestCombinedSendsKeepTheirNumbers(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{Capacity: 4096})
		p := s.producer(ticks, "gateway")
		random := rand.New(rand.NewPCG(83, 1))
		var pendings []*store.Pending
		send := func(n int) {
			for range n {
				pendings = append(pendings, must(p.Send(s.ctx, producerBatch(uint64(len(pendings)+1)))))
			}
		}
		for range longtest.Pick(4, 10, 100) {
			var other sync.WaitGroup
			other.Go(func() {
				if _, err := ticks.Append(s.ctx, []tick{{N: otherWriter}}); err != nil {
					s.Error(err)
				}
			})
			send(random.IntN(3000))
			s.deafen()
			s.breakConnections()
			s.hear()
			send(random.IntN(100))
			other.Wait()
		}
		check(s.T, p.Close())
		stored := s.stored(ticks)
		for i, pending := range pendings {
			var want []uint32
			for _, tick := range producerBatch(uint64(i + 1)) {
				want = append(want, tick.N)
			}
			if at := must(pending.Wait(s.ctx))[0]; !slices.Equal(stored[at.First:at.End], want) {
				s.Fatalf("batch %d is said to be at %v, where %v is", i+1, at, stored[at.First:at.End])
			}
		}
		own := slices.DeleteFunc(stored, func(n uint32) bool { return n == otherWriter })
		if !slices.IsSorted(own) || len(slices.Compact(slices.Clone(own))) != len(own) {
			s.Error("records are repeated or out of order")
		}
		if n := s.producer(ticks, "gateway").Newest(); n != uint64(len(pendings)) {
			s.Errorf("Newest is %d, want %d", n, len(pendings))
		}
	}, "directory", "server", "cluster", "three nodes")
}

// The answers to several thousand batches are lost at once.
func TestClusterRemembersAWideWindow(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		p := s.producer(ticks, "gateway")
		must(p.Append(s.ctx, []tick{{}}))
		var pendings []*store.Pending
		send := func(n int) {
			for range n {
				pendings = append(pendings, must(p.Send(s.ctx, []tick{{N: uint32(len(pendings) + 1)}})))
			}
		}
		s.deafen()
		send(2000) // these make full groups
		s.hear()
		send(30_000)
		s.breakConnections()
		send(10_000)
		check(s.T, p.Close())
		stored := s.stored(ticks)
		for i, pending := range pendings {
			if at := must(pending.Wait(s.ctx))[0]; int(at.First) != i+1 || int(stored[at.First]) != i+1 {
				s.Fatalf("batch %d is said to be at %v", i+2, at)
			}
		}
		if len(stored) != len(pendings)+1 {
			s.Errorf("%d records, want %d", len(stored), len(pendings)+1)
		}
	}, "cluster", "three nodes")
}

// The batches wait together while no answer arrives, so the refused one is in the middle of a group.
func TestRefusalInAGroupSparesTheBatchesBefore(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		set := s.create(store.Config{Partitions: 2})
		route := must(set.Stream().Router())
		var of [2][]tick
		for key := range uint32(20) {
			one := []tick{{Key: key, N: key}}
			of[route(must(set.Encode(s.ctx, nil, one)))] = one
		}
		part := s.open(s.db, "s@1")
		p := s.producer(part, "gateway")
		must(p.Append(s.ctx, of[1]))
		s.deafen()
		const foreign = 100
		var pendings []*store.Pending
		for i := range 2 * foreign {
			batch := of[1]
			if i == foreign {
				batch = of[0]
			}
			pendings = append(pendings, must(p.Send(s.ctx, batch)))
		}
		s.hear()
		for i, pending := range pendings {
			done, err := pending.Wait(s.ctx)
			if i < foreign && (err != nil || done[0].First != stream.Seq(1+i)) {
				s.Fatalf("batch %d: %v, %v", i, done, err)
			}
			if i >= foreign && (!errors.Is(err, partition.ErrKey) || errors.Is(err, store.ErrFateUnknown)) {
				s.Fatalf("batch %d: %v, want a certain refusal", i, err)
			}
		}
		wantError(s.T, p.Close(), partition.ErrKey)
		if n := s.producer(part, "gateway").Newest(); n != 1+foreign || len(s.stored(part)) != 1+foreign {
			s.Errorf("Newest is %d with %d records, want %d", n, len(s.stored(part)), 1+foreign)
		}
	}, "server", "cluster")
}

func TestWaitingSendsTravelTogether(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		p := s.producer(ticks, "gateway")
		must(p.Append(s.ctx, producerBatch(1)))
		before := s.received.Load()
		s.deafen()
		s.send(p, 2, 2000)
		s.hear()
		check(s.T, p.Close())
		answered := s.received.Load() - before
		s.holds(ticks, 2000)
		// A response for each batch would have 40 bytes.
		if answered > 2000*4 {
			s.Errorf("the answers to 2,000 batches have %d bytes", answered)
		}
	}, "server", "cluster")
}

// Groups widen the window of batches. Those that are too large for a group must still not exceed the server's limit of
// requests.
func TestWideWindowKeepsTheLimitOfRequests(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		s.create(store.Config{})
		check(s.T, s.db.Close())
		s.nodes[0].limits.Pending = 300
		s.restart()
		s.breakConnections()
		c := must(client.Dial(s.ctx, s.nodes[0].first, client.Options{Token: "secret", Dial: s.dial}))
		defer c.Close()
		p := must(must(c.Store().Open(s.ctx, "s", store.OpenOptions{})).OpenProducer(s.ctx, "", store.ProducerOptions{}))
		for _, records := range []int{1, 100} {
			s.deafen()
			for range 1500 {
				must(p.Send(s.ctx, make([]byte, records*tickSchema.Width())))
			}
			s.hear()
			check(s.T, p.Flush(s.ctx))
		}
		if len(s.conns) != 1 {
			s.Errorf("the client connected %d times", len(s.conns))
		}
	}, "server")
}

// A Wait that ends early must not take back a batch that only waits for its group.
func TestImpatientWaitLeavesNoHole(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		c := must(client.Dial(s.ctx, s.nodes[0].first, client.Options{Token: "secret", Dial: s.dial}))
		defer c.Close()
		p := must(must(c.Store().Open(s.ctx, "s", store.OpenOptions{})).OpenProducer(s.ctx, "", store.ProducerOptions{}))
		record := make([]byte, tickSchema.Width())
		must(p.Append(s.ctx, record))

		ended, end := context.WithCancel(s.ctx)
		end()
		s.deafen()
		must(p.Send(s.ctx, record)) // its Wait would read the connection itself
		for range 19 {
			wantError(s.T, failure(must(p.Send(s.ctx, record)).Wait(ended)), client.ErrFateUnknown)
		}
		s.hear()
		must(p.Append(s.ctx, record))
		if got := len(s.stored(ticks)); got != 22 {
			s.Errorf("%d records, want 22", got)
		}
	}, "server")
}
