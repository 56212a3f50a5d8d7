package everywhere

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/wire"
)

// noted opens "s" at an address, and returns the first notes that its program gets.
func (s *consumerSite) noted(address string) (store.Typed[tick], <-chan string) {
	notes := make(chan string, 16)
	note := func(text string) {
		select {
		case notes <- text:
		default:
		}
	}
	o := client.Options{Token: "secret", DeadTimeout: poll.Patience}
	db := must(connect.Open(s.ctx, address, connect.Options{Client: o, OnNote: note}))
	s.t.Cleanup(func() { check(s.t, db.Close()) })
	return must(store.Bind[tick](must(db.Open(s.ctx, "s", store.OpenOptions{})))), notes
}

func (s *consumerSite) wantNote(notes <-chan string, part string) {
	s.t.Helper()
	for {
		select {
		case note := <-notes:
			if strings.Contains(note, part) {
				return
			}
		case <-s.ctx.Done():
			s.t.Fatalf("no note with %q", part)
		}
	}
}

// wantOneStep checks that a loop gets the step at the position of "c", and is refused only when it commits.
func (s *consumerSite) wantOneStep(address string, refusal error) {
	ticks, notes := s.noted("ledger://" + address)
	var errs []error
	for _, err := range ticks.Consume(s.ctx, "c", store.ConsumeOptions{}) {
		errs = append(errs, err)
	}
	if len(errs) != 2 || errs[0] != nil {
		s.t.Fatalf("the loop yielded %v, want a step and an error", errs)
	}
	wantError(s.t, errs[1], refusal)
	s.wantNote(notes, "is not locked")
}

func TestConsumerReadsOneStepAtFollower(t *testing.T) {
	t.Parallel()
	consumerSites(t, "cluster", 0, func(_ *testing.T, s *consumerSite) {
		s.add(0)
		must(consumerFirst(s.fixture, store.ConsumeOptions{}))
		follower := s.nodes[(slices.Index(s.nodes, s.leader())+1)%len(s.nodes)]
		s.wantOneStep(follower.address, wire.ErrNotLeader)
	})
}

func TestConsumerReadsOneStepAtReadOnlyServer(t *testing.T) {
	t.Parallel()
	consumerSites(t, "directory", 0, func(t *testing.T, s *consumerSite) {
		s.add(0)
		must(consumerFirst(s.fixture, store.ConsumeOptions{}))
		registry := must(server.OpenRegistry(s.root, server.RegistryOptions{ReadOnly: true}))
		running := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
		l := must(net.Listen("tcp", "127.0.0.1:0"))
		go func() { _ = running.Serve(l) }() // a failure shows in the requests
		t.Cleanup(func() {
			check(t, running.Shutdown(s.ctx))
			check(t, registry.Close())
		})
		s.wantOneStep(l.Addr().String(), wire.ErrReadOnly)
	})
}

func TestConsumerRunsBeyondLimitOfNames(t *testing.T) {
	longtest.Slow(t) // the limit is a constant
	t.Parallel()
	consumerSites(t, "cluster", 0, func(t *testing.T, s *consumerSite) {
		s.add(0)
		ticks, notes := s.noted(s.location)
		var locking sync.WaitGroup
		for i := range 64 {
			locking.Go(func() {
				for j := range 64 {
					must(0, must(ticks.Stream().Consumer(s.ctx, fmt.Sprint("c", 64*i+j))).Lock(s.ctx))
				}
			})
		}
		locking.Wait()
		loop := s.loop(ticks, store.ConsumeOptions{})
		loop.wantStep(0)
		loop.proceed()
		poll.Until(s.t, "the step is committed", func() bool { return s.position() == 1 })
		s.wantNote(notes, "is not locked")
	})
}

// A loop within a loop of the same name waits for ever, so its program must learn why.
func TestConsumerSaysThatItStandsBy(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	consumerSites(t, "directory server", 0, func(_ *testing.T, s *consumerSite) {
		s.add(0)
		s.loop(s.ticks, store.ConsumeOptions{}).wantStep(0)
		ticks, notes := s.noted(s.location)
		s.loop(ticks, store.ConsumeOptions{})
		s.wantNote(notes, "waiting as a standby")
	})
}
