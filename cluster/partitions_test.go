package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	verifying "example.com/ledger/verify"
)

var smallOrders = StreamOptions{Schema: orders, Capacity: 64}

func (b *bench) ok(err error) {
	b.t.Helper()
	b.is(err, nil)
}

func (b *bench) is(err, want error) {
	b.t.Helper()
	if !errors.Is(err, want) {
		b.t.Fatalf("got error %v, want %v", err, want)
	}
}

func (b *bench) equal(got, want any) {
	b.t.Helper()
	if !reflect.DeepEqual(got, want) {
		b.t.Fatalf("got %+v, want %+v", got, want)
	}
}

// routed returns the records with values below 200 that belong to partition p of n.
func routed(p, n int) (recs []byte, values []int) {
	for v := range 200 {
		if partition.Of(uint64(v), n) == p {
			recs, values = append(recs, records(v, 1)...), append(values, v)
		}
	}
	return recs, values
}

// learner adds a node without a vote, so that the leader never changes, and waits until it has caught up.
func (b *bench) learner() int {
	i := b.addNode(JoinOptions{Learner: true})
	b.ok(b.nodes[i].Barrier(b.ctx))
	return i
}

// localSet creates an unreplicated set with two partitions and 200 records.
func (b *bench) localSet(dir string, o stream.Options) {
	o.Schema, o.Capacity = orders, 64
	s, err := partition.Create(dir, partition.Options{Options: o, Partitions: 2, Key: "n"})
	b.ok(err)
	_, err = s.Append(records(0, 200))
	b.ok(errors.Join(err, s.Close()))
}

func (b *bench) info(dir string) stream.Info {
	b.t.Helper()
	info, err := stream.ReadInfoOn(b.fs(0), dir)
	b.ok(err)
	return info
}

func (b *bench) entry(dir string, code uint64) dictionary.Entry {
	b.t.Helper()
	d, err := dictionarytest.Open(dir)
	b.ok(err)
	return d.Entry("n", code)
}

func TestSetRouting(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	b.is(n.CreatePartitions(b.ctx, "fills", smallOrders, 2, "none"), partition.ErrKey)
	b.is(n.CreatePartitions(b.ctx, "fills", smallOrders, 0, "n"), stream.ErrOption)
	b.ok(n.CreatePartitions(b.ctx, "fills", smallOrders, 2, "n"))
	b.is(n.Create(b.ctx, "fills", smallOrders), stream.ErrExists)
	b.is(n.Create(b.ctx, "fills@2", smallOrders), stream.ErrOption)
	b.is(n.Remove(b.ctx, "fills@0"), stream.ErrOption)
	b.is(n.Grow(b.ctx, "fills", 2, ""), stream.ErrOption)
	b.is(n.Grow(b.ctx, "fills@0", 3, ""), stream.ErrOption)
	recs, values := routed(1, 2)
	try := func(name string, recs []byte) error {
		_, _, err := n.Append(b.ctx, name, recs)
		return err
	}
	b.is(try("fills", recs), stream.ErrOption)
	b.is(try("fills@0", recs[:orders.Width()]), partition.ErrKey)
	b.append("fills@1", 1, recs)
	b.ok(n.Grow(b.ctx, "fills", 3, ""))
	b.append("fills@1", 1, recs) // a retry succeeds although some keys have moved
	b.is(try("fills@1", recs), partition.ErrKey)
	b.stop(0)
	b.ok(RecoverAlone(b.dirs[0]))
	b.start(0)
	n = b.leader()
	b.is(try("fills@1", recs), partition.ErrKey)
	b.equal(b.values(n, "fills@1"), values)

	b.ok(n.Remove(b.ctx, "fills"))
	b.ok(n.Create(b.ctx, "fills", smallOrders))
	b.append("fills", 1, recs)
	b.stop(0)
	b.start(0)
	b.equal(b.values(b.leader(), "fills"), values)
	left, err := filepath.Glob(filepath.Join(b.dirs[0], "*"))
	b.ok(err)
	b.equal(slices.ContainsFunc(left, func(s string) bool { return strings.Contains(s, "aside") }), false)
}

