package cluster

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

func TestStoppedNodeRefusesLocalChanges(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	b.ok(b.leader().CreatePartitions(b.ctx, "set", smallOrders, 2, "n"))
	b.ok(b.leader().Create(b.ctx, "plain", smallOrders))
	recs, values := routed(1, 2)
	b.append("set@1", 1, recs)
	b.append("plain", 1, recs)
	b.stop(0)
	set, plain := filepath.Join(b.dirs[0], "set"), filepath.Join(b.dirs[0], "plain")
	link := filepath.Join(t.TempDir(), "link")
	b.ok(os.Symlink(set, link))
	b.is(stream.Remove(plain), stream.ErrReplicated)
	for _, dir := range []string{set, link} {
		b.is(partition.Remove(dir), stream.ErrReplicated)
		b.is(stream.Remove(partition.Dir(dir, 1)), stream.ErrReplicated)
		b.is(partition.GrowWith(dir, 3, partition.GrowOptions{}), stream.ErrReplicated)
	}

	// Copies elsewhere, and unreplicated data in the node's directory, are not the cluster's.
	copied, local := filepath.Join(t.TempDir(), "copy"), filepath.Join(b.dirs[0], "local")
	b.ok(os.CopyFS(copied, os.DirFS(set)))
	b.localSet(local, stream.Options{})
	b.ok(partition.Remove(copied))
	b.ok(partition.Remove(local))
	for _, dir := range []string{copied, local, partition.Dir(set, 2)} {
		_, err := os.Stat(dir)
		b.is(err, os.ErrNotExist)
	}

	b.start(0)
	b.equal(b.values(b.leader(), "set@1"), values)
	b.equal(b.values(b.leader(), "plain"), values)
}
