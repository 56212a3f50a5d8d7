package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// TestAlter: a new capacity holds from the same record on at all nodes, also at one that was away.
func TestAlter(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 9)
	for i, capacity := range []int{100, 32, 48} {
		b.stop(i)
		if err := b.leader().Alter(b.ctx, "orders", capacity, ""); err != nil {
			t.Fatal(err)
		}
		next = b.fill("orders", next, &number, 10)
		b.start(i)
		next = b.fill("orders", next, &number, 10)
		b.check("orders", next)
	}
	if err := b.leader().Alter(b.ctx, "orders", 0, ""); !errors.Is(err, stream.ErrOption) {
		t.Errorf("a capacity of 0: %v", err)
	}
}

// TestAdopt: streams that were there become a new cluster's, whole, whatever their durability, and
// other nodes fetch them.
func TestAdopt(t *testing.T) {
	t.Parallel()
	root := filepath.Join(t.TempDir(), "node0")
	if err := os.Mkdir(root, 0o750); err != nil {
		t.Fatal(err)
	}
	producer := stream.ProducerID{7}
	for _, d := range []stream.Durability{stream.Commit, stream.Sealed, stream.Os} {
		dir := filepath.Join(root, d.String())
		s, err := stream.Create(dir, stream.Options{Schema: orders, Capacity: 64, Durability: d})
		if err != nil {
			t.Fatal(err)
		}
		for i := range 10 {
			if _, _, err := s.AppendOnce(producer, uint64(i+1), records(20*i, 20)); err != nil {
				t.Fatal(err)
			}
		}
		texts := dictionary.New(s.Info().ID)
		_, err = texts.Assign("n", "one")
		c, cerr := stream.OpenConsumer(dir, "desk")
		if cerr == nil {
			cerr = c.Commit(150)
		}
		if err := errors.Join(err, cerr, texts.Save(dir), s.Close()); err != nil {
			t.Fatal(err)
		}
	}
	b := newBenchWith(t, 0, nil, func(*Options) {})
	b.root = filepath.Dir(root)
	for range 3 {
		b.join()
	}
	b.await("all vote", func() bool { return len(b.leader().members().Conf.Voters) == 3 })
	for _, name := range []string{"commit", "sealed", "os"} {
		number := uint64(0)
		b.check(name, b.fill(name, 200, &number, 10))
		again := AppendOptions{Producer: producer, Number: 10}
		if first, _, err := b.leader().AppendWith(b.ctx, name, records(180, 20), again); err != nil || first != 180 {
			t.Errorf("%s: a batch from before comes again: %d, %v", name, first, err)
		}
		if p, err := b.nodes[1].Consumer(name, "desk").Position(b.ctx); err != nil || p.Seq != 150 {
			t.Errorf("%s: the consumer is at %d, %v", name, p.Seq, err)
		}
		for _, dir := range b.dirs {
			if d, err := dictionarytest.Open(filepath.Join(dir, name)); err != nil || fmt.Sprint(d.Texts()) != "map[n:[one]]" {
				t.Errorf("%s in %s: the texts are %v, %v", name, dir, d.Texts(), err)
			}
		}
	}
}

// TestAdoptRefused: a stream that can't be replicated is refused before others are changed.
func TestAdoptRefused(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	s, err := schema.New(schema.Nanosecond)
	if err != nil {
		t.Fatal(err)
	}
	for i, name := range []string{"a", "b"} {
		st, err := stream.Create(filepath.Join(root, name), stream.Options{Schema: s, AppendTime: i == 1})
		if err == nil {
			err = st.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if _, err := Create(root, Options{Listen: "127.0.0.1:0"}); !errors.Is(err, stream.ErrOption) {
		t.Fatalf("a stream with times of appending: %v", err)
	}
	if st, err := stream.Open(filepath.Join(root, "a"), stream.OpenOptions{}); err != nil {
		t.Error(err)
	} else if err := st.Close(); err != nil {
		t.Error(err)
	}
}

// TestOldLevel: while older releases may be among the members, nothing is logged that they don't know, or would
// take for something else.
func TestOldLevel(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(o *Options) { o.level = 1 })
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.learn(b.ctx, "orders", "n", "BTC"); !errors.Is(err, ErrLevel) {
		t.Errorf("a text gets a number: %v", err)
	}
	c := n.Consumer("orders", "desk")
	if err := errors.Join(c.Commit(b.ctx, 5), n.Consumer("orders", "desk").Reset(b.ctx, 2), c.Commit(b.ctx, 6)); err != nil {
		t.Errorf("a consumer that another one has set: %v", err) // older nodes don't notice
	}
	for _, level := range []uint32{state.LevelRows - 1, state.LevelRows} {
		n.level.Store(level)
		c := command.Command{Body: records(1, 500)}
		if n.pack(&c, orders.Width()); c.Packed != (level == state.LevelRows) {
			t.Errorf("at level %d records are packed: %v", level, c.Packed)
		}
	}
}

// TestLevel: the format level rises when all nodes know it, and keeps older releases out.
func TestLevel(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 3)
	if _, err := b.leader().RaiseLevel(b.ctx); err != nil {
		t.Errorf("to the level that it has: %v", err)
	}
	const next = state.LevelMax + 1
	b.o.level = next // a new release, on one node after the other
	for i := range b.nodes {
		b.stop(i)
		b.start(i)
		b.await("the others know its release", func() bool {
			m, _ := b.leader().members().Find(uint64(i + 1))
			return m.Knows() == next
		})
		if i == 1 {
			l := b.leader()
			if level, err := l.RaiseLevel(b.ctx); l.o.level == next && !errors.Is(err, ErrLevel) {
				t.Errorf("with an old release about: %d, %v", level, err)
			}
		}
	}
	if level, err := b.leader().RaiseLevel(b.ctx); err != nil || level != next {
		t.Fatalf("level %d, %v", level, err)
	}
	if got := b.leader().Status().Level; got != next {
		t.Errorf("the status has level %d", got)
	}
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	b.o.level = state.LevelMax
	i := len(b.nodes)
	_, err := joinOn(b.ctx, b.fs(0), filepath.Join(b.root, "old"), JoinOptions{Members: b.addr}, func() Options {
		b.addr = append(b.addr, "127.0.0.1:0")
		return b.options(i)
	}())
	b.addr = b.addr[:i]
	if !errors.Is(err, ErrLevel) {
		t.Errorf("a node of an old release joins: %v", err)
	}
	b.stop(0)
	if _, err := openOn(b.fs(0), b.dirs[0], b.options(0)); !errors.Is(err, ErrLevel) {
		t.Errorf("an old release opens the node: %v", err)
	}
}
