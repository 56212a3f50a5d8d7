package cluster

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// TestRetain: what a policy drops goes on all nodes, also on one that was away; a policy that
// nodes wouldn't agree about is refused.
func TestRetain(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 40)
	b.stop(2)
	l := b.leader()
	if err := l.Seal(b.ctx, "orders"); err != nil {
		t.Fatal(err)
	}
	keep := retention.Policy{KeepRecords: 200}
	dry, err := l.Retain(b.ctx, "orders", keep, true, "")
	if err != nil || len(dry) == 0 {
		t.Fatalf("%d segments, %v", len(dry), err)
	}
	dropped, err := l.Retain(b.ctx, "orders", keep, false, "")
	if err != nil || len(dropped) != len(dry) {
		t.Fatalf("%d segments, %v; want %d", len(dropped), err, len(dry))
	}
	first := dropped[len(dropped)-1].End
	next = b.fill("orders", next, &number, 5)
	b.start(2)
	for i, n := range b.nodes {
		if err := n.Barrier(b.ctx); err != nil {
			t.Fatal(err)
		}
		snap, err := n.Snapshot(b.ctx, "orders")
		if err != nil {
			t.Fatal(err)
		}
		if uint64(snap.First()) != first || int(snap.End()) != next {
			t.Errorf("node %d has [%d, %d), want [%d, %d)", i, snap.First(), snap.End(), first, next)
		}
		_ = snap.Close()
	}
	if err := b.leader().SetRetention(b.ctx, "orders", keep, ""); err != nil {
		t.Error(err)
	}
	byWriteAge := retention.Policy{MaxWriteAge: time.Hour}
	if err := b.leader().SetRetention(b.ctx, "orders", byWriteAge, ""); !errors.Is(err, stream.ErrOption) {
		t.Errorf("a policy by the time of writing: %v", err)
	}
}

// TestRetainTakenOver: a node that was away while a stream was dropped from, and then takes a checkpoint
// over, drops the same, though the stream lacks nothing.
func TestRetainTakenOver(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	number := map[string]*uint64{"orders": new(uint64), "fills": new(uint64)}
	for name := range number {
		if err := b.leader().Create(b.ctx, name, StreamOptions{Schema: orders, Capacity: 64}); err != nil {
			t.Fatal(err)
		}
	}
	b.check("orders", b.fill("orders", 0, number["orders"], 40))
	b.stop(2)
	dropped, err := b.leader().Retain(b.ctx, "orders", retention.Policy{KeepRecords: 200}, false, "")
	if err != nil || len(dropped) == 0 {
		t.Fatalf("%d segments, %v", len(dropped), err)
	}
	next := 0
	for gone := b.leader().Status().Last; b.leader().firstIndex() <= gone+1; {
		next = b.fill("fills", next, number["fills"], 10)
	}
	b.start(2)
	if err := b.nodes[2].Barrier(b.ctx); err != nil {
		t.Fatal(err)
	}
	snap, err := b.nodes[2].Snapshot(b.ctx, "orders")
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	if want := dropped[len(dropped)-1].End; uint64(snap.First()) != want {
		t.Errorf("the node has records from %d on, and the others from %d on", snap.First(), want)
	}
}

// TestRemove: a stream that is removed goes from all nodes, and another one may have its name.
func TestRemove(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	var files map[string][]byte
	for range 3 {
		if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
			t.Fatal(err)
		}
		if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders}); !errors.Is(err, stream.ErrExists) {
			t.Errorf("created twice: %v", err)
		}
		number := uint64(0)
		next := b.fill("orders", 0, &number, 10)
		b.check("orders", next)
		files = sealedFiles(t, filepath.Join(b.dirs[0], "orders"))
		if err := b.leader().Remove(b.ctx, "orders"); err != nil {
			t.Fatal(err)
		}
		if _, _, err := b.leader().Append(b.ctx, "orders", records(0, 1)); !errors.Is(err, stream.ErrNotFound) {
			t.Errorf("an append to a removed stream: %v", err)
		}
		b.stop(1)
		b.start(1)
	}
	if len(files) == 0 {
		t.Error("no files were compared")
	}
	for i, n := range b.nodes {
		if err := n.Barrier(b.ctx); err != nil {
			t.Fatal(err)
		}
		if name, err := streamsIn(b.fs(i), b.dirs[i]); len(name) > 0 || err != nil {
			t.Errorf("node %d still has %q, %v", i, name, err)
		}
	}
}
