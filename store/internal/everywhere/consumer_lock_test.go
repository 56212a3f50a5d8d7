package everywhere

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

const consumerKinds = "directory server cluster"

func TestConsumerStandbyTakesOver(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, partitions := range []int{0, 2} {
		t.Run(fmt.Sprint(partitions), func(t *testing.T) {
			t.Parallel()
			consumerSites(t, consumerKinds, partitions, func(_ *testing.T, s *consumerSite) {
				s.add(0)
				first := s.loop(s.program("s").Typed, store.ConsumeOptions{})
				first.wantStep(0)
				second := s.loop(s.program("s").Typed, store.ConsumeOptions{})
				first.proceed()
				s.add(1)
				first.wantStep(1)
				second.wantNothing()
				first.stop()
				second.wantStep(1)
			})
		})
	}
}

func TestConsumerRestartWaitsForName(t *testing.T) {
	t.Parallel()
	consumerSites(t, consumerKinds, 0, func(t *testing.T, s *consumerSite) {
		s.add(0)
		s.add(1)
		first := s.loop(s.ticks, store.ConsumeOptions{Start: store.FromSeq(1)})
		first.wantStep(1)
		second := s.loop(s.ticks, store.ConsumeOptions{Restart: true})
		second.wantNothing()
		if got := s.position(); got != 1 {
			t.Fatalf("a standby moved the position to %d", got)
		}
		first.stop()
		second.wantStep(0)
	})
}

// An operator needs no lock, and a loop that follows a reset does not yield to its standby.
func TestConsumerKeepsNameAfterReset(t *testing.T) {
	t.Parallel()
	consumerSites(t, consumerKinds, 0, func(t *testing.T, s *consumerSite) {
		s.fill(0, 5)
		first := s.loop(s.program("s").Typed, store.ConsumeOptions{})
		first.wantStep(0)
		second := s.loop(s.program("s").Typed, store.ConsumeOptions{})
		operator := must(s.Consumer(s.ctx, "c"))
		check(t, operator.Commit(s.ctx, stream.Position{Stream: s.ID(), Seq: 1}))
		check(t, operator.Reset(s.ctx, 3))
		first.proceed()
		first.wantStep(3)
		second.wantNothing()
	})
}

func TestConsumerFreesNameWhenLoopEnds(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	consumerSites(t, consumerKinds, 2, func(t *testing.T, s *consumerSite) {
		s.add(0)
		for range 2 { // the first round ends with a break
			must(consumerFirst(s.fixture, store.ConsumeOptions{}))
		}
		func() {
			defer func() { _ = recover() }()
			for _, _ = range s.Consume(s.ctx, "c", store.ConsumeOptions{}) {
				panic("in the body")
			}
		}()
		if _, err := consumerFirst(s.fixture, store.ConsumeOptions{Where: "missing > 1"}); err == nil {
			t.Error("an unknown field was accepted")
		}
		for i := 0; i < 100; i += longtest.Short(5, 1) { // some end while a request for the name is under way
			ctx, cancel := context.WithTimeout(s.ctx, time.Duration(i)*20*time.Microsecond)
			for _, _ = range s.Consume(ctx, "c", store.ConsumeOptions{}) {
				break
			}
			cancel()
		}
		s.loop(s.program("s").Typed, store.ConsumeOptions{}).wantStep(0)
	})
}

func TestConsumerOfSetExcludesPartition(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	consumerSites(t, consumerKinds, 2, func(t *testing.T, s *consumerSite) {
		parts := must(s.Parts(s.ctx))
		keys := map[int]int{} // a record of each partition
		for n := 0; len(keys) < 2; n++ {
			at := must(s.ticks.Append(s.ctx, []tick{{TS: int64(n), Key: uint32(n), N: uint32(n)}}))[0].Partition
			if _, ok := keys[at]; !ok {
				keys[at] = n
			}
		}
		one := s.loop(must(store.Bind[tick](parts[1])), store.ConsumeOptions{})
		one.wantStep(uint32(keys[1]))
		set := s.loop(s.program("s").Typed, store.ConsumeOptions{})
		set.wantNothing()
		zero := s.loop(must(store.Bind[tick](parts[0])), store.ConsumeOptions{})
		zero.wantStep(uint32(keys[0])) // the standby does not keep partition 0
		zero.stop()
		one.stop()
		set.wantStep(0)

		// A loop takes a new partition before the set's loop has seen it.
		check(t, s.Grow(s.ctx, 4))
		added := must(must(s.Parts(s.ctx))[3].Consumer(s.ctx, "c"))
		check(t, added.Lock(s.ctx))
		s.add(100)
		set.proceed()
		freed := must(parts[0].Consumer(s.ctx, "c"))
		poll.Until(s.t, "partition 0 is free", func() bool {
			defer freed.Unlock()
			return freed.Lock(s.ctx) == nil
		})
		set.wantNothing()
		added.Unlock()
		set.wantStep(100)
		defer added.Unlock()
		wantError(t, added.Lock(s.ctx), stream.ErrConsumerBusy)
	})
}

