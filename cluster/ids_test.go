package cluster

import (
	"bytes"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func TestIDsAndLongNamesNeedLevel(t *testing.T) {
	t.Parallel()
	older := func(o *Options) { o.level = state.LevelEvidence }
	b := newBenchWith(t, 1, nil, older)
	n := b.leader()
	b.ok(n.Create(b.ctx, "orders", smallOrders))
	e, l, err := n.lookup(b.ctx, "orders")
	b.ok(err)
	for _, fields := range []string{"n:u32 id:char8", "n:u32 thirteen_long:u32"} {
		s := schematest.Parse(fields)
		add := schema.Change{Add: []schema.NewField{{Field: s.MemberOf(1).Field}}}
		b.is(n.Create(b.ctx, "s", StreamOptions{Schema: s}), ErrLevel)
		b.is(n.CreatePartitions(b.ctx, "s", StreamOptions{Schema: s}, 2, "n"), ErrLevel)
		b.is(n.AlterSchema(b.ctx, "orders", add), ErrLevel)

		// The state machine refuses them too, as a node of an older release does.
		d := state.Definition{Name: "s", ID: randomID(), Schema: s, Capacity: 8, Layout: "columns"}
		b.is(e.simpleJSON(b.ctx, "s", command.Command{Kind: command.Create}, d), ErrLevel)
		b.is(e.simpleJSON(b.ctx, "s", command.Command{Kind: command.CreateSet},
			state.NewSet{Definition: d, Partitions: 2, Key: "n"}), ErrLevel)
		b.is(e.simpleJSON(b.ctx, "orders", command.Command{Kind: command.AlterSchema, Stream: l.number},
			state.NewSchema{Change: add}), ErrLevel)

		root := t.TempDir()
		adopted, err := stream.Create(filepath.Join(root, "s"), stream.Options{Schema: s, Capacity: 8})
		b.ok(err)
		b.ok(adopted.Close())
		_, err = Create(root, Options{Listen: "127.0.0.1:0", level: state.LevelEvidence})
		b.is(err, state.ErrLevel)
	}
}

// A node is away while a stream gains IDs, and a new one joins later. They and a restored backup have every record.
func TestIDsReachEveryNode(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b, rng, wide := newBench(t, 3), rand.New(rand.NewPCG(49, 0)), schematest.Widest()
	first := schematest.Parse("account:u16")
	change := schema.Change{Rename: []schema.Rename{{From: "account", To: schematest.LongName}}}
	for _, m := range wide.Members()[1:] {
		change.Add = append(change.Add, schema.NewField{Field: m.Field})
	}
	b.ok(b.leader().Create(b.ctx, "orders", StreamOptions{Schema: first, Capacity: 64, Layout: segment.Packed}))
	b.seal("orders")
	b.stop(2)
	gone := b.leader().Status().Last
	b.alterSchema("orders", change)
	var want []byte
	for number := uint64(1); number < 8 || b.leader().firstIndex() <= gone+1; number++ {
		rows := schematest.IDRows(wide, rng, len(want)/wide.Width(), 1+rng.IntN(100))
		want = append(want, rows...)
		b.ok(b.atLeader(func(n *Node) error {
			o := AppendOptions{Producer: stream.ProducerID{1}, Number: number, Schema: wide}
			_, _, err := n.AppendWith(b.ctx, "orders", rows, o)
			return err
		}))
	}
	b.start(2)
	b.join()
	expect := func(n *Node) {
		b.ok(n.Barrier(b.ctx))
		snap, err := n.Snapshot(b.ctx, "orders")
		b.ok(err)
		var got []byte
		for batch, err := range snap.Range(0, snap.End()) {
			b.ok(err)
			got, err = batch.Rows(got)
			b.ok(err)
		}
		if !snap.Schema().Equal(wide) || !bytes.Equal(got, want) {
			t.Errorf("node %d has other records, of %v", n.Status().Node, snap.Schema())
		}
		b.ok(snap.Close())
	}
	for _, n := range b.nodes {
		expect(n)
	}
	dest := filepath.Join(t.TempDir(), "copy")
	_, err := backUp(b.ctx, b.dirs[2], dest)
	b.ok(err)
	b.ok(restoring.InPlace(b.ctx, dest))
	restored, err := Create(dest, Options{Listen: "127.0.0.1:0", logBytes: 1 << 20})
	b.ok(err)
	expect(restored)
	b.ok(restored.Close())
}
