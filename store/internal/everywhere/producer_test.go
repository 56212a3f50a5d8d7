package everywhere

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// gatewayID is Python's uuid.uuid5(uuid.NAMESPACE_URL, "ledger:producer:gateway").
var gatewayID = stream.ProducerID(must(hex.DecodeString("4e40124fefa35e69b08acb1633c98eff")))

func TestProducerErrorsAreTheReleasedOnes(t *testing.T) {
	if store.ErrFenced != wire.ErrFenced || store.ErrProducerBusy != wire.ErrProducerBusy ||
		store.ErrFateUnknown != client.ErrFateUnknown {
		t.Error("the errors of store are not those of wire and client")
	}
}

func TestProducerNameIsExclusive(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		p := s.producer(ticks, "gateway")
		if done := must(p.Append(s.ctx, producerBatch(1))); len(done) != 1 || done[0].First != 0 || done[0].End != 2 {
			s.Errorf("the first batch: %+v", done)
		}
		other := s.open(s.db, "s")
		const asUUID = "4e40124f-efa3-5e69-b08a-cb1633c98eff"
		wantError(s.T, failure(other.OpenProducer(s.ctx, asUUID, store.ProducerOptions{})),
			store.ErrProducerBusy)
		o := stream.AppendOptions{Producer: gatewayID, Number: 2}
		wantError(s.T, failure(other.AppendWith(s.ctx, producerBatch(2), o)), store.ErrProducerBusy)
		if s.kind == "directory" {
			wantError(s.T, failure(s.open(s.connect(), "s").OpenProducer(s.ctx, "", store.ProducerOptions{})),
				stream.ErrLocked)
		}

		last := s.send(p, 2, 50)
		check(s.T, ticks.Stream().Close()) // the other handle keeps the stream open
		must(last.Wait(s.ctx))
		wantError(s.T, failure(p.Send(s.ctx, producerBatch(51))), stream.ErrClosed)
		wantError(s.T, failure(ticks.OpenProducer(s.ctx, "x", store.ProducerOptions{})), stream.ErrClosed)
		check(s.T, p.Close())
		if n := s.producer(other, hex.EncodeToString(gatewayID[:])).Newest(); n != 50 {
			s.Errorf("Newest is %d, want 50", n)
		}
		s.holds(other, 50)
	})
}

func TestProducerRefusalUsesNoNumber(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{Capacity: 64})
		for _, name := range []string{"", "00000000-0000-0000-0000-000000000000"} {
			wantError(s.T, failure(ticks.OpenProducer(s.ctx, name, store.ProducerOptions{Takeover: true})),
				stream.ErrOption)
		}
		ended, cancel := context.WithCancel(s.ctx)
		cancel()
		p := s.producer(ticks, "gateway")
		wantError(s.T, failure(p.Send(s.ctx, nil)), stream.ErrBatchSize)
		wantError(s.T, failure(p.Send(s.ctx, make([]tick, 129))), stream.ErrBatchTooLarge)
		wantError(s.T, failure(p.Send(ended, producerBatch(9))), context.Canceled)
		s.send(p, 1, 2)
		check(s.T, p.Close())
		rows := must(ticks.Stream().OpenProducer(s.ctx, "gateway", store.ProducerOptions{}))
		wantError(s.T, failure(rows.Send(s.ctx, make([]byte, 5))), stream.ErrBatchSize)
		must(rows.Append(s.ctx, must(ticks.Encode(s.ctx, nil, producerBatch(rows.Newest()+1)))))
		if done := must(s.producer(ticks, "").Append(s.ctx, nil)); done != nil {
			s.Errorf("an anonymous empty batch: %+v", done)
		}
		s.holds(ticks, 3)
	})
}