func TestConsumerExcludesPackageStream(t *testing.T) {
	t.Parallel()
	consumerSites(t, "directory server", 0, func(t *testing.T, s *consumerSite) {
		s.add(0)
		dir := filepath.Join(s.root, "s")
		var loop *consumerLoop
		for _, err := range stream.Consume(s.ctx, dir, "c", stream.ConsumeOptions{}) {
			check(t, err)
			loop = s.loop(s.ticks, store.ConsumeOptions{})
			loop.wantNothing()
			break
		}
		loop.wantStep(0)
		for _, err := range stream.Consume(s.ctx, dir, "c", stream.ConsumeOptions{}) {
			wantError(t, err, stream.ErrConsumerBusy)
			break
		}
	})
}

func TestConsumerInServersProcess(t *testing.T) {
	t.Parallel()
	consumerSites(t, "server cluster", 0, func(_ *testing.T, s *consumerSite) {
		s.add(0)
		remote := s.loop(s.ticks, store.ConsumeOptions{})
		remote.wantStep(0)
		who, _ := server.TokenAccess("secret").Token("secret")
		opened := must(s.leader().registry.Store(who).Open(s.ctx, "s", store.OpenOptions{}))
		inside := s.loop(must(store.Bind[tick](opened)), store.ConsumeOptions{})
		inside.wantNothing()
		remote.stop()
		inside.wantStep(0)
		inside.stop()
		s.loop(s.ticks, store.ConsumeOptions{}).wantStep(0)
	})
}

func TestConsumerKilled(t *testing.T) {
	t.Parallel()
	if location := os.Getenv("CONSUMER_LOCATION"); location != "" {
		o := client.Options{Token: "secret", DeadTimeout: poll.Patience}
		db := must(connect.Open(t.Context(), location, connect.Options{Client: o}))
		for _, err := range must(db.Open(t.Context(), "s", store.OpenOptions{})).Consume(t.Context(), "c",
			store.ConsumeOptions{}) {
			fmt.Println(err)
			must(io.ReadAll(os.Stdin)) // until the kill
			return
		}
	}
	consumerSites(t, consumerKinds, 0, func(t *testing.T, s *consumerSite) {
		s.add(0)
		child := exec.CommandContext(s.ctx, os.Args[0], "-test.run=^TestConsumerKilled$")
		child.Env = append(os.Environ(), "CONSUMER_LOCATION="+s.location)
		must(child.StdinPipe())
		out := must(child.StdoutPipe())
		check(t, child.Start())
		if line := must(bufio.NewReader(out).ReadString('\n')); line != "<nil>\n" {
			t.Fatalf("the child wrote %q", line)
		}
		standby := s.loop(s.ticks, store.ConsumeOptions{})
		standby.wantNothing()
		check(t, child.Process.Kill())
		_ = child.Wait() // it reports the kill
		standby.wantStep(0)
	})
}

func TestConsumerSlowKeepsNameAndSilentLosesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limits := server.Limits{PingInterval: 50 * time.Millisecond, DeadTimeout: time.Second}
		s := newConsumerSite(t, "server in memory", 0, limits)
		s.add(0)
		p := s.program("s")
		first := s.loop(p.Typed, store.ConsumeOptions{})
		first.wantStep(0)
		second := s.loop(s.ticks, store.ConsumeOptions{})
		time.Sleep(3 * limits.DeadTimeout)
		second.wantNothing()
		p.silent.Store(true)
		second.wantStep(0)
	})
}

// consumerLosses has the ways in which a loop loses its name while it is alive.
var consumerLosses = []struct {
	name, kinds string
	lose        func(*consumerSite, *consumerProgram)
}{
	{"disconnect", "server cluster", func(_ *consumerSite, p *consumerProgram) { p.disconnect() }},
	{"failover", "server cluster", func(s *consumerSite, _ *consumerProgram) { s.failOver() }},
	{"handover", "cluster", func(s *consumerSite, _ *consumerProgram) { s.handOver() }},
}

