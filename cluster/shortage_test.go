package cluster

import (
	"io/fs"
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
