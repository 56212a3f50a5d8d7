package everywhere

import (
	"context"
	"errors"
	"net"
	"slices"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// The server opens a handle, but the context ends before the response arrives. Consume opens handles in the same way.
func TestProducerCancelledWhileOpeningFreesName(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		admin, _ := server.TokenAccess("secret").Token("secret")
		inside := s.open(s.nodes[0].registry.Store(admin), "s")
		ctx, cancel := context.WithCancel(s.ctx)
		defer cancel()
		s.deafen()
		opened := make(chan error)
		go func() { opened <- failure(ticks.OpenProducer(ctx, "gateway", store.ProducerOptions{})) }()
		poll.Until(s.T, "the name is held", func() bool { return errors.Is(s.probe(inside), store.ErrProducerBusy) })
		cancel()
		wantError(s.T, <-opened, context.Canceled)
		s.hear()
		s.producer(ticks, "gateway")
	}, "server")
}

// interlope opens a producer that stores one batch and sends the second in vain. While it is disconnected, another
// instance stores so many batches under its name. It connects again after comeBack.
func (s *producerSite) interlope(ticks store.Typed[tick], batches int) (old *store.Producer[tick], comeBack func()) {
	p := &consumerProgram{}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if p.silent.Load() {
			return nil, net.ErrClosed
		}
		return p.dial(ctx, network, address)
	}
	db := must(client.Dial(s.ctx, s.nodes[0].first, client.Options{Token: "secret", Dial: dial})).Store()
	s.Cleanup(func() { _ = db.Close() }) // it may repeat the producer's error
	old = s.producer(s.open(db, "s"), "gateway")
	must(old.Append(s.ctx, producerBatch(1)))
	p.silent.Store(true)
	s.send(old, 2, 2)
	p.disconnect()

	interloper := s.producer(ticks, "gateway")
	for range batches {
		must(interloper.Send(s.ctx, []tick{{N: 1}}))
	}
	check(s.T, interloper.Close())
	poll.Until(s.T, "the name is free", func() bool { return errors.Is(s.probe(ticks), stream.ErrProducerGap) })
	return old, func() { p.silent.Store(false) }
}

// probe sends a batch of the gateway that cannot be stored. The error shows whether a producer has the name.
func (s *producerSite) probe(ticks store.Typed[tick]) error {
	beyond := stream.AppendOptions{Producer: gatewayID, Number: 1 << 20}
	return failure(ticks.AppendWith(s.ctx, producerBatch(1), beyond))
}

// Batch 2 is refused, and batch 3 has the next number.
func TestProducerStoresNothingBehindAnInterloper(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		old, comeBack := s.interlope(ticks, 1)
		want := s.stored(ticks)
		s.send(old, 3, 200)
		comeBack()
		wantError(s.T, old.Close(), stream.ErrProducer)
		s.producer(ticks, "gateway") // all batches of the old one are decided by then
		if got := s.stored(ticks); !slices.Equal(got, want) {
			s.Errorf("the stream has %d records, want %v", len(got), want)
		}
	}, "server", "cluster")
}

// The stream has forgotten the checksum of the interloper's batch 2, so it cannot tell that the lost one differs.
func TestProducerDoesNotTakeAnInterlopersBatchForItsOwn(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		old, comeBack := s.interlope(s.create(store.Config{}), stream.ProducerWindow+1)
		comeBack()
		wantError(s.T, old.Close(), stream.ErrProducer)
	}, "server", "cluster")
}

// Each schema version has its own writer of the open stream. A producer that has met two must not stay held.
func TestProducerIsForgottenAfterSeveralVersions(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{Durability: stream.Os})
		p := s.producer(ticks, "gateway")
		must(p.Append(s.ctx, producerBatch(1)))
		fee := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I64}}
		must(ticks.Stream().Alter(s.ctx, stream.Change{Schema: &schema.Change{Add: []schema.NewField{fee}}}))
		unnamed := must(s.db.Open(s.ctx, "s", store.OpenOptions{}))
		newest := must(unnamed.WithSchema(unnamed.Schema()))
		must(newest.Append(s.ctx, make([]byte, newest.Schema().Width())))
		must(p.Append(s.ctx, producerBatch(2)))
		check(s.T, p.Close())
		for i := range stream.ProducersMax + 10 {
			id := stream.ProducerID{1, byte(i), byte(i >> 8)}
			must(ticks.AppendWith(s.ctx, []tick{{}}, stream.AppendOptions{Producer: id, Number: 1, NewProducer: true}))
		}
		wantError(s.T, failure(s.producer(ticks, "gateway").Append(s.ctx, []tick{{}})), stream.ErrProducerUnknown)
	}, "directory")
}
