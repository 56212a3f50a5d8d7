package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

// fill appends records in batches and returns the next value.
func (b *bench) fill(name string, next int, number *uint64, batches int) int {
	for range batches {
		*number++
		n := 1 + next%40
		b.append(name, *number, records(next, n))
		next += n
	}
	return next
}

// TestTakeOver: a node that was away while the others' logs were cut, and one that is new, fetch
// the files that they lack, and those only.
func TestTakeOver(t *testing.T) {
	t.Parallel()
	b := newBench(t, 3)
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 30)
	b.check("orders", next)
	b.stop(2)
	kept := modTimes(t, filepath.Join(b.dirs[2], "orders"))
	gone := b.leader().Status().Last
	for b.leader().firstIndex() <= gone+1 {
		next = b.fill("orders", next, &number, 10)
	}
	b.start(2)
	next = b.fill("orders", next, &number, 5)
	b.check("orders", next)
	for name, at := range kept {
		if now := modTimes(t, filepath.Join(b.dirs[2], "orders"))[name]; !now.Equal(at) {
			t.Errorf("%s was there, and was written again", name)
		}
	}
	b.join()
	b.await("the new node votes", func() bool { return len(b.leader().members().Conf.Voters) == 4 })
	b.check("orders", next)
}

// TestTakeOverRenewed: a stream was removed while a node was away, and another one has its name. One that
// is older went on, and is to be fetched, too.
func TestTakeOverRenewed(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 3)
	create := func(name string) {
		t.Helper()
		if err := b.leader().Create(b.ctx, name, StreamOptions{Schema: orders, Capacity: 64}); err != nil {
			t.Fatal(err)
		}
	}
	create("older")
	next, number, older, olderNumber := 0, uint64(0), 0, uint64(0)
	for i := range 2 {
		create("orders")
		number = 0
		next = b.fill("orders", 0, &number, 10)
		older = b.fill("older", older, &olderNumber, 10)
		if i == 0 {
			b.check("orders", next)
			b.stop(2)
			if err := b.leader().Remove(b.ctx, "orders"); err != nil {
				t.Fatal(err)
			}
			continue
		}
		for gone := b.leader().Status().Last; b.leader().firstIndex() <= gone+1; {
			next = b.fill("orders", next, &number, 10)
		}
	}
	b.start(2)
	b.check("orders", next)
	b.check("older", older)
}

// firstIndex is where the log of a node begins.
func (n *Node) firstIndex() uint64 {
	e, err := n.current(context.Background())
	if err != nil {
		return 0
	}
	return e.log.FirstIndex()
}

func modTimes(t *testing.T, dir string) map[string]time.Time {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	times := make(map[string]time.Time)
	for _, f := range files {
		s, err := os.Stat(f)
		if err != nil {
			t.Fatal(err)
		}
		times[filepath.Base(f)] = s.ModTime()
	}
	return times
}

// TestRepair: a node whose files are gone or damaged gets them from the others when it is opened.
func TestRepair(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 3)
	for _, name := range []string{"one", "two", "three"} {
		if err := b.leader().Create(b.ctx, name, StreamOptions{Schema: orders, Capacity: 64}); err != nil {
			t.Fatal(err)
		}
	}
	next := map[string]int{}
	for name := range map[string]bool{"one": true, "two": true, "three": true} {
		number := uint64(0)
		next[name] = b.fill(name, 0, &number, 20)
		b.check(name, next[name])
	}
	b.stop(1)
	if err := os.RemoveAll(filepath.Join(b.dirs[1], "one")); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(b.dirs[1], "two", "*.seg"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(files[0]); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(files[2], os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt([]byte("damage"), 20); err != nil {
		t.Fatal(err)
	}
	_ = f.Close()
	b.start(1)
	b.await("the node is back", func() bool { s := b.nodes[1].Status(); return !s.TakingOver && s.Healthy })
	for name := range next {
		b.check(name, next[name])
	}
}

// TestRepairRemoved: a stream is damaged here while it is removed elsewhere, and another one gets its
// name. No node has what the old one lacks any more.
func TestRepairRemoved(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 3)
	create := func(name string) {
		t.Helper()
		if err := b.leader().Create(b.ctx, name, StreamOptions{Schema: orders, Capacity: 64}); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"again", "gone"} {
		create(name)
		number := uint64(0)
		b.check(name, b.fill(name, 0, &number, 10))
	}
	b.stop(2)
	if err := os.Truncate(filepath.Join(b.dirs[2], "again", "stream.json"), 10); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(b.dirs[2], "gone", "*.seg"))
	if err != nil || os.Remove(files[0]) != nil {
		t.Fatal(files, err)
	}
	for _, name := range []string{"again", "gone"} {
		if err := b.leader().Remove(b.ctx, name); err != nil {
			t.Fatal(err)
		}
	}
	create("again")
	number := uint64(0)
	next := b.fill("again", 0, &number, 12)
	b.start(2)
	b.check("again", next)
	if _, err := os.Stat(filepath.Join(b.dirs[2], "gone")); !os.IsNotExist(err) {
		t.Errorf("the removed stream is still there: %v", err)
	}
}

// TestCuts: a node stops that has to repair the same stream again and again, and not one that finds
// damage in many streams at once, or now and then over months.
func TestCuts(t *testing.T) {
	t.Parallel()
	var c cuts
	now := time.Now()
	for i := range 10 * cutsMax {
		if c.tooMany(fmt.Sprint("stream", i), now) {
			t.Fatalf("damage in %d streams ends the node", i+1)
		}
		if c.tooMany("old", now.Add(time.Duration(i)*cutsWithin/(cutsMax-1))) {
			t.Fatalf("the %dth repair in a long life ends the node", i+1)
		}
	}
	for i := range cutsMax + 1 {
		if got := c.tooMany("bad", now.Add(time.Duration(i)*time.Second)); got != (i == cutsMax) {
			t.Errorf("repair %d in a row is too much: %v", i+1, got)
		}
	}
}

// TestOthersStream: somebody made a stream of his own in a node's directory. The cluster's gets the name,
// also on a node that was away then, and his is kept under another one.
func TestOthersStream(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 3)
	own := func(i int, name string) {
		t.Helper()
		s, err := stream.Create(filepath.Join(b.dirs[i], name), stream.Options{Schema: orders, Capacity: 64})
		if err == nil {
			_, _, err = s.Append(records(0, 3))
			err = errors.Join(err, s.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	own(1, "orders")
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 10)
	b.check("orders", next)
	b.stop(2)
	own(2, "trades")
	if err := b.leader().Create(b.ctx, "trades", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	trades := b.fill("trades", 0, new(uint64), 10)
	for gone := b.leader().Status().Last; b.leader().firstIndex() <= gone+1; {
		next = b.fill("orders", next, &number, 10)
	}
	b.start(2)
	b.check("orders", next)
	b.check("trades", trades)
	for i, name := range []string{1: "orders", 2: "trades"} {
		if name == "" {
			continue
		}
		r, err := stream.OpenReader(filepath.Join(b.dirs[i], name+".aside"))
		if err != nil {
			t.Fatal(err)
		}
		if end := r.Cursors().Published; end != 3 {
			t.Errorf("%d of 3 records are left of what was there", end)
		}
		_ = r.Close()
	}
}
