package cluster

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

var (
	addFee = schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.U32}, Default: 7}}}
	nToID  = schema.Change{Rename: []schema.Rename{{From: "n", To: "id"}}}
)

func (b *bench) alterSchema(name string, c schema.Change) *schema.History {
	b.t.Helper()
	b.ok(b.atLeader(func(n *Node) error { return n.AlterSchema(b.ctx, name, c) }))
	h, err := b.leader().Versions(b.ctx, name)
	b.ok(err)
	return h
}

// An evolving is the stream "orders" with its model.
type evolving struct {
	*bench
	rng    *rand.Rand
	model  *schematest.Model
	number uint64
}

func (b *bench) evolving(layout segment.Layout) *evolving {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "a", Kind: schema.U8},
		schema.Field{Name: "b", Kind: schema.I16})
	b.ok(err)
	b.ok(b.leader().Create(b.ctx, "orders", StreamOptions{Schema: s, Capacity: 64, Layout: layout}))
	return &evolving{bench: b, rng: rand.New(rand.NewPCG(1, uint64(layout))), model: schematest.New(s)}
}

// write appends batches in random versions. Many are large enough to be packed.
func (e *evolving) write(batches int) {
	for range batches {
		v := e.model.Views[e.rng.IntN(len(e.model.Views))]
		rows := e.model.RandomRows(e.rng, v, 1+e.rng.IntN(100), e.rng.IntN(2) == 0)
		e.number++
		o := AppendOptions{Producer: stream.ProducerID{1}, Number: e.number, Schema: v.Schema}
		e.ok(e.atLeader(func(n *Node) error { return n.AppendAll(e.ctx, "orders", []Batch{{rows, 0, o}}, 0)[0].Err }))
	}
}

func (e *evolving) change() { e.alterSchema("orders", e.model.RandomChange(e.rng)) }

// wantRecords compares a snapshot in the newest version with the model, and closes it.
func (e *evolving) wantRecords(snap *stream.Snapshot, err error) {
	e.t.Helper()
	e.ok(err)
	var got []byte
	for b, err := range snap.Range(0, snap.End()) {
		e.ok(err)
		got, err = b.Rows(got)
		e.ok(err)
	}
	if want, _ := e.model.Rows(e.model.Newest(), 0, e.model.Len()); !bytes.Equal(got, want) {
		e.t.Fatalf("%d records differ from the model's %d", snap.End(), e.model.Len())
	}
	e.ok(snap.Close())
}

func (e *evolving) wantRecordsIn(dir string) {
	e.t.Helper()
	r, err := stream.OpenReader(dir)
	e.ok(err)
	e.wantRecords(r.Snapshot())
	e.ok(r.Close())
}

func (e *evolving) wantIdentical() {
	e.t.Helper()
	e.seal("orders")
	for i, n := range e.nodes {
		e.ok(n.Barrier(e.ctx))
		e.wantRecords(n.Snapshot(e.ctx, "orders"))
		e.equal(sealedFiles(e.t, filepath.Join(e.dirs[i], "orders")), sealedFiles(e.t, filepath.Join(e.dirs[0], "orders")))
	}
}

func TestSchemaChangesWhileNodesAreDownOrJoin(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	e := newSteadyBench(t).evolving(segment.Packed)
	for i := range 3 {
		e.write(3)
		e.stop(i)
		e.change()
		e.write(1 + 20*(i%2)) // it catches up from the log, or from a checkpoint
		e.change()
		e.start(i)
	}
	e.addNode(JoinOptions{Learner: true})
	e.change()
	e.write(3)
	e.wantIdentical()
}

func TestHealFileOfEarlierVersion(t *testing.T) {
	t.Parallel()
	b, files := healBench(t, time.Millisecond, segment.Columns)
	b.alterSchema("orders", addFee)
	b.ok(b.nodes[1].Barrier(b.ctx))
	path := filepath.Join(b.dirs[1], "orders", filepath.Base(files[0]))
	want, err := os.ReadFile(path)
	b.ok(err)
	rot(t, path)
	b.await("the file is healed", func() bool {
		got, _ := os.ReadFile(path)
		return bytes.Equal(got, want)
	})
}

