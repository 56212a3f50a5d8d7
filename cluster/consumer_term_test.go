package cluster

import (
	"context"
	"errors"
	"testing"
)

func TestConsumerChangesOnlyInItsTerm(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	c := n.Consumer("orders", "desk")
	c.term = n.Leader().Term
	if err := c.Commit(b.ctx, 3); err != nil {
		t.Fatal(err)
	}

	// A caller that gives up still learns the outcome, so nothing is applied after it has freed the name.
	ended, cancel := context.WithCancel(b.ctx)
	cancel()
	if err := c.Commit(ended, 3); errors.Is(err, ErrUnknown) {
		t.Errorf("a cancelled commit was left under way: %v", err)
	}

	b.stop(0)
	b.start(0)
	old := b.leader().Consumer("orders", "desk")
	old.term = c.term
	if err := old.Commit(b.ctx, 5); err == nil {
		t.Error("a commit from an earlier term was accepted")
	}
	if err := b.leader().Consumer("orders", "other").Commit(b.ctx, 1); err != nil { // it is applied after that one
		t.Fatal(err)
	}
	if p, err := old.Position(b.ctx); err != nil || p.Seq != 3 {
		t.Errorf("the position is %d, want 3: %v", p.Seq, err)
	}
}