func TestProducerStopsAtTheFirstFailure(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		set := s.create(store.Config{Partitions: 2})
		wantError(s.T, failure(set.OpenProducer(s.ctx, "gateway", store.ProducerOptions{})), stream.ErrOption)
		route := must(set.Stream().Router())
		var of [2][]tick
		for key := range uint32(20) {
			one := []tick{{Key: key, N: key}}
			of[route(must(set.Encode(s.ctx, nil, one)))] = one
		}
		part := s.open(s.db, "s@1")
		p := s.producer(part, "gateway")
		must(p.Send(s.ctx, of[1]))
		foreign := must(p.Send(s.ctx, of[0]))
		wantError(s.T, failure(p.Append(s.ctx, of[1])), partition.ErrKey)
		wantError(s.T, failure(foreign.Wait(s.ctx)), partition.ErrKey)
		wantError(s.T, failure(p.Send(s.ctx, of[1])), partition.ErrKey)
		wantError(s.T, p.Flush(s.ctx), partition.ErrKey)
		wantError(s.T, part.Stream().Close(), partition.ErrKey)
		part = s.open(s.db, "s@1")
		if n := s.producer(part, "gateway").Newest(); n != 1 || len(s.stored(part)) != 1 {
			s.Errorf("Newest is %d with the records %v, want one batch", n, s.stored(part))
		}
	})
}

func TestProducerRoutesToASet(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		set := s.create(store.Config{Partitions: 8})
		p := s.producer(set, "")
		batch := func(n int) []tick {
			ticks := make([]tick, 40)
			for i := range ticks {
				ticks[i] = tick{Key: uint32(i), N: uint32(40*n + i)}
			}
			return ticks
		}
		for n := range 300 {
			must(p.Send(s.ctx, batch(n)))
		}
		done := must(p.Append(s.ctx, batch(300)))
		if len(done) != 8 || done[7].Partition != 7 {
			s.Errorf("a batch for all partitions: %+v", done)
		}
		if s.kind != "cluster" {
			check(s.T, set.Stream().Grow(s.ctx, 11))
		}
		must(p.Append(s.ctx, batch(301)))
		count := 0
		for _, part := range must(set.Stream().Parts(s.ctx)) {
			got := s.stored(must(store.Bind[tick](part)))
			count += len(got)
			if !slices.IsSorted(got) {
				s.Errorf("%s is out of order", part.Name())
			}
		}
		if count != 40*302 {
			s.Errorf("%d records, want %d", count, 40*302)
		}
	})
}

// A server disconnects a client that has too many unanswered requests.
func TestProducersShareTheLimitOfAConnection(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		s.create(store.Config{Partitions: 8})
		check(s.T, s.db.Close())
		s.nodes[0].limits.Pending = 16
		s.restart()
		s.breakConnections()
		p := s.producer(s.open(s.connect(), "s"), "")
		s.send(p, 1, 1000)
		check(s.T, p.Close())
		if len(s.conns) != 1 {
			s.Errorf("the client connected %d times", len(s.conns))
		}
	}, "server")
}

// The pipeline of an import holds no name, so it must give way to a producer that does.
func TestProducerKeepsSharedPipelinesOut(t *testing.T) {
	t.Parallel()
	type remoteLog interface {
		AppendAhead(context.Context, stream.AppendOptions) (store.Pipeline, error)
	}
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		log := must(ticks.Stream().Log(s.ctx, "a test")).(remoteLog)
		shared := must(log.AppendAhead(s.ctx, stream.AppendOptions{Producer: gatewayID, Number: 1}))
		defer shared.Close()
		send := func(number uint64) error {
			rows := must(ticks.EncodeGuarded(s.ctx, nil, producerBatch(number), codeguard.Add))
			receipt := must(shared.Send(s.ctx, rows))
			return failure(receipt.Wait(s.ctx))
		}
		check(s.T, send(1))
		p := s.producer(ticks, "gateway")
		wantError(s.T, send(2), store.ErrProducerBusy)
		s.holds(ticks, p.Newest())
	}, "server", "cluster")
}

func TestProducerSendsConcurrently(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{AppendTime: s.kind != "cluster"})
		p := s.producer(ticks, "gateway")
		var places [4][]*store.Pending
		var all sync.WaitGroup
		for g := range places {
			all.Go(func() {
				reused := make([]tick, 1)
				for i := range 200 {
					reused[0].N = uint32(200*g + i)
					places[g] = append(places[g], must(p.Send(s.ctx, reused)))
				}
				must(0, p.Flush(s.ctx))
			})
		}
		all.Wait()
		check(s.T, p.Close())
		got := s.stored(ticks)
		for n, pending := range slices.Concat(places[:]...) {
			if at := must(pending.Wait(s.ctx))[0].First; len(got) != 800 || got[at] != uint32(n) {
				s.Fatalf("record %d is not at %d of %d", n, at, len(got))
			}
		}
	})
}