func TestRetryAcrossSchemaChangeAndFailover(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newSteadyBench(t)
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	b.append("orders", 1, records(0, 10))
	b.alterSchema("orders", addFee)
	b.stop(slices.Index(b.nodes, b.leader()))
	h := b.alterSchema("orders", addFee)
	b.equal(h.Len(), 2)
	b.append("orders", 1, records(0, 10))
	b.append("orders", 2, records(10, 10))
	n := b.leader()
	b.ok(n.Barrier(b.ctx))
	old, err := valuesOf(func() (*stream.Snapshot, error) {
		return n.Pin("orders", [16]byte{}).WithSchema(orders).Snapshot(b.ctx)
	})
	b.ok(err)
	b.equal(old, upTo(20))
	for batch, err := range n.Tail(b.ctx, "orders", 19) {
		b.ok(err)
		row, err := batch.Rows(nil)
		b.ok(err)
		b.equal(h.Newest().Schema.Int(row, 1), int64(7))
		break
	}
}

func TestSchemaChangeRefusals(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	b.ok(errors.Join(n.Create(b.ctx, "orders", smallOrders), n.CreatePartitions(b.ctx, "set", smallOrders, 2, "n")))
	narrow := schema.Change{Widen: []schema.Field{{Name: "n", Kind: schema.I8}}}
	b.is(n.AlterSchema(b.ctx, "orders", narrow), schema.ErrNeedsMigration)
	b.is(n.AlterSchema(b.ctx, "absent", addFee), stream.ErrNotFound)
	b.is(n.AlterSchema(b.ctx, "set@1", addFee), stream.ErrOption)
	b.is(n.AlterSchema(b.ctx, "set", schema.Change{Add: addFee.Add, Retire: []string{"n"}}), partition.ErrKey)
	b.is(n.Pin("orders", [16]byte{1}).AlterSchema(b.ctx, addFee), stream.ErrStreamChanged)
	other, err := orders.WithUnit(schema.Millisecond)
	b.ok(err)
	_, _, err = n.AppendWith(b.ctx, "orders", records(0, 1), AppendOptions{Schema: other})
	b.is(err, stream.ErrSchemaMismatch)
	for _, name := range []string{"orders", "set@0", "set@1"} {
		b.equal(b.info(partition.Path(b.dirs[0], name)).Versions().Len(), 1)
	}
}

func TestSchemaChangeNeedsLevel(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(o *Options) { o.level = state.LevelTiers })
	b.ok(b.leader().Create(b.ctx, "orders", smallOrders))
	b.is(b.leader().AlterSchema(b.ctx, "orders", addFee), ErrLevel)

	root := t.TempDir()
	s, err := stream.Create(filepath.Join(root, "orders"), stream.Options{Schema: orders})
	b.ok(err)
	_, err = s.Alter(stream.Change{Schema: &addFee})
	b.ok(errors.Join(err, s.Close()))
	_, err = Create(root, Options{Listen: "127.0.0.1:0", level: state.LevelTiers})
	b.is(err, state.ErrLevel)
}

func TestSchemaChangeOfSet(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	b.ok(n.CreatePartitions(b.ctx, "set", smallOrders, 2, "n"))
	codes, err := n.learn(b.ctx, "set", "n", "one")
	b.ok(err)
	b.alterSchema("set", addFee)
	h := b.alterSchema("set", nToID)
	b.ok(n.Grow(b.ctx, "set", 3, ""))
	m, err := h.Mapping(orders, h.Newest().Schema)
	b.ok(err)
	for p := range 3 {
		old, _ := routed(p, 3)
		newest, err := m.Append(nil, old)
		b.ok(err)
		_, _, err = n.Append(b.ctx, partition.Name("set", p), old)
		b.ok(err)
		_, _, err = n.AppendWith(b.ctx, partition.Name("set", p), newest, AppendOptions{Schema: m.To()})
		b.ok(err)
		_, _, err = n.AppendWith(b.ctx, partition.Name("set", (p+1)%3), newest, AppendOptions{Schema: m.To()})
		b.is(err, partition.ErrKey)
	}
	more, err := n.learn(b.ctx, "set", "id", "one", "two")
	b.ok(err)
	b.equal(more, []uint64{codes[0], 200}) // records hold the codes between
	d, err := n.Dictionary(b.ctx, "set")
	b.ok(err)
	b.equal(d.Lens(), map[string]int{"n": 200})
	b.equal(d.Len("id"), 200)

	late := b.learner()
	b.stop(late)
	b.start(late)
	b.ok(b.nodes[late].Barrier(b.ctx))
	r, err := partition.OpenReader(filepath.Join(b.dirs[late], "set"))
	b.ok(err)
	b.equal(r.Schema().Equal(m.To()), true)
	b.ok(r.Close())
}

