package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func requireOK(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// onLeader retries f while leadership changes.
func (b *bench) onLeader(f func(*Node) error) {
	b.t.Helper()
	b.await("the leader executes a request", func() bool {
		err := f(b.leader())
		if !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrUnknown) {
			requireOK(b.t, err)
		}
		return err == nil
	})
}

// gapBench has a stream whose second and last segments were dropped while node 2 was stopped.
func gapBench(t *testing.T) *bench {
	b := newBenchWith(t, 3, nil, func(o *Options) { o.scrubRest = 20 * time.Millisecond })
	for _, name := range []string{"orders", "filler"} {
		requireOK(t, b.leader().Create(b.ctx, name, StreamOptions{Schema: orders, Capacity: 64}))
	}
	b.append("orders", 1, records(5000, 64))
	b.append("orders", 2, records(0, 32))
	requireOK(t, b.nodes[2].Barrier(b.ctx))
	b.stop(2) // inside the segment that will be dropped
	for i, batch := range [][]byte{records(32, 32), records(6000, 128), records(64, 64)} {
		b.append("orders", uint64(3+i), batch)
	}
	b.seal("orders")
	b.onLeader(func(n *Node) error {
		_, err := n.Retain(b.ctx, "orders", retention.Policy{BeforeTime: new(int64(1000_000))}, false, "")
		return err
	})
	next, number, last := 0, uint64(0), b.leader().Status().Last
	b.await("the logs are truncated", func() bool {
		next = b.fill("filler", next, &number, 10)
		return min(b.nodes[0].firstIndex(), b.nodes[1].firstIndex()) > last+1
	})
	return b
}

func TestInteriorGap(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := gapBench(t)
	segments := func(root string) (files [][]byte) {
		for _, first := range []uint64{0, 128, 192} {
			content, err := os.ReadFile(filepath.Join(root, "orders", segment.Name(first)))
			requireOK(t, err)
			files = append(files, content)
		}
		return files
	}
	want := segments(b.dirs[0])
	complete := func(b *bench, node int) {
		t.Helper()
		requireOK(t, b.nodes[node].Barrier(b.ctx))
		snap, err := b.nodes[node].Snapshot(b.ctx, "orders")
		requireOK(t, err)
		if _, err := snap.Get(nil, 70); !errors.Is(err, stream.ErrDropped) || snap.End() != 320 {
			t.Errorf("node %d ends at %d; a record in the gap: %v", node, snap.End(), err)
		}
		requireOK(t, snap.Close())
		if !reflect.DeepEqual(segments(b.dirs[node]), want) {
			t.Errorf("node %d has other segments", node)
		}
	}
	b.start(2)
	complete(b, 2)
	complete(b, b.join())

	afterGap := filepath.Join(b.dirs[2], "orders", segment.Name(128))
	rot(t, afterGap)
	b.await("the segment is replaced", func() bool { return b.nodes[2].Status().Replaced > 0 })
	complete(b, 2)
	b.stop(2)
	requireOK(t, os.Remove(afterGap))
	b.start(2)
	complete(b, 2)

	restored := newBench(t, 0)
	_, err := backUp(b.ctx, b.dirs[2], filepath.Join(restored.root, "node0"))
	requireOK(t, err)
	requireOK(t, restoring.InPlace(b.ctx, filepath.Join(restored.root, "node0")))
	complete(restored, restored.join())
	complete(restored, restored.join())
}
