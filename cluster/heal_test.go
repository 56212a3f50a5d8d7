package cluster

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	verifying "example.com/ledger/verify"
)

// healBench is a cluster of three with a stream in some sealed files.
func healBench(t *testing.T, rest time.Duration, layout segment.Layout) (b *bench, files []string) {
	b = newBenchWith(t, 3, nil, func(o *Options) { o.scrubRest = rest })
	capacity, batches := 64, 20
	if layout == segment.Packed { // fewer records aren't worth packing
		capacity, batches = 256, 80
	}
	err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: capacity, Layout: layout})
	if err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	b.check("orders", b.fill("orders", 0, &number, batches))
	files, err = filepath.Glob(filepath.Join(b.dirs[1], "orders", "*.seg"))
	if err != nil || len(files) < 4 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	head, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	if h, err := segment.DecodeHeader(head); err != nil || h.Layout() != layout {
		t.Fatalf("a file of %v, %v", h.Layout(), err)
	}
	return b, files
}

// rot changes a byte of a sealed file, in its first column.
func rot(t *testing.T, path string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err == nil {
		_, err = f.WriteAt([]byte{0xa5, 0x5a}, 100)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestScrub: files that have rotted, and one that is gone, are found while nobody reads them, and
// come from another node.
func TestScrub(t *testing.T) {
	t.Parallel()
	b, files := healBench(t, 20*time.Millisecond, segment.Packed)
	want := sealedFiles(t, filepath.Join(b.dirs[0], "orders"))
	rot(t, files[0])
	rot(t, files[2])
	if err := os.Remove(files[1]); err != nil {
		t.Fatal(err)
	}
	b.await("the files are back", func() bool { s := b.nodes[1].Status(); return s.Replaced >= 3 && s.Damaged == 0 })
	for name, got := range sealedFiles(t, filepath.Join(b.dirs[1], "orders")) {
		if !slices.Equal(got, want[name]) {
			t.Errorf("%s differs", name)
		}
	}
	if b.nodes[1].Status().Scrubbed == 0 {
		t.Error("nothing was read")
	}
}

// TestHealAtRead: who reads a damaged file gets an error, in this process by whatever way, and
// the file comes from another node at once.
func TestHealAtRead(t *testing.T) {
	t.Parallel()
	b, files := healBench(t, time.Hour, segment.Columns)
	rot(t, files[0])
	r, err := stream.OpenReader(filepath.Join(b.dirs[1], "orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	read := func() error {
		snap, err := r.Snapshot()
		if err != nil {
			return err
		}
		defer snap.Close()
		var rows []byte
		for b, err := range snap.Range(snap.First(), snap.End()) {
			if err == nil {
				rows, err = b.Rows(rows[:0])
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	if err := read(); !errors.Is(err, stream.ErrCorrupt) {
		t.Fatalf("a damaged file reads as %v", err)
	}
	b.await("the file is back", func() bool { return b.nodes[1].Status().Replaced == 1 })
	if err := read(); err != nil {
		t.Error(err)
	}
}

// TestRotAfterRead: whoever has read a file goes on reading it when it has rotted. It is noticed all the same,
// long before a scrub comes to it.
func TestRotAfterRead(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 3, nil, func(o *Options) { o.scrubRest, o.trust = time.Hour, 20*time.Millisecond })
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 10)
	b.check("orders", next)
	dir := filepath.Join(b.dirs[1], "orders")
	r, err := stream.OpenReader(dir) // as a server has it
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for _, take := range []func() (*stream.Snapshot, error){r.Snapshot, func() (*stream.Snapshot, error) { return b.nodes[1].Snapshot(b.ctx, "orders") }} {
		want, err := valuesOf(take)
		if err != nil || len(want) != next {
			t.Fatalf("%d records, %v", len(want), err)
		}
		damage := b.nodes[1].Status().Replaced
		f, err := os.OpenFile(filepath.Join(dir, "00000000000000000000.seg"), os.O_RDWR, 0)
		if err == nil {
			_, err = f.WriteAt([]byte{99}, 64+64*8+8) // the second record's value
			err = errors.Join(err, f.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
		_, err = verifying.Stream(b.ctx, dir) // ends the checks, as a minute would
		b.ok(err)
		b.await("the records are right again", func() bool {
			got, err := valuesOf(take)
			return err == nil && slices.Equal(got, want) && b.nodes[1].Status().Replaced > damage
		})
	}
}

// TestMetaRots: a node that runs writes its streams' small files again when they are damaged or gone, and those who
// read the directory go on.
func TestMetaRots(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 3, nil, func(o *Options) { o.scrubRest, o.trust = time.Hour, 20*time.Millisecond })
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	next := b.fill("orders", 0, &number, 20)
	b.check("orders", next)
	policy := retention.Policy{KeepRecords: 64}
	if dropped, err := b.leader().Retain(b.ctx, "orders", policy, false, ""); err != nil || len(dropped) == 0 {
		t.Fatalf("%d files are dropped, %v", len(dropped), err)
	}
	if err := b.nodes[1].Barrier(b.ctx); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"stream.json", "drops.json"} {
		path := filepath.Join(b.dirs[1], "orders", name)
		want, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, damage := range []func() error{func() error { return os.Truncate(path, 30) }, func() error { return os.Remove(path) }} {
			if err := damage(); err != nil {
				t.Fatal(err)
			}
			b.await(name+" is back", func() bool { got, err := os.ReadFile(path); return err == nil && slices.Equal(got, want) })
		}
	}
}

// forge puts a valid sealed file with other records in the place of a stream's first one.
func forge(t *testing.T, id [16]byte, path string) {
	t.Helper()
	other, err := stream.CreateReplica(disk.OS(), filepath.Join(t.TempDir(), "orders"), id, time.Now(),
		stream.Options{Schema: orders, Capacity: 64})
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = other.Append(records(1000, 64))
	err = errors.Join(err, other.Seal(), other.Close(),
		os.Rename(filepath.Join(other.Info().Dir, filepath.Base(path)), path))
	if err != nil {
		t.Fatal(err)
	}
}

// TestOtherRecordsThanLog: a node that finds at its start that a stream has other records than the
// log, or damaged ones, sets them aside and gets the right ones.
func TestOtherRecordsThanLog(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 3, nil, func(o *Options) { o.scrubRest, o.keepEntries, o.CheckpointBytes = time.Hour, 1<<20, 1<<20 })
	if err := b.leader().Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	_, st, err := b.nodes[0].open(b.ctx, "orders")
	if err != nil {
		t.Fatal(err)
	}
	id := st.Info().ID
	b.stop(1) // with a checkpoint, from which it begins again below
	checkpoint := filepath.Join(b.dirs[1], nodeDir, checkpointFile)
	old, err := os.ReadFile(checkpoint)
	if err != nil {
		t.Fatal(err)
	}
	b.start(1)
	number, next := uint64(0), 0
	for _, damage := range []func(path string){func(path string) { forge(t, id, path) }, func(path string) { rot(t, path) }} {
		next = b.fill("orders", next, &number, 20)
		b.check("orders", next)
		b.stop(1)
		damage(filepath.Join(b.dirs[1], "orders", "00000000000000000000.seg"))
		if err := os.WriteFile(checkpoint, old, 0o640); err != nil {
			t.Fatal(err)
		}
		b.start(1)
		b.check("orders", next)
		if len(b.nodes[1].cuts) == 0 { // b.check waited until it was done
			t.Error("nothing was set aside")
		}
	}
}

// TestDiverged: a node with a file other than the majority's doesn't serve the stream until it has
// theirs, and others do.
func TestDiverged(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b, files := healBench(t, time.Hour, segment.Columns)
	b.stop(1)
	b.o.ScrubRate = 300 // so that fetching takes a while
	b.start(1)
	n := b.nodes[1]
	if err := n.Barrier(b.ctx); err != nil {
		t.Fatal(err)
	}
	_, st, err := n.open(b.ctx, "orders")
	if err != nil {
		t.Fatal(err)
	}
	forge(t, st.Info().ID, files[0])
	b.await("all have reported", func() bool {
		ok := false
		_ = b.leader().look(b.ctx, func(s *state.State) error {
			st := s.Stream("orders")
			_, ok = st.Sum(0)
			ok = ok && st.Reported(b.nodes[1].id.Node) > 0
			return nil
		})
		return ok
	})
	wrong := state.Report{Node: n.id.Node, Files: []state.FileSum{{First: 0, Sum: 1}}} // as it would have at its seal
	if err := b.leader().logReport(b.ctx, wrong.Node, question{Op: opSums, Number: 1, Report: &wrong}); err != nil {
		t.Fatal(err)
	}
	b.await("the node stops serving the stream", func() bool { _, err := n.Snapshot(b.ctx, "orders"); return errors.Is(err, ErrDiverged) })
	if s := n.Status(); !slices.Equal(s.Diverged, []string{"orders"}) {
		t.Errorf("the status has %q", s.Diverged)
	}
	if snap, err := b.nodes[0].Snapshot(b.ctx, "orders"); err != nil {
		t.Errorf("another node: %v", err)
	} else {
		_ = snap.Close()
	}
	b.await("the node has the others' file", func() bool { return n.Status().Diverged == nil })
	want := sealedFiles(t, filepath.Join(b.dirs[0], "orders"))
	for name, got := range sealedFiles(t, filepath.Join(b.dirs[1], "orders")) {
		if !slices.Equal(got, want[name]) {
			t.Errorf("%s differs", name)
		}
	}
}

// TestOtherSegments: a node whose segments end elsewhere than the others' can't replace one file by
// another. It gets all of them from there on.
func TestOtherSegments(t *testing.T) {
	t.Parallel()
	b, files := healBench(t, 20*time.Millisecond, segment.Columns)
	_, st, err := b.nodes[1].open(b.ctx, "orders")
	if err != nil {
		t.Fatal(err)
	}
	b.stop(1)
	other, err := stream.CreateReplica(disk.OS(), filepath.Join(t.TempDir(), "orders"), st.Info().ID, time.Now(),
		stream.Options{Schema: orders, Capacity: 32})
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = other.Append(records(0, 64))
	if err := errors.Join(err, other.Seal(), other.Close()); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"00000000000000000000.seg", "00000000000000000032.seg"} {
		if err := os.Rename(filepath.Join(other.Info().Dir, name), filepath.Join(filepath.Dir(files[0]), name)); err != nil {
			t.Fatal(err)
		}
	}
	b.start(1)
	want := sealedFiles(t, filepath.Join(b.dirs[0], "orders"))
	b.await("the files are the others'", func() bool {
		got := sealedFiles(t, filepath.Join(b.dirs[1], "orders"))
		return maps.EqualFunc(got, want, slices.Equal[[]byte])
	})
	b.await("the node serves the stream", func() bool { return b.nodes[1].Serves("orders") == nil })
}

// TestFindings: a file that a node found to be another than the others' is its finding until it is replaced,
// whatever the log says of other files and nodes meanwhile.
func TestFindings(t *testing.T) {
	t.Parallel()
	var h health
	h.init()
	st := &state.Stream{Number: 1}
	f := damagedFile{1, 64}
	h.add(f, differs)
	h.learn(st, 1)
	if h.diverged(1) == nil {
		t.Error("the finding is gone")
	}
	st.Wrong = []state.Vote{{Node: 1, FileSum: state.FileSum{First: 64}}}
	h.learn(st, 1)
	if h.healed(f); h.diverged(1) == nil || h.absent(f) == nil {
		t.Error("the log's finding is gone")
	}
	st.Wrong = nil
	if h.learn(st, 1); h.diverged(1) != nil || len(h.all()) > 0 || h.absent(f) != nil {
		t.Errorf("%v is left", h.all())
	}
}

// TestHealedBeforeReported: a node that reports a file which it got from another one still has to report those
// before it.
func TestHealedBeforeReported(t *testing.T) {
	t.Parallel()
	b, _ := healBench(t, time.Hour, segment.Columns)
	for _, x := range b.nodes { // as if nobody had reported any
		if err := errors.Join(x.Barrier(b.ctx), x.look(b.ctx, func(s *state.State) error { s.Stream("orders").ForgetSums(); return nil })); err != nil {
			t.Fatal(err)
		}
	}
	n := b.nodes[1]
	e, err := n.current(b.ctx)
	if err == nil {
		err = e.healFile(damagedFile{1, 64})
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := b.leader().look(b.ctx, func(s *state.State) error {
		if s.Stream("orders").Reported(n.id.Node) == 128 { // it goes on from there
			return errors.New("the file before it counts as reported")
		}
		return nil
	}); err != nil {
		t.Error(err)
	}
}

// TestTakeOverFromRotten: a new node asks the leader for a file whose corruption nobody has noticed. A node that
// merely lagged would not do: the messages queued for it can bring it up to date without any file.
func TestTakeOverFromRotten(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBenchWith(t, 3, nil, func(o *Options) { o.scrubRest, o.ElectionTimeout = time.Hour, steadyTimeout })
	leader := b.leader()
	requireOK(t, leader.Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}))
	number := uint64(0)
	next := b.fill("orders", 0, &number, 10)
	for gone := leader.Status().Last; leader.firstIndex() <= gone; {
		next = b.fill("orders", next, &number, 10)
	}
	b.check("orders", next)
	rot(t, filepath.Join(b.dirs[slices.Index(b.nodes, leader)], "orders", segment.Name(0)))
	b.join()
	b.await("the leader has replaced its file", func() bool { return leader.Status().Replaced == 1 })
	b.check("orders", next)
}

// TestTailDiverged: a tail ends where the node stops serving the stream, and passes no record over.
func TestTailDiverged(t *testing.T) {
	t.Parallel()
	b, _ := healBench(t, time.Hour, segment.Columns)
	e, err := b.nodes[1].current(b.ctx)
	if err != nil {
		t.Fatal(err)
	}
	f := damagedFile{1, 1 << 40} // of which the node never hears again
	next, failed := stream.Seq(0), 0
	end := stream.Seq(len(b.values(b.nodes[1], "orders")))
	for batch, err := range b.nodes[1].Tail(b.ctx, "orders", 0) {
		switch {
		case err != nil: // the loop goes on, as one may that only counts errors
			failed++
			e.health.mu.Lock()
			e.health.settleLocked(f, reported)
			e.health.mu.Unlock()
			continue
		case batch.First() != next:
			t.Fatalf("the records from %d on come after %d", batch.First(), next)
		case next == 0:
			e.health.add(f, reported)
		}
		next = batch.End()
		if next == end {
			break
		}
	}
	if next == 0 || failed == 0 {
		t.Errorf("records up to %d, %d errors", next, failed)
	}
}
