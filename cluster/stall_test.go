package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
)

// appliedOf returns how far the leader knows a node to have applied the log, or 0.
func (b *bench) appliedOf(n *Node) uint64 {
	for _, m := range b.leader().Status().Members {
		if m.ID == n.ID() && m.Applied != nil {
			return *m.Applied
		}
	}
	return 0
}

func TestFullFollowerFailsClientsAndShowsInStatus(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const size = 1 << 30
	disks := []*sim.Disk{sim.New(), sim.New()}
	b := newBenchOn(t, 1, disks)
	i := b.learner()
	full := b.nodes[i]
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	b.ok(full.Barrier(b.ctx))
	disks[i].SetCapacity(size)
	free, err := disks[i].FS().Free("/")
	b.ok(err)
	disks[i].SetCapacity(size - free)
	b.ok(b.leader().Create(b.ctx, "more", smallOrders))
	e, err := full.current(b.ctx)
	b.ok(err)
	b.await("applying waits", e.applier.noSpace.Load)

	client := wait.ForClient(b.ctx)
	looked := make(chan error, 1)
	go func() { looked <- full.look(client, func(*state.State) error { return nil }) }()
	for _, err := range []error{full.Barrier(client), <-looked} {
		if !errors.Is(err, ErrStale) || !strings.Contains(err.Error(), "is full") {
			t.Errorf("got %v, want %v for a full disk", err, ErrStale)
		}
	}
	stuck := full.Status().Applied
	b.await("the leader knows where the node is", func() bool { return b.appliedOf(full) == stuck })
	if ahead := b.appliedOf(b.leader()); ahead <= stuck {
		t.Errorf("the leader has applied %d entries, and the full node %d", ahead, stuck)
	}
	disks[i].SetCapacity(size)
	b.await("the node catches up", func() bool { return b.appliedOf(full) == b.appliedOf(b.leader()) })
}

func TestAppliedIsUnknownUnlessANodeSaysIt(t *testing.T) {
	t.Parallel()
	var a appliedBy
	a.set(2, 7, new(uint64(40)))
	if now, later := a.get(2, 7), a.get(2, 8); now == nil || *now != 40 || later != nil {
		t.Errorf("got %v in the same term, and %v in the next", now, later)
	}
	a.set(2, 7, nil)
	if got := a.get(2, 7); got != nil {
		t.Errorf("got %d from a node that does not say it", *got)
	}
}

func TestEveryNodeLearnsWhileTheBucketIsDown(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newSignedBench(t, 2, nil, withTier)
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	s := b.dirBucket()
	b.ok(b.atLeader(func(n *Node) error { return tierAPI.SetTier(b.ctx, n, "orders", s.String()) }))
	b.ok(b.leader().EnableEvidence(b.ctx, "orders", evidence.Start{}))
	for range 2 {
		_, _, err := b.leader().Append(b.ctx, "orders", make([]byte, 100*orders.Width()))
		b.ok(err)
	}
	b.keep("orders", keepOne)
	b.awaitDropped("orders", 128)

	// A node without a summary gets it from the bucket's list.
	summary := filepath.Join(b.dirs[1], "orders", "tier", "codes.json")
	b.ok(os.Remove(summary))
	b.await("the summary is back", func() bool {
		_, err := os.Stat(summary)
		return err == nil
	})

	dir := strings.TrimPrefix(s.URL, "file://")
	b.ok(os.Rename(dir, dir+".away"))
	b.ok(b.atLeader(func(n *Node) error { return n.AlterSchema(b.ctx, "orders", addNote) }))
	for i, text := range []string{"AAPL", "MSFT"} {
		b.lead(i)
		codes, err := b.nodes[i].learn(b.ctx, "orders", "n", text)
		b.ok(err)
		b.equal(codes, []uint64{uint64(i + 1)})
	}
}
