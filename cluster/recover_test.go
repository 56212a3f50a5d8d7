package cluster

import (
	"errors"
	"testing"

	"example.com/ledger/stream"
)

// TestRecoverAlone: two of three nodes are gone for good. The third one goes on with all that it
// had, as another cluster: a node of the old one is refused, and readers hear that numbers may be
// given again.
func TestRecoverAlone(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 25)
	b.check("orders", next)
	snap, err := b.nodes[0].Snapshot(b.ctx, "orders")
	if err != nil {
		t.Fatal(err)
	}
	ahead := snap.Position(snap.End() + 5) // of a reader that saw more at another node
	_ = snap.Close()
	old := b.nodes[0].Status().Cluster
	for i := range b.nodes {
		b.stop(i)
	}
	for range 2 { // it may have to be called again
		if err := RecoverAlone(b.dirs[0]); err != nil {
			t.Fatal(err)
		}
	}
	b.start(0)
	b.start(1)
	next = b.fill("orders", next, &number, 5)
	if s := b.leader().Status(); s.Cluster == old || len(s.Members) != 1 || s.Node != 1 {
		t.Errorf("%+v", s)
	}
	if got := b.values(b.nodes[0], "orders"); len(got) != next {
		t.Errorf("%d records, want %d", len(got), next)
	}
	if snap, err = b.nodes[0].Snapshot(b.ctx, "orders"); err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	if err := snap.Check(ahead); !errors.Is(err, stream.ErrRewound) {
		t.Errorf("a reader that was further: %v", err)
	}
	if l := b.nodes[1].Leader(); l.Node != 0 {
		t.Errorf("a node of the old cluster follows %+v", l)
	}
	b.stop(1)
	b.join()
	b.await("a new node votes", func() bool { return len(b.leader().members().Conf.Voters) == 2 })
	b.check("orders", next)
}
