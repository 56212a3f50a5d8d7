package cluster

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/replica"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/stream"
)

// TestFull: the node that leads runs full, and another one leads; all do, and appends are refused, but
// not what makes room; then they go on. A disk without any room is no node's end either.
func TestFull(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const reserve, size = 64 << 20, 1 << 30
	disks := []*sim.Disk{sim.New(), sim.New(), sim.New()}
	// An unplanned election could make the follower whose disk is filled the leader.
	b := newBenchWith(t, 3, disks, func(o *Options) { o.ElectionTimeout = steadyTimeout })
	b.o.ReserveBytes = reserve
	for i := range b.nodes {
		disks[i].SetCapacity(size)
		b.stop(i)
		b.start(i)
	}
	for _, name := range []string{"orders", "old"} {
		if err := b.leader().Create(b.ctx, name, StreamOptions{Schema: orders, Capacity: 64}); err != nil {
			t.Fatal(err)
		}
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 5)
	fill := func(i int, left int64) {
		disks[i].SetCapacity(size)
		free, err := disks[i].FS().Free("/")
		if err != nil {
			t.Fatal(err)
		}
		disks[i].SetCapacity(size - free + left)
	}
	first := slices.Index(b.nodes, b.leader())
	b.outOfSpace((first+1)%3, fill, func() { disks[(first+1)%3].SetCapacity(size) })
	b.await("the leader knows the others' room", func() bool {
		return !slices.ContainsFunc(b.leader().Status().Members, func(m MemberStatus) bool { return m.Free < 0 })
	})
	fill(first, reserve/2)
	b.await("another node leads", func() bool { return b.leader() != b.nodes[first] })
	b.await("the node says that it is full", func() bool { return b.nodes[first].Status().Full })
	next = b.fill("orders", next, &number, 5)
	for i := range b.nodes {
		fill(i, reserve/2)
	}
	b.await("every node has seen that its disk is full", func() bool {
		return !slices.ContainsFunc(b.nodes, func(n *Node) bool { return !n.low(n.id.Node) })
	})
	b.await("appends are refused", func() bool {
		_, _, err := b.leader().Append(b.ctx, "old", records(0, 1))
		return errors.Is(err, stream.ErrNoSpace)
	})
	if err := b.leader().Remove(b.ctx, "old"); err != nil {
		t.Errorf("a stream can't be removed from full disks: %v", err)
	}
	for i := range b.nodes {
		fill(i, 0)
	}
	ctx, cancel := context.WithTimeout(b.ctx, time.Second) // with no room at all the nodes wait, too
	_ = b.leader().Seal(ctx, "orders")
	cancel()
	for i := range b.nodes {
		disks[i].SetCapacity(size)
	}
	// A new leader has room until it acts on its last look at the disk, so all nodes must have looked again.
	b.await("there is room again", func() bool {
		return !slices.ContainsFunc(b.nodes, func(n *Node) bool { return n.low(n.id.Node) || n.room() != nil })
	})
	next = b.fill("orders", next, &number, 5)
	for _, n := range b.nodes {
		if err := n.Barrier(b.ctx); err != nil {
			t.Fatal(err)
		}
		if got := b.values(n, "orders"); len(got) != next {
			t.Errorf("node %d has %d records, want %d", n.id.Node, len(got), next)
		}
	}
}

// outOfSpace appends more than a file of the log has while a follower's disk has no room at all. It
// goes on when there is some.
func (b *bench) outOfSpace(i int, fill func(i int, left int64), room func()) {
	b.t.Helper()
	if err := b.leader().Create(b.ctx, "wide", StreamOptions{Schema: orders, Capacity: 1 << 14}); err != nil {
		b.t.Fatal(err)
	}
	if err := b.nodes[i].Barrier(b.ctx); err != nil {
		b.t.Fatal(err)
	}
	fill(i, 0)
	const batches, size = 8, 10_000
	for n := range uint64(batches) {
		b.append("wide", n+1, records(int(n)*size, size))
	}
	room()
	if err := errors.Join(b.nodes[i].Barrier(b.ctx), b.nodes[i].Err()); err != nil {
		b.t.Fatal(err)
	}
	if got := len(b.values(b.nodes[i], "wide")); got != batches*size {
		b.t.Errorf("the node that was full has %d records", got)
	}
}

// TestFullWhileTakingOver: an engine that ends while its checkpoint waits for room isn't the node's end.
func TestFullWhileTakingOver(t *testing.T) {
	t.Parallel()
	const size = 1 << 30
	d := sim.New()
	d.SetCapacity(size)
	b := newBenchOn(t, 1, []*sim.Disk{d})
	n := b.leader()
	e, err := n.current(b.ctx)
	if err != nil {
		t.Fatal(err)
	}
	free, err := d.FS().Free("/")
	if err != nil {
		t.Fatal(err)
	}
	d.SetCapacity(size - free)
	err = n.look(b.ctx, func(*state.State) error { e.applier.checkpoint(true); return nil })
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() { defer close(done); n.takeOver(e, core.Offer{From: 9}) }()
	<-e.ctx.Done()
	e.applier.saving.Wait()
	d.SetCapacity(size)
	<-done
	if err := n.Err(); err != nil {
		t.Errorf("the node has ended: %v", err)
	}
}

// TestPersistAlone: RecoverAlone, which has no running node, waits for room, too.
func TestPersistAlone(t *testing.T) {
	t.Parallel()
	d := sim.New()
	d.SetCapacity(0)
	e := &engine{n: &Node{fsys: d.FS(), root: "/"}, store: replica.New(d.FS(), "/", stream.OpenOptions{})}
	e.ctx, e.stop = context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer e.stop()
	if err := d.FS().Mkdir("/" + nodeDir); err != nil {
		t.Fatal(err)
	}
	if err := e.persist([]byte("{}")); !errors.Is(err, stream.ErrNoSpace) {
		t.Errorf("a checkpoint on a full disk: %v", err)
	}
}