func afterEachLoss(t *testing.T, test func(*testing.T, *consumerSite, *consumerLoop, func())) {
	t.Parallel()
	for _, loss := range consumerLosses {
		t.Run(loss.name, func(t *testing.T) {
			t.Parallel()
			consumerSites(t, loss.kinds, 0, func(t *testing.T, s *consumerSite) {
				s.add(0)
				p := s.program("s")
				first := s.loop(p.Typed, store.ConsumeOptions{Restart: true})
				first.program = p
				first.wantStep(0)
				test(t, s, first, func() { loss.lose(s, p) })
			})
		})
	}
}

func TestConsumerReplacedCannotCommit(t *testing.T) {
	longtest.Slow(t)
	afterEachLoss(t, func(t *testing.T, s *consumerSite, first *consumerLoop, lose func()) {
		second := s.loop(s.program("s").Typed, store.ConsumeOptions{})
		lose()
		second.wantStep(0)
		first.proceed()
		s.add(1)
		first.wantNothing()
		if got := s.position(); got != 0 {
			t.Fatalf("the replaced loop committed %d", got)
		}
		second.proceed()
		second.wantStep(1)
		second.proceed()
		s.add(2)
		second.wantStep(2)
		second.stop()
		first.wantStep(2) // from the committed position, and without another Restart
	})
}

func TestConsumerReplacedWhileIdleGetsNothing(t *testing.T) {
	longtest.Slow(t)
	afterEachLoss(t, func(_ *testing.T, s *consumerSite, first *consumerLoop, lose func()) {
		first.proceed()
		poll.Until(s.t, "the step is committed", func() bool { return s.position() == 1 })
		lose()
		successor := must(s.program("s").Stream().Consumer(s.ctx, "c"))
		poll.Until(s.t, "the successor has the name", func() bool {
			successor.Unlock()
			err := successor.Lock(s.ctx)
			if errors.Is(err, stream.ErrConsumerBusy) { // the loss hit the commit's response, so the loop locked again
				first.program.disconnect()
			}
			return err == nil
		})
		s.add(1)
		first.wantNothing()
		successor.Unlock()
		first.wantStep(1)
	})
}

func TestConsumerAloneRepeatsNothing(t *testing.T) {
	longtest.Slow(t)
	afterEachLoss(t, func(_ *testing.T, s *consumerSite, first *consumerLoop, lose func()) {
		lose()
		s.add(1)
		first.proceed()
		first.wantStep(1)
	})
}

// A consumerModel checks what competing loops receive against what is committed.
type consumerModel struct {
	mu   sync.Mutex
	seen map[uint32]bool
}

// compete runs short loops until ctx ends.
func (m *consumerModel) compete(ctx context.Context, t *testing.T, p *consumerProgram, random *rand.Rand) {
	for ctx.Err() == nil {
		for step, err := range p.Consume(ctx, "c", store.ConsumeOptions{}) {
			if err != nil && ctx.Err() == nil {
				t.Error(err)
				return
			}
			if random.IntN(4) == 0 {
				break // before it has handled the step
			}
			m.mu.Lock()
			for _, tick := range step {
				m.seen[tick.N] = true
			}
			m.mu.Unlock()
		}
	}
}

func (m *consumerModel) handled() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.seen)
}

func TestConsumerModel(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	records := longtest.Short(30, 150)
	for seed, partitions := range longtest.Short([]int{2}, []int{0, 2}) {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			consumerSites(t, consumerKinds, partitions, func(t *testing.T, s *consumerSite) {
				ctx, cancel := context.WithCancel(s.ctx)
				var running sync.WaitGroup
				defer running.Wait()
				defer cancel()
				m := &consumerModel{seen: map[uint32]bool{}}
				programs := []*consumerProgram{s.program("s"), s.program("s"), s.program("s")}
				for i, p := range programs {
					running.Go(func() { m.compete(ctx, t, p, rand.New(rand.NewPCG(uint64(seed), uint64(i)))) })
				}
				random, committed := rand.New(rand.NewPCG(uint64(seed), 99)), stream.Seq(0)
				for n := range records {
					s.add(n)
					switch dice := random.IntN(50); {
					case n == records/2 && s.nodes != nil:
						s.failOver()
					case n == records/3 && partitions > 0:
						check(t, s.Grow(s.ctx, 4))
					case dice == 0 && len(s.nodes) == 3:
						s.handOver()
					case dice < 8:
						programs[dice%3].disconnect()
					case dice < 14:
						poll.Until(s.t, "the record is handled", func() bool { return m.handled() > n })
					}
					now := s.position()
					if now < committed || int(now) > m.handled() {
						t.Fatalf("record %d: the position went from %d to %d, with %d handled",
							n, committed, now, m.handled())
					}
					committed = now
				}
				poll.Until(s.t, "all is committed", func() bool {
					return int(s.position()) == records && m.handled() == records
				})
			})
		})
	}
}
