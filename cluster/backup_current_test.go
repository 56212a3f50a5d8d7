package cluster

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/stream"
)

func TestBackupHasEverythingAcknowledged(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newOrdersBench(t, 3, func(o *Options) { o.CheckpointBytes = 1 << 30 })
	i := b.aFollower()
	b.stop(i)
	b.append("orders", 2, records(70, 5))
	r, err := backUp(b.ctx, b.dirs[i], t.TempDir())
	b.ok(err)
	b.equal(r.Complete, false)
	b.start(i) // it lags
	for _, dir := range []string{b.dirs[i], b.dirs[(i+1)%3], b.dirs[(i+2)%3]} {
		r, err := backUp(b.ctx, dir, t.TempDir())
		b.ok(err)
		b.equal(r.Streams["orders"].EndSeq, stream.Seq(75))
		b.equal(r.Complete, true)
	}

	b.stop(1)
	b.stop(2)
	dest := filepath.Join(t.TempDir(), "copy")
	_, err = BackupWith(b.ctx, b.dirs[0], dest, BackupOptions{Wait: 2 * requestsEvery})
	b.is(err, ErrStale)
	_, err = os.Stat(dest)
	b.is(err, os.ErrNotExist)
	r, err = BackupWith(b.ctx, b.dirs[0], dest, BackupOptions{Stale: true})
	b.ok(err)
	b.equal(r.Complete, false)
}

func TestBackupOfCrashedNode(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, nodes := range []int{1, 2} {
		b := newOrdersBench(t, nodes, func(o *Options) { o.CheckpointBytes = 1 << 30 })
		_, err := backUp(b.ctx, b.dirs[0], t.TempDir()) // makes a checkpoint that has the stream
		b.ok(err)
		b.onLeader(func(n *Node) error { return n.CreatePartitions(b.ctx, "fills", smallOrders, 2, "n") })
		b.append("orders", 2, records(70, 5))
		b.nodes[0].fail(os.ErrClosed) // Close writes no checkpoint now
		b.stop(0)
		checkpoint := filepath.Join(b.dirs[0], nodeDir, checkpointFile)
		before, err := os.ReadFile(checkpoint)
		b.ok(err)

		restored := newBench(t, 0)
		dest := filepath.Join(restored.root, "node0")
		r, err := backUp(b.ctx, b.dirs[0], dest)
		b.ok(err)
		b.equal(len(r.Streams), 3)
		b.equal(r.Complete, nodes == 1)
		after, err := os.ReadFile(checkpoint)
		b.ok(err)
		b.equal(after, before)
		_, err = os.Stat(filepath.Join(dest, replayDir))
		b.is(err, os.ErrNotExist)
		b.ok(restoring.InPlace(b.ctx, dest))
		restored.join()
		restored.check("orders", 75)
	}
}