// A backup of a running node and one of a stopped node both make a new cluster with all versions.
func TestBackupAndAdoptionOfAlteredStream(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	e := newBench(t, 1).evolving(segment.Columns)
	running, root := t.TempDir(), t.TempDir()
	for range 3 {
		e.write(3)
		e.change()
		_, err := backUp(e.ctx, e.dirs[0], running)
		e.ok(err)
		e.wantRecordsIn(filepath.Join(running, "orders"))
	}
	e.write(2)
	_, err := backUp(e.ctx, e.image(0), filepath.Join(root, "node0"))
	e.ok(err)
	e.ok(restoring.InPlace(e.ctx, filepath.Join(root, "node0")))

	e.bench = newBench(t, 0)
	e.root = root
	e.join()
	e.write(3)
	_, err = e.leader().learn(e.ctx, "orders", "a", "text") // an adopted stream's records are searched for codes
	e.ok(err)
	e.learner()
	e.change()
	e.write(3)
	e.wantIdentical()
}

func TestTierOfAlteredReplica(t *testing.T) {
	t.Parallel()
	e := newBenchWith(t, 1, nil, withTier).evolving(segment.Columns)
	s := tier.Settings{URL: e.dirBucket().URL, TailSeconds: 5}
	e.ok(tierAPI.SetTier(e.ctx, e.leader(), "orders", s.String()))
	for range 3 {
		e.write(3)
		e.change()
	}
	e.write(3)
	e.keep("orders", keepOne)
	e.awaitDropped("orders", e.info(filepath.Join(e.dirs[0], "orders")).History.Version(3).From)
	e.awaitStats(e.leader(), "the tail is uploaded",
		func(s stream.TierStats) bool { return int(s.SafeSeq) == e.model.Len() })
	e.wantRecords(e.nodes[e.learner()].Snapshot(e.ctx, "orders"))
	dest := filepath.Join(t.TempDir(), "restored")
	e.restore(s, dest)
	e.wantRecordsIn(dest)
}

func TestSchemaChangeOfCompactedStream(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n, o := b.leader(), smallOrders
	o.Compaction.Key = "n"
	b.ok(n.Create(b.ctx, "orders", o))
	b.append("orders", 1, records(0, 100))
	b.is(n.AlterSchema(b.ctx, "orders", schema.Change{Add: addFee.Add, Retire: []string{"n"}}), stream.ErrOption)
	b.alterSchema("orders", addFee)
	b.append("orders", 2, records(0, 100))
	b.alterSchema("orders", nToID)
	_, err := n.Compact(b.ctx, "orders")
	b.ok(err)
	b.append("orders", 3, records(100, 10))
	b.stop(0)
	b.start(0)
	late := b.nodes[b.learner()]
	got, err := valuesOf(func() (*stream.Snapshot, error) {
		return late.Pin("orders", [16]byte{}).WithSchema(orders).Snapshot(b.ctx)
	})
	b.ok(err)
	b.equal(got, append(upTo(100)[64:], upTo(110)...)) // the pass ends before the newest segment
}

// steadyTimeout is the election timeout of tests that use one leader for several steps. With the usual one,
// a busy machine can replace that leader in between.
const steadyTimeout = 800 * time.Millisecond

// newSteadyBench has three nodes with that timeout.
func newSteadyBench(t *testing.T) *bench {
	return newBenchWith(t, 3, nil, func(o *Options) { o.ElectionTimeout = steadyTimeout })
}
