package cluster

import (
	"io/fs"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"example.com/ledger/internal/disk/sim"
)

// A follower cannot open its evidence while the leader signs. It waits, and neither raises an alarm nor replaces
// its files.
func TestFollowerWithoutDescriptors(t *testing.T) {
	t.Parallel()
	b := newSignedBench(t, 3, []*sim.Disk{sim.New(), sim.New(), sim.New()})
	b.signedOrders()
	b.lead(0)
	old := b.sign("orders")
	b.verifyAll("orders", old)

	var refused atomic.Int64
	b.disks[2].SetHook(func(op sim.Op) error {
		if op.Kind != sim.OpOpen || !strings.Contains(op.Path, "evidence") {
			return nil
		}
		refused.Add(1)
		return &fs.PathError{Op: "open", Path: op.Path, Err: syscall.EMFILE}
	})
	b.write(100)
	newer := b.sign("orders")
	follower := b.nodes[2]
	b.await("the follower has tried again", func() bool { return refused.Load() > 3 })
	b.equal(follower.EvidenceStats("orders").Tampered, false)

	b.disks[2].SetHook(nil)
	b.equal(b.verifyAll("orders", old, newer).Verified, uint64(300))
	b.ok(follower.Err())
	b.equal(follower.healed.replaced.Load(), uint64(0))
}

// A follower that cannot read whose its set is must not take it for another's and move it aside.
func TestSetGrowsWithoutDescriptors(t *testing.T) {
	t.Parallel()
	b := newBenchOn(t, 3, []*sim.Disk{sim.New(), sim.New(), sim.New()})
	b.ok(b.leader().CreatePartitions(b.ctx, "trades", smallOrders, 2, "n"))
	i := slices.IndexFunc(b.nodes, func(n *Node) bool { return !n.Leader().Here })
	b.ok(b.nodes[i].Barrier(b.ctx))

	var refused atomic.Int64
	b.disks[i].SetHook(func(op sim.Op) error {
		if op.Kind != sim.OpOpen || !strings.Contains(op.Path, "trades") {
			return nil
		}
		refused.Add(1)
		return &fs.PathError{Op: "open", Path: op.Path, Err: syscall.EMFILE}
	})
	b.await("the set grows", func() bool { return b.leader().Grow(b.ctx, "trades", 3) == nil })
	b.await("the follower has tried again", func() bool { return refused.Load() > 8 || b.nodes[i].Err() != nil })
	b.disks[i].SetHook(nil)
	b.ok(b.nodes[i].Barrier(b.ctx))
	names, err := streamsIn(b.fs(i), b.dirs[i])
	b.ok(err)
	b.equal(names, []string{"trades"})
}
