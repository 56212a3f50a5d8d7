package cluster

import (
	"path/filepath"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func TestIDsAndLongNamesNeedLevel(t *testing.T) {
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
