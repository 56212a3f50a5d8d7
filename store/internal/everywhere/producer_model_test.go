package everywhere

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A producerRun is a program that sends the batches 1, 2, 3 and resumes from Newest. Its model is two numbers.
type producerRun struct {
	*producerSite
	ticks        store.Typed[tick]
	p            *store.Producer[tick]
	sent, stored uint64 // at most and at least so many batches are stored
}

func (r *producerRun) resume(o store.ProducerOptions) {
	r.p = must(r.ticks.OpenProducer(r.ctx, "gateway", o))
	if n := r.p.Newest(); n < r.stored || n > r.sent {
		r.Fatalf("Newest is %d, want %d to %d", n, r.stored, r.sent)
	}
	r.sent, r.stored = r.p.Newest(), r.p.Newest()
	r.holds(r.ticks, r.stored)
}

func (r *producerRun) step(random *rand.Rand) {
	switch random.IntN(10) {
	case 0:
		check(r.T, r.p.Flush(r.ctx))
		r.stored = r.sent
	case 1:
		check(r.T, r.p.Close())
		r.stored = r.sent
		r.resume(store.ProducerOptions{})
	case 2: // the program ends without closing its producer
		check(r.T, r.db.Close())
		r.stored = r.sent
		r.db = r.connect()
		r.ticks = r.open(r.db, "s")
		r.resume(store.ProducerOptions{})
	case 3:
		old := r.p
		r.resume(store.ProducerOptions{Takeover: true})
		wantError(r.T, failure(old.Append(r.ctx, []tick{{N: 1}})), store.ErrFenced)
		wantError(r.T, old.Close(), store.ErrFenced)
	case 4:
		r.breakConnections()
	case 5:
		if r.kind == "server" {
			r.restart()
		}
	default:
		last := r.sent + 1 + random.Uint64N(40)
		r.send(r.p, r.sent+1, last)
		r.sent = last
	}
}

func TestProducerAgainstModel(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for seed := range longtest.Short[uint64](1, 2) {
		producerSites(t, func(s *producerSite) {
			s.Logf("seed %d", seed)
			r := &producerRun{producerSite: s, ticks: s.create(store.Config{Capacity: 512})}
			r.resume(store.ProducerOptions{})
			random := rand.New(rand.NewPCG(seed, 50))
			for range 80 {
				r.step(random)
			}
			check(s.T, r.p.Close())
			s.holds(r.ticks, r.sent)
		})
	}
}

func TestProducerFollowsTheLeader(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		poll.Until(s.T, "three voters", func() bool {
			members := s.nodes[0].node.Status().Members
			learner := func(m cluster.MemberStatus) bool { return !m.Voter }
			return len(members) == 3 && !slices.ContainsFunc(members, learner)
		})
		ticks := s.create(store.Config{})
		fenced := s.producer(s.open(s.connect(), "s"), "gateway")
		p := must(ticks.OpenProducer(s.ctx, "gateway", store.ProducerOptions{Takeover: true}))
		must(s.send(p, 1, 100).Wait(s.ctx))
		s.send(p, 101, 300)
		leader := slices.IndexFunc(s.nodes, func(n *producerNode) bool { return n.node.Leader().Here })
		check(s.T, s.nodes[max(0, leader)].stop())
		s.send(p, 301, 700)
		check(s.T, p.Close())
		wantError(s.T, failure(fenced.Append(s.ctx, []tick{{N: 1}})), store.ErrFenced)
		s.holds(ticks, 700)
		if n := s.producer(ticks, "gateway").Newest(); n != 700 {
			s.Errorf("Newest is %d, want 700", n)
		}
	}, "three nodes")
}

func TestProducerStaysFencedAfterRestart(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		old := s.producer(s.open(s.connect(), "s"), "gateway")
		must(old.Append(s.ctx, producerBatch(1)))
		s.restart() // the old producer is disconnected during the takeover
		check(s.T, must(ticks.OpenProducer(s.ctx, "gateway", store.ProducerOptions{Takeover: true})).Close())
		s.restart()
		wantError(s.T, failure(old.Append(s.ctx, producerBatch(2))), store.ErrFenced)
		s.holds(ticks, 1)
	}, "server")
}

// With many producers a stream remembers where fewer batches are than may be on their way.
func TestProducerOutlivesForgottenAnswers(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{})
		for i := range 300 {
			o := stream.AppendOptions{Producer: stream.ProducerID{1, byte(i), byte(i >> 8)}, Number: 1}
			must(ticks.AppendWith(s.ctx, []tick{{}}, o))
		}
		p := s.producer(ticks, "gateway")
		must(p.Append(s.ctx, producerBatch(1)))
		s.deafen()
		first := s.send(p, 2, 2)
		s.send(p, 3, 199)
		large := slices.Repeat([]tick{{N: 4 * 200}}, 200) // does not wait for an answer, and takes the others along
		must(p.Send(s.ctx, large))
		admin, _ := server.TokenAccess("secret").Token("secret")
		inside := s.open(s.nodes[0].registry.Store(admin), "s")
		poll.Until(s.T, "all batches are stored", func() bool { return slices.Contains(s.stored(inside), 4*200) })
		s.breakConnections()
		s.hear()
		wantError(s.T, failure(first.Wait(s.ctx)), stream.ErrProducerWindow)
		must(p.Append(s.ctx, producerBatch(201)))
		check(s.T, p.Close())
		if got := s.stored(ticks)[300:]; len(got) != 599 || !slices.IsSorted(got) {
			s.Errorf("%d records, want 599 in order", len(got))
		}
	}, "server", "cluster")
}

// A producer that was disconnected must notice that another one has used its name meanwhile.
func TestProducerNoticesAnInterloper(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		ticks := s.create(store.Config{Durability: stream.Os})
		old := s.producer(s.open(s.connect(), "s"), "gateway")
		s.restart()
		p := s.producer(ticks, "gateway")
		s.send(p, 1, stream.ProducerWindow+1)
		check(s.T, p.Close())
		s.restart() // the name is certainly free
		_, err := old.Append(s.ctx, []tick{{N: 1}})
		if !errors.Is(err, stream.ErrProducer) || !errors.Is(old.Close(), stream.ErrProducer) {
			s.Errorf("got %v, want a final %v", err, stream.ErrProducer)
		}
	}, "server")
}
