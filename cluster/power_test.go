package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/stream"
)

// A writer appends numbered batches, one after the other, each until it is acknowledged.
type writer struct {
	id    int
	acked int // batches
}

// A value says whose batch a record is of, which one, and where in it.
func value(writer, batch, at int) int { return writer<<24 | batch<<4 | at }

const perBatch = 5

// write appends at whoever leads until stop is closed.
func (w *writer) write(b *bench, nodes []*Node, stop chan struct{}) error {
	ctx, cancel := context.WithCancel(b.ctx)
	defer cancel()
	go func() {
		select {
		case <-stop:
		case <-ctx.Done():
		}
		cancel()
	}()
	for at := w.id; ctx.Err() == nil; {
		recs := records(value(w.id, w.acked, 0), perBatch)
		_, _, err := nodes[at%len(nodes)].AppendWith(ctx, "orders", recs,
			AppendOptions{Producer: stream.ProducerID{byte(w.id + 1)}, Number: uint64(w.acked + 1)})
		l, notLeader := errors.AsType[*LeaderError](err)
		switch {
		case err == nil:
			w.acked++
		case notLeader && l.Node != 0:
			at = int(l.Node) - 1
		case notLeader, errors.Is(err, ErrUnknown), errors.Is(err, ErrBusy):
			at++
		case ctx.Err() != nil || errors.Is(err, ErrClosed) || nodes[at%len(nodes)].Err() != nil:
			at++
		default:
			return fmt.Errorf("writer %d: %w", w.id, err)
		}
		if err != nil {
			select {
			case <-ctx.Done():
			case <-time.After(time.Millisecond):
			}
		}
	}
	return nil
}

// under lets writers go on until each of them has some more batches, while meanwhile runs.
func (b *bench) under(writers []*writer, meanwhile func()) {
	b.t.Helper()
	stop := make(chan struct{})
	errs := make([]error, len(writers))
	var done sync.WaitGroup
	nodes := slices.Clone(b.nodes)
	for i, w := range writers {
		done.Go(func() { errs[i] = w.write(b, nodes, stop) })
	}
	meanwhile()
	close(stop)
	done.Wait()
	if err := errors.Join(errs...); err != nil {
		b.t.Fatal(err)
	}
}

// complete checks that all nodes have the same records, and in them each acknowledged batch
// once, complete and in its writer's order.
func (b *bench) complete(writers []*writer) {
	b.t.Helper()
	b.seal("orders") // what was under way when the writers stopped comes before it
	var first []int
	for i, n := range b.nodes {
		if err := n.Barrier(b.ctx); err != nil {
			b.t.Fatal(err)
		}
		all := b.values(n, "orders")
		if first == nil {
			first = all
		}
		if !slices.Equal(all, first) {
			b.t.Fatalf("node %d has %d other records than node 0 with %d", i, len(all), len(first))
		}
	}
	next := make([]int, len(writers))
	for i := 0; i < len(first); i += perBatch {
		w := first[i] >> 24
		for k := range perBatch {
			if first[i+k] != value(w, next[w], k) {
				b.t.Fatalf("record %d is %x, want batch %d of writer %d", i+k, first[i+k], next[w], w)
			}
		}
		next[w]++
	}
	for i, w := range writers {
		if next[i] < w.acked || next[i] > w.acked+1 {
			b.t.Fatalf("writer %d has %d batches acknowledged, and %d are there", i, w.acked, next[i])
		}
	}
}

// TestPowerCuts: all machines lose power at once, in the middle of appends; each disk keeps
// any part of what it wasn't told to sync. All that was acknowledged is there.
func TestPowerCuts(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	b := newBenchOn(t, 3, []*sim.Disk{sim.New(), sim.New(), sim.New()})
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	writers := []*writer{{id: 0}, {id: 1}, {id: 2}}
	for round := range 4 {
		want := writers[0].acked + 20
		b.under(writers, func() {
			b.await("some batches are there", func() bool {
				e, err := b.nodes[0].current(b.ctx)
				if err != nil {
					return false
				}
				_, st, err := b.nodes[0].open(b.ctx, "orders")
				return err == nil && e.ctx.Err() == nil && int(st.Cursors().Published) > want*perBatch*len(writers)
			})
			for _, d := range b.disks {
				d.Crash()
			}
		})
		for i, n := range b.nodes {
			_ = n.Close() // its disk is gone
			b.disks[i] = b.disks[i].CutRandom(rng, rng.Float64())
			b.start(i)
		}
		b.complete(writers)
		for i := range b.nodes {
			b.expectSound(i, "orders")
		}
		t.Logf("round %d: %d batches", round, writers[0].acked)
	}
}

// TestLeaderKilled: the leader goes again and again while three writers append. It stops without
// a word to the others, and comes back.
func TestLeaderKilled(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	writers := []*writer{{id: 0}, {id: 1}, {id: 2}}
	for range 4 {
		i := slices.Index(b.nodes, b.leader())
		old := b.nodes[i]
		b.under(writers, func() {
			term := b.leader().Leader().Term
			_ = old.Close()
			b.nodes[i] = nil
			b.await("another one leads", func() bool { return b.leader().Leader().Term > term })
			at := b.leader().Status().Applied
			b.await("appends go on", func() bool { return b.leader().Status().Applied > at+5 })
		})
		b.start(i)
		b.complete(writers)
	}
}
