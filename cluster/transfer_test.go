package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

// TestTransferToItself: a node that leads already is no error, as the question may come twice.
func TestTransferToItself(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Transfer(b.ctx, n.id.Node); err != nil {
		t.Error(err)
	}
	if err := n.Transfer(b.ctx, 0); !errors.Is(err, ErrMember) {
		t.Errorf("there is no other node, and it hands over: %v", err)
	}
}

// TestTransferPastTheDead: the node that was to lead dies. Whoever asked for it hears so, and one who
// doesn't mind gets another one.
func TestTransferPastTheDead(t *testing.T) {
	// Not parallel: a handover has only two election timeouts.
	b := newBench(t, 3)
	first := b.leader()
	var others []int
	for i, n := range b.nodes {
		if n != first {
			others = append(others, i)
		}
	}
	dead := b.nodes[others[0]].id.Node
	b.stop(others[0])
	if err := first.Transfer(b.ctx, dead); !errors.Is(err, ErrMember) { // it was heard a moment ago
		t.Errorf("a dead node is to lead: %v", err)
	}
	if err := b.leader().Transfer(b.ctx, 0); err != nil {
		t.Error(err)
	}
	if n := b.leader(); n.id.Node == dead {
		t.Error("the dead node leads")
	}
}

// TestTransferHoldsAppends: while one node hands over to the next, appends hear of the new leader,
// and of no other trouble.
func TestTransferHoldsAppends(t *testing.T) {
	// Not parallel: a handover has only two election timeouts.
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(b.ctx)
	defer stop()
	var appends sync.WaitGroup
	for range 8 {
		appends.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				_, _, err := b.nodes[i%3].Append(ctx, "orders", make([]byte, orders.Width()))
				if err != nil && !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrUnknown) && ctx.Err() == nil {
					t.Errorf("an append fails: %v", err)
					return
				}
			}
		})
	}
	for range 12 {
		if err := b.leader().Transfer(b.ctx, 0); err != nil && !errors.Is(err, ErrNotLeader) {
			t.Error(err)
		}
	}
	stop()
	appends.Wait()
}

// TestHandover: appends that arrive while another node is to lead wait, and hear then which one does.
func TestHandover(t *testing.T) {
	// Not parallel: a handover has only two election timeouts.
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	b.check("orders", b.fill("orders", 0, new(uint64), 10))
	for range 3 {
		old := b.leader()
		var callers sync.WaitGroup
		for range 4 {
			callers.Go(func() {
				for {
					_, _, err := old.Append(b.ctx, "orders", records(0, 1))
					var leader *LeaderError
					switch {
					case err == nil:
					case errors.Is(err, ErrUnknown): // it was proposed, and not committed before
						return
					case errors.As(err, &leader) && leader.Node != 0:
						return
					default:
						t.Errorf("an append during a handover: %v", err)
						return
					}
				}
			})
		}
		if err := old.Transfer(b.ctx, 0); err != nil {
			t.Error(err)
		}
		callers.Wait()
	}
}

// TestDrain: a node is let go only if the others can do without it, and it doesn't lead then.
func TestDrain(t *testing.T) {
	longtest.Slow(t)
	// Not parallel: a handover has only two election timeouts.
	b := newBench(t, 3)
	old := b.leader()
	if err := old.Drain(b.ctx, old.id.Node); err != nil || b.leader() == old {
		t.Fatalf("the node leads still: %v", err)
	}
	b.stop(slices.Index(b.nodes, old))
	now := b.leader()
	ctx, cancel := context.WithTimeout(b.ctx, time.Second)
	defer cancel()
	for _, n := range b.nodes {
		if n != nil {
			if err := now.Drain(ctx, n.id.Node); err == nil {
				t.Errorf("node %d is let go, and one of three is down", n.id.Node)
			}
		}
	}
}

// TestTransferAlone: the last node that is up hears at once that nobody can take its place, and not when
// its patience ends.
func TestTransferAlone(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	last := b.leader()
	for i, n := range b.nodes {
		if n != last {
			b.stop(i)
		}
	}
	if err := last.Transfer(b.ctx, 0); !errors.Is(err, ErrMember) && !errors.Is(err, ErrNotLeader) {
		t.Errorf("a node that is alone hands over: %v", err)
	}
}
