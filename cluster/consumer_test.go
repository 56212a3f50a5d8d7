package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// TestConsumer: a consumer goes on where it committed, whichever node leads; what it holds isn't
// dropped; and each node's directory lists it.
func TestConsumer(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 20)
	c := b.leader().Consumer("orders", "desk")
	if err := errors.Join(c.Commit(b.ctx, 100), c.Hold(b.ctx, 1e6), b.leader().Consumer("orders", "gone").Commit(b.ctx, 1)); err != nil {
		t.Fatal(err)
	}
	if err := c.Commit(b.ctx, 99); !errors.Is(err, stream.ErrRange) {
		t.Errorf("a commit backwards: %v", err)
	}
	if err := b.leader().Consumer("orders", "../x").Commit(b.ctx, 1); !errors.Is(err, stream.ErrConsumerName) {
		t.Errorf("a bad name: %v", err)
	}
	for i, n := range b.nodes {
		if n.Leader().Here {
			b.stop(i)
			b.leader()
			b.start(i)
			break
		}
	}
	for i, n := range b.nodes {
		if p, err := n.Consumer("orders", "desk").Position(b.ctx); err != nil || p.Seq != 100 {
			t.Errorf("node %d has the consumer at %d, %v", i, p.Seq, err)
		}
	}
	if err := b.leader().Seal(b.ctx, "orders"); err != nil {
		t.Fatal(err)
	}
	dropped, err := b.leader().Retain(b.ctx, "orders", retention.Policy{KeepRecords: 1}, false, "")
	if err != nil || len(dropped) != 1 || dropped[0].End > 100 {
		t.Errorf("dropped %v of [0, %d), %v", dropped, next, err)
	}
	if err := b.leader().Consumer("orders", "gone").Remove(b.ctx); err != nil {
		t.Error(err)
	}
	for _, dir := range b.dirs {
		b.await("the directory has the consumer", func() bool {
			r, err := stream.OpenReader(dir + "/orders")
			if err != nil {
				return false
			}
			defer r.Close()
			list, err := r.Consumers()
			return err == nil && len(list) == 1 && list[0].Position.Seq == 100 && list[0].Hold == 1e6
		})
	}
}

// TestConsumerRemoved: a program that has a consumer learns that somebody removed it or set its
// position, through whichever node it asks; one that hasn't heard of it begins it.
func TestConsumerRemoved(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	mine, other := n.Consumer("orders", "desk"), n.Consumer("orders", "desk")
	if err := errors.Join(mine.Commit(b.ctx, 3), other.Remove(b.ctx)); err != nil {
		t.Fatal(err)
	}
	if err := mine.Hold(b.ctx, 4); !errors.Is(err, stream.ErrConsumerRemoved) {
		t.Errorf("a hold after its removal: %v, want ErrConsumerRemoved", err)
	}
	elsewhere := n.Pin("orders", [16]byte{}).Consumer("desk", mine.Moves(), 0)
	if err := elsewhere.Commit(b.ctx, 4); !errors.Is(err, stream.ErrConsumerRemoved) {
		t.Errorf("a commit after its removal: %v, want ErrConsumerRemoved", err)
	}
	if err := errors.Join(other.Commit(b.ctx, 5), other.Reset(b.ctx, 2)); err != nil {
		t.Fatal(err)
	}
	if err := mine.Commit(b.ctx, 6); !errors.Is(err, stream.ErrConsumerMoved) {
		t.Errorf("a commit after it was set: %v, want ErrConsumerMoved", err)
	}
	if p, err := mine.Position(b.ctx); err != nil || p.Seq != 2 {
		t.Errorf("it is at %d, %v; want 2", p.Seq, err)
	}
	if err := mine.Commit(b.ctx, 6); err != nil {
		t.Error(err)
	}
}

// TestHeldWithoutFile: what a consumer holds isn't dropped where its file can't be written, as on a full
// disk, nor where the leader chose it before it was held.
func TestHeldWithoutFile(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	b.fill("orders", 0, &number, 20)
	b.seal("orders")
	inTheWay := filepath.Join(b.dirs[0], "orders", "consumers", "desk.json.tmp", "x")
	if err := os.MkdirAll(inTheWay, 0o750); err != nil {
		t.Fatal(err)
	}
	keep := retention.Policy{KeepRecords: 1}
	chosen, err := n.Retain(b.ctx, "orders", keep, true, "")
	if err != nil || len(chosen) == 0 {
		t.Fatalf("nothing would be dropped: %v", err)
	}
	if err := n.Consumer("orders", "desk").Hold(b.ctx, 1e6); err != nil {
		t.Fatal(err)
	}
	if dropped, err := n.Retain(b.ctx, "orders", keep, false, ""); err != nil || len(dropped) > 0 {
		t.Errorf("%d segments are dropped that a consumer holds, %v", len(dropped), err)
	}
	e, l, err := n.find(b.ctx, "orders")
	if err != nil {
		t.Fatal(err)
	}
	err = e.simpleJSON(b.ctx, "orders", command.Command{Kind: command.Drop, Stream: l.number},
		state.Dropped{From: chosen[0].First, To: chosen[0].End})
	if !errors.Is(err, state.ErrHeld) {
		t.Errorf("a segment that was chosen before it was held is dropped: %v", err)
	}
	if err := os.RemoveAll(filepath.Dir(inTheWay)); err != nil {
		t.Fatal(err)
	}
	b.await("the file is written later", func() bool {
		_, err := os.Stat(filepath.Join(b.dirs[0], "orders", "consumers", "desk.json"))
		return err == nil
	})
}