func TestSetReplicates(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n, policy := b.leader(), retention.Policy{KeepRecords: 1000}
	b.learner() // applies the log
	b.ok(n.CreatePartitions(b.ctx, "fills", smallOrders, 2, "n"))
	recs, values := routed(1, 2)
	b.append("fills@1", 1, recs)
	b.ok(errors.Join(n.SetRetention(b.ctx, "fills", policy, ""), n.Seal(b.ctx, "fills"),
		n.Consumer("fills@0", "desk").Hold(b.ctx, 7)))
	intern := func(name string, e dictionary.Entry) error {
		_, err := n.Pin(name, [16]byte{}).Intern(b.ctx, "n", []dictionary.Entry{e})
		return err
	}
	b.ok(intern("fills@1", dictionary.Entry{Text: "BTC", PxScale: 2, Tick: "0.25"}))
	b.ok(intern("fills", dictionary.Entry{Text: "BTC", PxScale: 1, QtyScale: 3}))
	b.is(intern("fills", dictionary.Entry{Text: "BTC", PxScale: 4, Tick: "0.5"}), stream.ErrOption)
	b.ok(n.Grow(b.ctx, "fills", 3, ""))
	b.learner() // installs a checkpoint
	want, err := n.Layout(b.ctx, "fills")
	b.ok(err)
	b.equal(want, partition.Layout{ID: want.ID, Partitions: 3, Before: []int{2}, Key: "n"})
	for _, x := range b.nodes {
		b.ok(x.Barrier(b.ctx))
		b.equal(b.values(x, "fills@1"), values)
		got, err := x.Retention("fills@2")
		b.ok(err)
		b.equal(got, policy)
		x.WriteConsumers()
	}
	b.stop(2)
	backup := t.TempDir()
	_, err = backUp(b.ctx, b.dirs[2], backup)
	b.ok(err)
	for _, root := range append([]string{backup}, b.dirs...) {
		got, err := partition.ReadLayout(filepath.Join(root, "fills"))
		b.ok(err)
		b.equal(got, want)
		for p := range 3 {
			dir := partition.Path(root, partition.Name("fills", p))
			b.equal(b.entry(dir, 1), dictionary.Entry{Text: "BTC", PxScale: 2, QtyScale: 3, Tick: "0.25"})
			b.equal(b.info(dir).Retention, policy)
		}
		dir := partition.Path(root, "fills@2")
		consumers, err := streamdir.ReadConsumers(b.fs(0), dir, metafile.FormatID(b.info(dir).ID), nil)
		b.ok(err)
		b.equal(len(consumers) == 1 && consumers[0].Hold == 7, true)
	}
}

func TestSetHeals(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	b.ok(b.leader().CreatePartitions(b.ctx, "fills", smallOrders, 2, "n"))
	recs, values := routed(1, 2)
	b.append("fills@1", 1, recs)
	b.seal("fills")
	i := b.learner()
	b.stop(i)
	b.ok(os.RemoveAll(filepath.Join(b.dirs[i], "fills")))
	b.start(i)
	b.ok(b.nodes[i].Barrier(b.ctx))
	b.equal(b.values(b.nodes[i], "fills@1"), values)

	layout := filepath.Join(b.dirs[i], "fills", partition.SettingsFile)
	b.ok(os.Truncate(layout, 9))
	rot(t, filepath.Join(partition.Path(b.dirs[i], "fills@1"), "00000000000000000000.seg"))
	e, err := b.nodes[i].current(b.ctx)
	b.ok(err)
	e.distrust()
	_, err = verifying.Stream(b.ctx, partition.Path(b.dirs[i], "fills@1"))
	b.ok(err)
	_, err = partition.ReadLayout(filepath.Dir(layout))
	b.ok(err)
	snap, err := b.nodes[i].Snapshot(b.ctx, "fills@1")
	b.ok(err)
	for batch, err := range snap.Range(0, 1) {
		if err == nil {
			_, err = batch.Rows(nil)
		}
		b.is(err, stream.ErrCorrupt)
	}
	b.ok(snap.Close())
	b.await("the file is replaced", func() bool { return b.nodes[i].healed.replaced.Load() > 0 })
	b.equal(b.values(b.nodes[i], "fills@1"), values)
}

func TestSetsNeedLevel(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(o *Options) { o.level = state.LevelRows })
	n := b.leader()
	b.is(n.CreatePartitions(b.ctx, "fills", smallOrders, 2, "n"), ErrLevel)
	b.ok(n.Create(b.ctx, "orders", smallOrders))
	p := n.Pin("orders", [16]byte{})
	_, err := p.Intern(b.ctx, "n", []dictionary.Entry{{Text: "ETH", Tick: "1"}})
	b.is(err, ErrLevel)
	_, err = p.Intern(b.ctx, "n", []dictionary.Entry{{Text: "BTC", PxScale: 2}})
	b.ok(err)
	b.equal(b.entry(filepath.Join(b.dirs[0], "orders"), 1), dictionary.Entry{Text: "BTC"})
}

// writeEntry gives one partition a dictionary with one entry.
func (b *bench) writeEntry(dir string, e dictionary.Entry) {
	id := b.info(dir).ID
	d := dictionary.New(id)
	b.ok(errors.Join(d.SetEntries("n", []dictionary.Entry{e}), dictionarytest.Overwrite(dir, id, d)))
}

