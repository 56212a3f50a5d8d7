package cluster

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
)

// TestFresh: a follower has what was acknowledged before it was asked to. Without a majority it says how
// old its records may be, and serves who minds only more than that.
func TestFresh(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	lead := b.leader()
	i := (slices.Index(b.nodes, lead) + 1) % 3
	follower := b.nodes[i]
	for n := range 50 {
		b.append("orders", uint64(n+1), records(n, 1))
		if err := follower.Fresh(b.ctx, 0); err != nil {
			t.Fatal(err)
		}
		if got := len(b.values(follower, "orders")); got != n+1 {
			t.Fatalf("the follower has %d of %d records", got, n+1)
		}
	}
	for k := range b.nodes {
		if k != i {
			b.stop(k)
		}
	}
	b.await("the follower's records are old", func() bool { return follower.Staleness() > 50*time.Millisecond })
	if err := follower.Fresh(b.ctx, time.Hour); err != nil {
		t.Errorf("who takes records of the last hour gets none: %v", err)
	}
	ctx, cancel := context.WithTimeout(b.ctx, 100*time.Millisecond)
	defer cancel()
	var stale *StaleError
	if err := follower.Fresh(ctx, time.Millisecond); !errors.As(err, &stale) || stale.Staleness < 50*time.Millisecond {
		t.Errorf("records that are too old are served: %v", err)
	}
	b.start((i + 1) % 3)
	if err := follower.Fresh(b.ctx, 0); err != nil || follower.Staleness() > time.Minute {
		t.Errorf("with a majority: %v, %v old", err, follower.Staleness())
	}
}
