package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	verification "example.com/ledger/verify" // the package has a function verify
)

// expectSound fails if verify finds a problem in a running node's copy of a stream on a simulated disk.
func (b *bench) expectSound(node int, name string) {
	b.t.Helper()
	image := b.disks[node].Kill() // the node continues to write on its own disk
	r, err := verification.StreamOn(b.ctx, image.FS(), filepath.Join(b.dirs[node], name), nil)
	b.ok(err)
	if !r.OK {
		b.t.Errorf("verify finds on node %d: %+v", node, r.Problems)
	}
}

func TestVerifyMissesTheStateOfANode(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	b.createFills()
	b.dropFillsBelow(lotsPerSegment)
	b.stop(0)
	dir := filepath.Join(b.dirs[0], "fills")
	isLost := func() bool {
		r, err := verification.StreamOn(b.ctx, disk.OS(), dir, nil)
		b.ok(err)
		return slices.ContainsFunc(r.Problems,
			func(p verification.Problem) bool { return p.File == metafile.StateFile })
	}
	b.equal(isLost(), false)
	b.ok(os.Remove(filepath.Join(dir, metafile.StateFile)))
	b.equal(isLost(), true)
	b.start(0)
	b.await("the node has written the file again", func() bool { return !isLost() })
}

func TestChangesOfTheStateAreAudited(t *testing.T) {
	t.Parallel()
	b := newSignedBench(t, 1, nil)
	b.createFills()
	n := b.leader()
	b.ok(n.EnableEvidence(b.ctx, "fills", evidence.Start{Principal: "alice"}))
	b.dropFillsBelow(lotsPerSegment) // carrying the state forward is no user's change
	b.ok(n.Barrier(b.ctx))
	path := filepath.Join(b.dirs[0], "fills", metafile.StateFile)
	kept, err := os.ReadFile(path)
	b.ok(err)

	b.ok(n.EraseState(b.ctx, "fills", "bob"))
	b.ok(n.EraseState(b.ctx, "fills", "bob")) // changes nothing
	b.ok(n.Keep(b.ctx, "fills", kept, "carol"))
	b.equal(b.audited("fills", evidence.KindState, evidence.KindCancelled), []string{"state:bob", "state:carol"})
	b.equal(len(b.audited("fills", evidence.KindCompleted)), 3)

	b.restart(0)
	before, err := os.ReadFile(path)
	b.ok(err)
	if err := b.leader().EraseState(b.ctx, "fills", "mallory"); err == nil {
		t.Error("a node without a key has erased the state")
	}
	after, err := os.ReadFile(path)
	b.ok(err)
	b.equal(after, before)
}
