package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/stream"
)

// TestBackup: copies of two streams that are written in turn, made while they are, belong together;
// a new cluster goes on with them, and knows the producers and consumers.
func TestBackup(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	id := stream.ProducerID{3}
	for _, name := range []string{"orders", "fills"} {
		if err := b.leader().Create(b.ctx, name, StreamOptions{Schema: orders, Capacity: 64}); err != nil {
			t.Fatal(err)
		}
	}
	done := make(chan error, 1)
	stop := make(chan struct{})
	go func() {
		for i := 0; ; i++ {
			for _, name := range []string{"orders", "fills"} {
				if _, _, err := b.nodes[0].AppendWith(b.ctx, name, records(i, 1), AppendOptions{Producer: id, Number: uint64(i + 1)}); err != nil {
					done <- err
					return
				}
			}
			select {
			case <-stop:
				done <- nil
				return
			default:
			}
		}
	}()
	dest := filepath.Join(t.TempDir(), "copy")
	var last BackupReport
	for last.Streams["fills"].EndSeq < 200 {
		r, err := backUp(b.ctx, b.dirs[0], dest)
		if err != nil {
			t.Fatal(err)
		}
		if len(r.Streams) == 2 && r.Streams["orders"].EndSeq-r.Streams["fills"].EndSeq > 1 {
			t.Fatalf("entry %d: %d orders and %d fills", r.Index, r.Streams["orders"].EndSeq, r.Streams["fills"].EndSeq)
		}
		last = r
	}
	close(stop)
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	b.ok(restoring.InPlace(b.ctx, dest))
	n, err := Create(dest, Options{Listen: "127.0.0.1:0", logBytes: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	if _, err := n.Lead(b.ctx); err != nil {
		t.Fatal(err)
	}
	end := last.Streams["fills"].EndSeq
	again := AppendOptions{Producer: id, Number: uint64(end)}
	first, _, err := n.AppendWith(b.ctx, "fills", records(int(end)-1, 1), again)
	if err != nil || first != end-1 {
		t.Errorf("the last batch comes again: %d, %v; want %d", first, err, end-1)
	}
	if _, err := backUp(b.ctx, t.TempDir(), dest); !errors.Is(err, ErrNoCluster) {
		t.Errorf("a directory without a node: %v", err)
	}
}

// TestBackupInterrupted: after a backup that ended in the middle some streams are newer than others. No
// cluster is made of them, until another one has ended.
func TestBackupInterrupted(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 1)
	dest := filepath.Join(t.TempDir(), "some", "copy")
	journal := filepath.Join(dest, "fills", "journal.0")
	for i := range 3 {
		for _, name := range []string{"fills", "orders"} {
			if i == 0 {
				if err := b.leader().Create(b.ctx, name, StreamOptions{Schema: orders, Capacity: 64}); err != nil {
					t.Fatal(err)
				}
			}
			if _, _, err := b.leader().Append(b.ctx, name, records(i, 1)); err != nil {
				t.Fatal(err)
			}
		}
		b.stop(0) // with a checkpoint
		b.start(0)
		if i == 1 { // one of the copies was opened for writing
			if err := os.WriteFile(journal, nil, 0o640); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := backUp(b.ctx, b.dirs[0], dest); (err != nil) != (i == 1) {
			t.Fatalf("backup %d: %v", i, err)
		}
		if i != 1 {
			continue
		}
		if end := endOfCopy(b.nodes[0].fsys, filepath.Join(dest, "orders")); end != 2 {
			t.Errorf("the stream after the one that failed ends at %d, want 2", end)
		}
		if _, err := Create(dest, Options{Listen: "127.0.0.1:0"}); !errors.Is(err, ErrExists) {
			t.Fatalf("a cluster of streams of different times: %v", err)
		}
		if err := os.Remove(journal); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(b.leader().Remove(b.ctx, "fills"), b.leader().Create(b.ctx, "fills", StreamOptions{Schema: orders})); err != nil {
		t.Fatal(err)
	}
	b.stop(0)
	b.start(0)
	if r, err := backUp(b.ctx, b.dirs[0], dest); err != nil || len(r.Older) != 1 || endOfCopy(b.nodes[0].fsys, r.Older[0]) != 3 {
		t.Errorf("another stream has the name of one in the copy: %v, %v", r.Older, err)
	}
	b.ok(restoring.InPlace(b.ctx, dest))
	n, err := Create(dest, Options{Listen: "127.0.0.1:0", logBytes: 1 << 20})
	if err == nil {
		err = n.Close()
	}
	if err != nil {
		t.Error(err)
	}
}

// A restore can name the streams that an interrupted backup lacks only if they are listed.
func TestBackupListsStreamsBeforeCopying(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 1)
	if err := b.leader().Create(b.ctx, "fills", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := b.leader().Append(b.ctx, "fills", records(0, 1)); err != nil {
		t.Fatal(err)
	}
	b.stop(0) // with a checkpoint
	interrupted, cancel := context.WithCancel(b.ctx)
	cancel()
	dest := t.TempDir()
	if _, err := BackupWith(interrupted, b.dirs[0], dest, BackupOptions{Stale: true}); !errors.Is(err, context.Canceled) {
		t.Fatalf("the backup: %v", err)
	}
	if c, err := backup.ReadContents(dest); err != nil || c.Streams["fills"] == "" {
		t.Errorf("the backup lists %v: %v", c.Streams, err)
	}
}

// TestBackupDiverged: nobody backs up records that a majority doesn't have.
func TestBackupDiverged(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	b.fill("orders", 0, new(uint64), 10)
	b.await("its files are reported", func() bool {
		reported := false
		_ = n.look(b.ctx, func(s *state.State) error { _, reported = s.Stream("orders").Sum(0); return nil })
		return reported
	})
	rot(t, filepath.Join(b.dirs[0], "orders", "00000000000000000000.seg")) // and no other node has a good one
	report := state.Report{Node: 1, Files: []state.FileSum{{First: 0, Sum: 1}}}
	if err := n.logReport(b.ctx, 1, question{Op: opSums, Number: 1, Report: &report}); err != nil {
		t.Fatal(err)
	}
	if err := n.look(b.ctx, func(*state.State) error { e, err := n.current(b.ctx); e.applier.checkpoint(true); return err }); err != nil {
		t.Fatal(err)
	}
	b.await("a backup is refused", func() bool {
		_, err := backUp(b.ctx, b.dirs[0], t.TempDir())
		return errors.Is(err, ErrDiverged)
	})
}
