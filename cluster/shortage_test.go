package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
)

// A follower cannot open its evidence while the leader signs. It waits, and neither raises an alarm nor replaces
// its files.
func TestFollowerWithoutDescriptors(t *testing.T) {
	longtest.Slow(t)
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
	longtest.Slow(t)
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
	b.await("the set grows", func() bool { return b.leader().Grow(b.ctx, "trades", 3, "") == nil })
	b.await("the follower has tried again", func() bool { return refused.Load() > 8 || b.nodes[i].Err() != nil })
	b.disks[i].SetHook(nil)
	b.ok(b.nodes[i].Barrier(b.ctx))
	names, err := streamsIn(b.fs(i), b.dirs[i])
	b.ok(err)
	b.equal(names, []string{"trades"})
}

// A follower runs out of descriptors at each file that it opens for a change of a stream, in turn. It waits, and
// then has the change.
func TestChangesWaitForDescriptors(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	changes := map[string]func(b *bench, name string) error{
		"capacity": func(b *bench, name string) error { return b.leader().Alter(b.ctx, name, 96, "") },
		"schema":   func(b *bench, name string) error { return b.leader().AlterSchema(b.ctx, name, addNote) },
		"removal":  func(b *bench, name string) error { return b.leader().Remove(b.ctx, name) },
	}
	for kind, change := range changes {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			b := newBenchOn(t, 3, []*sim.Disk{sim.New(), sim.New(), sim.New()})
			const opensMax = 60
			for allowed := int64(0); allowed < opensMax; allowed += longtest.Short[int64](4, 1) {
				if opens := changeStarved(b, 0b11<<allowed, change); opens <= allowed {
					return
				}
			}
			t.Fatalf("the change opens more than %d files", opensMax)
		})
	}
}

// A repeated removal finds the stream closed, and is refused descriptors again.
func TestInterruptedRemovalWaitsForDescriptors(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBenchOn(t, 3, []*sim.Disk{sim.New(), sim.New(), sim.New()})
	for _, refused := range []uint64{0b10101, 0b101001} {
		changeStarved(b, refused, func(b *bench, name string) error { return b.leader().Remove(b.ctx, name) })
	}
}

// changeStarved changes a new stream. A follower's nth open of its files fails if bit n of refused is set. It
// returns the number of those opens.
func changeStarved(b *bench, refused uint64, change func(b *bench, name string) error) int64 {
	name := fmt.Sprintf("starved%016x", refused)
	b.ok(b.leader().Create(b.ctx, name, smallOrders))
	_, _, err := b.leader().Append(b.ctx, name, make([]byte, 3*smallOrders.Schema.Width()))
	b.ok(err)
	i := slices.IndexFunc(b.nodes, func(n *Node) bool { return !n.Leader().Here })
	b.ok(b.nodes[i].Barrier(b.ctx))

	var opens atomic.Int64
	b.disks[i].SetHook(func(op sim.Op) error {
		if op.Kind != sim.OpOpen && op.Kind != sim.OpCreate || !strings.Contains(op.Path, name) {
			return nil
		}
		if n := opens.Add(1) - 1; refused>>n&1 == 0 {
			return nil
		}
		return &fs.PathError{Op: "open", Path: op.Path, Err: syscall.EMFILE}
	})
	defer b.disks[i].SetHook(nil)
	b.await("the change is made", func() bool { return change(b, name) == nil })
	b.ok(b.nodes[i].Barrier(b.ctx))
	b.ok(b.nodes[i].Err())
	_, err = b.fs(i).Stat(filepath.Join(b.dirs[i], name, metafile.Quarantine))
	b.is(err, fs.ErrNotExist)
	b.equal(settingsOn(b, i, name), settingsOn(b, slices.Index(b.nodes, b.leader()), name))
	return opens.Load()
}

// settingsOn returns the capacity and schema of a stream on a node's disk, or "" if it is not there.
func settingsOn(b *bench, node int, name string) string {
	b.ok(b.nodes[node].Barrier(b.ctx))
	b.disks[node].SetHook(nil)
	path := filepath.Join(b.dirs[node], name, metafile.StreamFile)
	content, err := streamdir.Read(b.fs(node), path, streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	b.ok(err)
	settings, err := metafile.DecodeStream(path, content)
	b.ok(err)
	return fmt.Sprint(settings.Capacity, settings.Versions().Newest().Schema)
}
