package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// A signedBench is a cluster in which each node has its own key. Node 0 leads until the test changes that.
type signedBench struct {
	*bench
	keys   [][]evidence.Key // by node
	public evidence.PublicKeys
	anchor evidence.DirAnchor
	next   int // records in "orders"
}

func newSignedBench(t *testing.T, voters int, disks []*sim.Disk, set ...func(*Options)) *signedBench {
	b := &signedBench{anchor: evidence.DirAnchor(t.TempDir())}
	b.bench = newBenchWith(t, 0, disks, func(o *Options) {
		o.ElectionTimeout = 800 * time.Millisecond
		o.Evidence = evidence.Options{Anchors: []evidence.Anchor{b.anchor}, Interval: time.Hour, Principal: "node"}
		for _, f := range set {
			f(o)
		}
	})
	var ids []uint64
	for range voters {
		ids = append(ids, b.nodes[b.add(b.newKey())].ID())
	}
	if voters > 1 {
		b.await("all vote", func() bool { return b.leader().SetVoters(b.ctx, ids...) == nil })
	}
	return b
}

func (b *signedBench) newKey() evidence.Key {
	private, public, err := evidence.GenerateKey(fmt.Sprint("key", len(b.public)))
	b.ok(err)
	key, err := evidence.ParseKey([]byte(private))
	b.ok(err)
	b.public = append(b.public, public)
	return key
}

// add adds a node. All but the first are learners.
func (b *signedBench) add(keys ...evidence.Key) int {
	b.keys, b.o.Evidence.Keys = append(b.keys, keys), keys
	return b.learner()
}

func (b *signedBench) start(i int) {
	b.o.Evidence.Keys = b.keys[i]
	b.bench.start(i)
}

func (b *signedBench) restart(i int, keys ...evidence.Key) {
	b.stop(i)
	b.keys[i] = keys
	b.start(i)
}

func (b *signedBench) lead(i int) {
	b.t.Helper()
	b.await("the leadership moves", func() bool {
		l := b.leader()
		if l != b.nodes[i] {
			_ = l.Transfer(b.ctx, b.nodes[i].ID()) // it is repeated until it has worked
		}
		return l == b.nodes[i]
	})
}

// signedOrders creates "orders" with evidence and 200 records.
func (b *signedBench) signedOrders() {
	b.t.Helper()
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	b.write(100)
	b.ok(b.leader().EnableEvidence(b.ctx, "orders", evidence.Start{Principal: "alice"}))
	b.write(100)
}

func (b *signedBench) write(count int) {
	b.t.Helper()
	_, _, err := b.leader().Append(b.ctx, "orders", records(b.next, count))
	b.ok(err)
	b.next += count
}

func (b *signedBench) log(n *Node, name string) *evidence.Log {
	b.t.Helper()
	b.ok(n.Barrier(b.ctx))
	log, err := n.Evidence(b.ctx, name)
	b.ok(err)
	return log
}

func (b *signedBench) sign(name string) (c evidence.Checkpoint) {
	b.t.Helper()
	var err error
	b.await("a leader with a quorum responds", func() bool {
		c, err = b.log(b.leader(), name).Checkpoint(b.ctx)
		return !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrUnknown) && !errors.Is(err, ErrBusy)
	})
	b.ok(err)
	return c
}

func (b *signedBench) verify(log *evidence.Log, against ...evidence.Checkpoint) evidence.Report {
	b.t.Helper()
	r, err := log.Verify(b.ctx, evidence.VerifyOptions{Keys: b.public, Against: against})
	b.ok(err)
	return r
}

// verifyAll verifies a stream on every running node.
func (b *signedBench) verifyAll(name string, against ...evidence.Checkpoint) (r evidence.Report) {
	b.t.Helper()
	for _, n := range b.nodes {
		if n != nil {
			r = b.verify(b.log(n, name), against...)
		}
	}
	return r
}

// dirLog opens a directory as any program would.
func (b *signedBench) dirLog(dir string, o evidence.Options) *evidence.Log {
	b.t.Helper()
	r, err := stream.OpenReader(dir)
	b.ok(err)
	b.t.Cleanup(func() { b.ok(r.Close()) })
	log, err := evidence.Open(r, o)
	b.ok(err)
	return log
}

// audited returns the kinds of the audit log's entries that are among kinds, each with its principal.
func (b *signedBench) audited(name string, kinds ...evidence.EntryKind) (found []string) {
	b.t.Helper()
	entries, err := b.log(b.leader(), name).Entries(b.ctx, 0, 1000)
	b.ok(err)
	for _, e := range entries {
		if slices.Contains(kinds, e.Kind) {
			found = append(found, fmt.Sprint(e.Kind, ":", e.Principal))
		}
	}
	return found
}

func (b *signedBench) awaitKeys(want ...evidence.Key) {
	b.t.Helper()
	b.await("the audit log has the keys", func() bool {
		s, err := b.log(b.leader(), "orders").Status(b.ctx)
		b.ok(err)
		return len(s.Keys) == len(want) &&
			!slices.ContainsFunc(want, func(k evidence.Key) bool { return !slices.Contains(s.Keys, k.Public) })
	})
}

func (b *signedBench) evidenceFile(node int) string {
	return filepath.Join(evidencelog.Folder(partition.Path(b.dirs[node], "orders")), evidencelog.Name(1, 0))
}

func (b *signedBench) awaitSameFile(x, y int) {
	b.t.Helper()
	b.await("the evidence files are equal", func() bool {
		one, _ := os.ReadFile(b.evidenceFile(x)) // it may be missing still
		other, _ := os.ReadFile(b.evidenceFile(y))
		return len(one) > 0 && bytes.Equal(one, other)
	})
}