func TestProducerWaitsForNoAnswerWithinItsWindow(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		p := s.producer(ticks, "gateway")
		must(p.Append(s.ctx, producerBatch(1)))
		s.deafen()
		last := s.send(p, 2, 2049)
		ended, cancel := context.WithCancel(s.ctx)
		go cancel()
		wantError(s.T, failure(p.Send(ended, producerBatch(999))), context.Canceled)
		wantError(s.T, failure(last.Wait(ended)), store.ErrFateUnknown)
		wantError(s.T, p.Flush(ended), store.ErrFateUnknown)
		s.breakConnections()
		s.hear()
		s.send(p, 2050, 2060)
		check(s.T, p.Close())
		s.holds(ticks, 2060)
	}, "server", "cluster")
}

func TestProducerCloseReportsUnansweredBatches(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		p := s.producer(s.create(store.Config{}), "gateway")
		must(p.Append(s.ctx, producerBatch(1)))
		check(s.T, s.nodes[0].stop())
		pending := s.send(p, 2, 2)
		check(s.T, s.db.Backend().Close()) // saves the 10 seconds that Close would wait
		wantError(s.T, p.Close(), stream.ErrClosed)
		wantError(s.T, failure(pending.Wait(s.ctx)), stream.ErrClosed)
	}, "server")
}

func TestProducerKeepsItsSchemaVersion(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		p := s.producer(ticks, "gateway")
		s.send(p, 1, 20)
		fee := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I64}}
		must(ticks.Stream().Alter(s.ctx, stream.Change{Schema: &schema.Change{Add: []schema.NewField{fee}}}))
		s.breakConnections()
		s.send(p, 21, 40)
		check(s.T, p.Close())
		unnamed := must(s.db.Open(s.ctx, "s", store.OpenOptions{}))
		wantError(s.T, failure(unnamed.OpenProducer(s.ctx, "", store.ProducerOptions{})), stream.ErrSchemaChanged)
		newest := must(unnamed.WithSchema(unnamed.Schema()))
		rows := must(newest.OpenProducer(s.ctx, "gateway", store.ProducerOptions{}))
		s.holds(ticks, rows.Newest())
		if done := must(rows.Append(s.ctx, make([]byte, newest.Schema().Width()))); done[0].End != 81 {
			s.Errorf("in the new version: %+v", done)
		}
	})
}

func TestProducerThatWasForgotten(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{Durability: stream.Os})
		must(ticks.AppendWith(s.ctx, []tick{{}}, stream.AppendOptions{Producer: gatewayID, Number: 1}))
		held := s.producer(ticks, "held")
		must(held.Append(s.ctx, []tick{{}}))
		for i := range stream.ProducersMax + 10 {
			id := stream.ProducerID{1, byte(i), byte(i >> 8)}
			must(ticks.AppendWith(s.ctx, []tick{{}}, stream.AppendOptions{Producer: id, Number: 1, NewProducer: true}))
		}
		must(held.Append(s.ctx, []tick{{}}))
		p := s.producer(ticks, "gateway")
		wantError(s.T, failure(p.Append(s.ctx, []tick{{}})), stream.ErrProducerUnknown)
		wantError(s.T, p.Close(), stream.ErrProducerUnknown)
		p = must(ticks.OpenProducer(s.ctx, "gateway", store.ProducerOptions{New: true}))
		must(p.Append(s.ctx, []tick{{}}))
	}, "directory", "server")
}

func TestProducerInsideItsServer(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		s.create(store.Config{})
		admin, _ := server.TokenAccess("secret").Token("secret")
		ticks := s.open(s.nodes[0].registry.Store(admin), "s")
		wantError(s.T, failure(ticks.OpenProducer(s.ctx, "gateway", store.ProducerOptions{})), errors.ErrUnsupported)
		p := s.producer(ticks, "")
		s.send(p, 1, 10)
		check(s.T, p.Close())
		s.holds(ticks, 10)
	}, "server", "cluster")
}

func TestProducerWithoutNumberIsWarnedOnce(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		must(ticks.Append(s.ctx, producerBatch(1)))
		before := s.notes.Load()
		for number := uint64(2); number <= 3; number++ {
			must(ticks.AppendWith(s.ctx, producerBatch(number), stream.AppendOptions{Producer: gatewayID}))
		}
		if before != 0 || s.notes.Load() != 1 {
			s.Errorf("%d warnings and then %d, want 0 and 1", before, s.notes.Load())
		}
		s.holds(ticks, 3)
	})
}
