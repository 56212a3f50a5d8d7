package faults

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// Cases that the campaign has found, each as small as it could be made.

// fill appends batches of the given sizes.
func fill(t testing.TB, s *stream.Stream, sizes ...int) {
	t.Helper()
	for _, n := range sizes {
		end := s.Cursors().Appended
		if _, _, err := s.AppendAt(end, Batch(uint64(end), n)); err != nil {
			t.Fatal(err)
		}
	}
}

// await waits until a name is there, or is not there.
func await(t testing.TB, path string, there bool) {
	t.Helper()
	poll.Until(t, fmt.Sprintf("%s is there: %t", path, there), func() bool {
		_, err := os.Stat(path)
		return there == !errors.Is(err, fs.ErrNotExist)
	})
}

// TestSyncAlongsideRetention: a Sync of an Os stream that finds a file gone which
// retention has taken meanwhile has not failed.
func TestSyncAlongsideRetention(t *testing.T) {
	dir := filepath.Join(scratch(t), "s")
	var s *stream.Stream
	var once sync.Once
	fsys := Hooked(disk.OS(), func(op, path string) {
		if op == "open" && strings.HasSuffix(path, ".seg") {
			once.Do(func() {
				dropped, err := s.Retain(retention.Policy{BeforeSeq: 16}, false)
				if err != nil || len(dropped) != 2 {
					t.Errorf("retain: %v, %v", dropped, err)
				}
			})
		}
	})
	s, err := createOn(fsys, dir, stream.Options{Schema: Schema(), Capacity: Capacity, Durability: stream.Os})
	check(t, err)
	fill(t, s, 8, 8, 8, 3)
	// The sealer has ended: retention, within the sync here, would wait for it.
	poll.Until(t, "all full segments are sealed", func() bool {
		st, err := s.Stats()
		check(t, err)
		return st.Sealing == 0
	})
	check(t, s.Sync())
	fill(t, s, 2)
	if _, err := os.Stat(filepath.Join(dir, "00000000000000000000.seg")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("nothing was dropped: %v", err)
	}
	check(t, s.Close())
}

// TestReaderAfterSealedHalf: after a power loss a sealed file may be all that
// proves a batch of a Commit stream to be durable whose end is in a journal. A
// reader sees the whole batch. It sees a later one only if it has confirmed that
// on the device, and the next writer then keeps it.
func TestReaderAfterSealedHalf(t *testing.T) {
	for _, sizes := range [][]int{{5, 6}, {5, 16}, {8}, {5, 6, 1}, {5, 3, 1}} {
		dir := filepath.Join(scratch(t), "s")
		s, err := stream.Create(dir, stream.Options{Schema: Schema(), Capacity: Capacity})
		check(t, err)
		fill(t, s, sizes...)
		sealed, want := 0, 0 // of the batch that the last sealed record is of, the end
		for _, n := range sizes {
			sealed += n
		}
		for _, n := range sizes {
			if want < sealed/Capacity*Capacity {
				want += n
			}
		}
		await(t, filepath.Join(dir, segmentName(sealed/Capacity*Capacity-Capacity)), true)
		after := filepath.Join(scratch(t), "after")
		copyFiles(t, after, dir)
		check(t, s.Close())
		forget(t, after)
		writer, err := disk.OS().Lock(after)
		check(t, err)
		r, err := stream.OpenReader(after)
		check(t, err)
		n, err := r.Snapshot()
		check(t, err)
		end := int(n.End())
		isWhole := end == want || end == sealed
		if err := Read(n, false, nil); err != nil || !isWhole {
			t.Errorf("%v: the reader's end is %d, want %d or %d: %v", sizes, end, want, sealed, err)
		}
		check(t, n.Close())
		check(t, r.Close())
		check(t, writer.Close())

		s, err = stream.Open(after, stream.OpenOptions{})
		check(t, err)
		n, err = s.Snapshot()
		check(t, err)
		if int(n.End()) < end {
			t.Errorf("%v: recovery ends at %d, and the reader has shown %d records", sizes, n.End(), end)
		}
		check(t, errors.Join(n.Close(), s.Close()))
	}
}

// TestReopenAlongsideForks: a process that is being forked has copies of all
// descriptors. They don't keep a stream locked that was closed.
func TestReopenAlongsideForks(t *testing.T) {
	dir := filepath.Join(scratch(t), "s")
	s, err := stream.Create(dir, stream.Options{Schema: Schema(), Capacity: Capacity, Durability: stream.Os})
	check(t, err)
	stop := make(chan struct{})
	var forks sync.WaitGroup
	for range 2 {
		forks.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
					_ = exec.Command(os.Args[0], "-test.list=^$").Run()
				}
			}
		})
	}
	defer forks.Wait()
	defer close(stop)
	for i := range longtest.Short(50, 200) {
		check(t, s.Close())
		if s, err = stream.Open(dir, stream.OpenOptions{}); err != nil {
			t.Fatalf("open %d: %v", i, err)
		}
	}
	check(t, s.Close())
}

// forget takes away what is never synced: marks and the cursors page.
func forget(t testing.TB, dir string) {
	t.Helper()
	check(t, os.Truncate(filepath.Join(dir, "cursors"), 0))
	for n := range journal.Ring {
		path := filepath.Join(dir, journal.Name(n))
		b, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		check(t, err)
		h, ok, err := journal.DecodeHeaders(b)
		check(t, err)
		if !ok {
			continue
		}
		scan, err := journal.Read(n, bytes.Clone(b), h, Capacity)
		check(t, err)
		clear(b[scan.Stop : scan.Stop+journal.FrameSize])
		check(t, os.WriteFile(path, b, 0o640))
	}
}
