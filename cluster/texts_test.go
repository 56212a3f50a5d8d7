package cluster

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

// TestLearn: a text gets one number, whoever asks for it, at whichever node, and keeps it through a
// failover, a replay, at a node that begins with a checkpoint, and in a backup.
func TestLearn(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBenchWith(t, 3, nil, func(o *Options) { o.CheckpointBytes = 4 << 10 })
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	learn := func(texts ...string) []uint64 {
		t.Helper()
		for {
			numbers, err := b.leader().learn(b.ctx, "orders", "n", texts...)
			if err == nil {
				return numbers
			}
			if again := errors.Is(err, ErrNotLeader) || errors.Is(err, ErrUnknown) || errors.Is(err, ErrClosed); !again || b.ctx.Err() != nil {
				t.Errorf("%q: %v", texts, err)
				return make([]uint64, len(texts))
			}
		}
	}
	if got := learn("BTC", "ETH", "BTC"); fmt.Sprint(got) != "[1 2 1]" {
		t.Fatalf("numbers %v", got)
	}
	var all [4][]uint64 // the same texts at the same time
	var group sync.WaitGroup
	for k := range all {
		group.Go(func() {
			for i := range 20 {
				all[k] = append(all[k], learn(fmt.Sprint("text ", i))...)
			}
		})
	}
	group.Wait()
	for k := range all {
		if fmt.Sprint(all[k]) != fmt.Sprint(all[0]) {
			t.Errorf("one has the numbers %v, another one %v", all[0], all[k])
		}
	}
	const composed, decomposed = "B\u00dc", "BU\u0308"
	if got := learn(decomposed, composed); got[0] != 23 || got[1] != 23 {
		t.Errorf("one text in two forms has the numbers %v", got)
	}
	first := slices.Index(b.nodes, b.leader())
	b.stop(first) // between learning and use
	if got := learn("ETH", "after"); fmt.Sprint(got) != "[2 24]" {
		t.Errorf("after a failover: %v", got)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 100)
	b.start(first)
	next = b.fill("orders", next, &number, 10)
	b.check("orders", next)
	late := b.join()
	b.await("a new node has all texts", func() bool {
		d, err := b.nodes[late].Dictionary(b.ctx, "orders")
		return err == nil && d.Len("n") == 24
	})
	want := learn("BTC", "ETH", composed, "after", "text 7")
	for i := range b.nodes {
		b.stop(i)
		d, err := dictionarytest.Open(filepath.Join(b.dirs[i], "orders"))
		if err != nil {
			t.Fatal(err)
		}
		for k, text := range []string{"BTC", "ETH", composed, "after", "text 7"} {
			if n, _ := d.Number("n", text); n != want[k] || d.Len("n") != 24 {
				t.Errorf("node %d: the file has %q as %d of %d, not %d", i, text, n, d.Len("n"), want[k])
			}
		}
	}
	backup := filepath.Join(t.TempDir(), "backup")
	if _, err := backUp(b.ctx, b.dirs[0], backup); err != nil {
		t.Fatal(err)
	}
	if d, err := dictionarytest.Open(filepath.Join(backup, "orders")); err != nil || d.Len("n") != 24 {
		t.Errorf("the backup has %d texts, %v", d.Len("n"), err)
	}
	for i := range b.nodes {
		b.start(i)
	}
	if got := learn("ETH", "last"); fmt.Sprint(got) != fmt.Sprint([]int{2, next}) { // records hold the lower codes
		t.Errorf("after all nodes began again: %v", got)
	}
}

// TestLearnRefused: what can't be a text gets no number, nor do those that came with it.
func TestLearnRefused(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	for _, c := range [][]string{{"n", "good", ""}, {"n", "good", "a\nb"}, {"none", "good"}} {
		if _, err := n.learn(b.ctx, "orders", c[0], c[1:]...); !errors.Is(err, stream.ErrOption) {
			t.Errorf("%q: %v", c, err)
		}
	}
	if _, err := n.learn(b.ctx, "other", "n", "good"); !errors.Is(err, stream.ErrNotFound) {
		t.Errorf("a stream that isn't there: %v", err)
	}
	if d, err := n.Dictionary(b.ctx, "orders"); err != nil || d.Len("n") != 0 {
		t.Errorf("there are texts: %v, %v", d.Texts(), err)
	}
}