func TestAdoptSet(t *testing.T) {
	t.Parallel()
	var ignored string
	b := newBenchWith(t, 0, nil, func(o *Options) { o.OnIgnored = func(s string) { ignored += s } })
	root := filepath.Join(b.root, "node0")
	b.localSet(filepath.Join(root, "fills"), stream.Options{Backlog: stream.Backlog{Records: 1000}})
	first, second := partition.Path(root, "fills@0"), partition.Path(root, "fills@1")
	b.is(checkEmpty(b.fs(0), root), ErrExists)
	b.writeEntry(first, dictionary.Entry{Text: "BTC"})
	b.writeEntry(second, dictionary.Entry{Text: "ETH"})
	b.is(adopt(b.fs(0), root, &state.State{Level: state.LevelMax}), stream.ErrOption)
	b.equal(b.info(first).Durability, stream.Commit)
	b.writeEntry(second, dictionary.Entry{Text: "BTC", PxScale: 2})
	imports, err := metafile.EncodeSidecar(map[string]any{"version": 1, "stream": metafile.FormatID(b.info(second).ID)})
	b.ok(errors.Join(err, os.WriteFile(filepath.Join(second, metafile.ImportsFile), imports, 0o600)))

	b.join()
	b.equal(strings.Contains(ignored, "--max-lag"), true)
	codes, err := b.leader().learn(b.ctx, "fills@1", "n", "BTC", "SOL")
	b.ok(err)
	b.equal(codes, []uint64{1, 200}) // the two partitions together hold all lower codes
	i := b.learner()
	_, values := routed(1, 2)
	b.equal(b.values(b.nodes[i], "fills@1"), values)
	backup := t.TempDir()
	_, err = backUp(b.ctx, b.dirs[i], backup)
	b.ok(err)
	for _, root := range []string{b.dirs[i], backup} {
		got, err := os.ReadFile(filepath.Join(partition.Path(root, "fills@1"), metafile.ImportsFile))
		b.ok(err)
		b.equal(bytes.Equal(got, imports), true)
		b.equal(b.entry(partition.Path(root, "fills@0"), 1), dictionary.Entry{Text: "BTC", PxScale: 2})
	}
}

func TestUnreplicatedSetIsKept(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	i := b.learner()
	b.localSet(filepath.Join(b.dirs[0], "old"), stream.Options{})
	b.is(n.CreatePartitions(b.ctx, "old", smallOrders, 2, "n"), stream.ErrExists)
	_, err := backUp(b.ctx, b.dirs[0], t.TempDir())
	b.equal(strings.Contains(fmt.Sprint(err), "old is not replicated"), true)

	dir := filepath.Join(b.dirs[i], "fills")
	b.localSet(dir, stream.Options{})
	b.ok(errors.Join(n.CreatePartitions(b.ctx, "fills", smallOrders, 1, "n"), n.Remove(b.ctx, "fills"),
		b.nodes[i].Barrier(b.ctx)))
	s, err := partition.Open(dir+".aside", partition.OpenOptions{})
	b.ok(err)
	b.equal(s.Partition(0).Cursors().Appended+s.Partition(1).Cursors().Appended, stream.Seq(200))
	b.ok(s.Close())
}

func TestMigrateFromNode(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	b.ok(b.leader().CreatePartitions(b.ctx, "fills", smallOrders, 1, "n"))
	b.append("fills@0", 1, records(0, 100))
	dir, copied, spread := filepath.Join(b.dirs[0], "fills"), t.TempDir(), t.TempDir()
	_, err := partition.Migrate(b.ctx, dir, copied, migrate.Options{})
	b.is(err, stream.ErrOption) // the copy would lack the producers, which repartitioning never keeps
	_, err = partition.Spread(b.ctx, dir, spread, partition.SpreadOptions{})
	b.ok(err)
	s, err := partition.Open(spread, partition.OpenOptions{})
	b.ok(err)
	got, err := s.Append(records(100, 1))
	b.ok(errors.Join(err, s.Close()))
	b.equal(got, []partition.Range{{First: 100, End: 101}})
}

// A node that was offline while names were reused installs a checkpoint and deletes the old data.
func TestSetReplacedWhileOffline(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	set := func(name string, count int) error { return n.CreatePartitions(b.ctx, name, smallOrders, count, "") }
	b.ok(errors.Join(set("a", 2), set("b", 1), n.Create(b.ctx, "c", smallOrders)))
	i := b.learner()
	b.stop(i)
	b.ok(errors.Join(n.Remove(b.ctx, "a"), n.Remove(b.ctx, "b"), n.Remove(b.ctx, "c"),
		set("a", 1), n.Create(b.ctx, "b", smallOrders), set("c", 1)))
	names := []string{"a@0", "b", "c@0"}
	for _, name := range names {
		b.append(name, 1, records(5, 2))
	}
	b.stop(0)
	checkpoint, err := readCheckpoint(b.fs(0), b.dirs[0])
	b.ok(err)
	b.equal((&Node{fsys: b.fs(i), root: b.dirs[i]}).renewed(checkpoint), true)
	content, err := checkpoint.Encode()
	b.ok(errors.Join(err, writeCheckpoint(b.fs(i), b.dirs[i], content))) // as Node.fetch does for renewed names
	b.start(0)
	b.start(i)
	b.ok(b.nodes[i].Barrier(b.ctx))
	for _, name := range names {
		b.equal(b.values(b.nodes[i], name), []int{5, 6})
	}
	got, err := streamsIn(b.fs(i), b.dirs[i])
	b.ok(err)
	b.equal(got, []string{"a", "b", "c"})
	_, err = os.Stat(partition.Path(b.dirs[i], "a@1"))
	b.is(err, os.ErrNotExist)
}
