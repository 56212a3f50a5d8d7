package stream

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/volumetest"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
)

// onDisk makes a stream of stamped records in a directory of its own.
func onDisk(t *testing.T, mode Durability, capacity int, sizes ...int) (dir string, s *Stream) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "s")
	s = must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: capacity, Durability: mode}))
	t.Cleanup(func() { _ = s.Close() })
	put(t, s, sizes...)
	settle(t, s)
	return dir, s
}

// TestReaderNoticesRetention: a new snapshot shows what retention dropped although
// the writer has appended nothing since.
func TestReaderNoticesRetention(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			dir, s := onDisk(t, mode, 4, 4, 4, 4, 2)
			r := must[*Reader](t)(OpenReader(dir))
			defer r.Close()
			sees(t, r, 0, 14, "before")
			must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 8}, false))
			sees(t, r, 8, 14, "after retention, with an idle writer")
			n := must[*Snapshot](t)(r.Snapshot())
			defer n.Close()
			if d := n.Dropped(); len(d) != 1 || d[0].From != 0 || d[0].To != 8 {
				t.Errorf("Dropped = %v, want [0, 8)", d)
			}
		})
	}
}

// TestSnapshotClosedLast: what retention dropped is unlinked when the last snapshot of it
// is closed, although its stream was closed before.
func TestSnapshotClosedLast(t *testing.T) {
	dir, s := onDisk(t, Commit, 4, 4, 4, 2)
	n := must[*Snapshot](t)(s.Snapshot())
	if _, err := n.Get(nil, 1); err != nil {
		t.Fatal(err)
	}
	must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 8}, false))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, there := range []bool{true, false} {
		for _, first := range []uint64{0, 4} {
			if _, err := os.Stat(filepath.Join(dir, segment.Name(first))); (err == nil) != there {
				t.Errorf("segment %d: %v, want it there: %v", first, err, there)
			}
		}
		_ = n.Close() // a second time it is ErrClosed
	}
}

// TestReadUpToDurable: a reader that asks for it sees no record that a power loss
// can take, in any mode, alongside the writer and within its process.
func TestReadUpToDurable(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			dir, s := onDisk(t, mode, 64, 3)
			r := must[*Reader](t)(OpenReaderWith(dir, ReadOptions{UpTo: Durable}))
			defer r.Close()
			check := func(when string) {
				t.Helper()
				want := s.Cursors().Durable
				n := must[*Snapshot](t)(s.SnapshotWith(ReadOptions{UpTo: Durable}))
				defer n.Close()
				if n.End() != want {
					t.Errorf("%s: the stream's own snapshot ends at %d, want %d", when, n.End(), want)
				}
				sees(t, r, 0, want, when)
			}
			check("at first")
			if err := s.Sync(); err != nil {
				t.Fatal(err)
			}
			check("synced")
			came := make(chan Seq, 1)
			go func() {
				for b := range s.TailWith(t.Context(), 3, ReadOptions{UpTo: Durable}) {
					came <- b.End()
					return
				}
			}()
			put(t, s, 5)
			check("appended")
			if mode != Commit && s.Cursors().Durable != 3 {
				t.Fatalf("%d records are durable: the test shows nothing", s.Cursors().Durable)
			}
			if err := s.Sync(); err != nil {
				t.Fatal(err)
			}
			check("synced again")
			if end := <-came; end != 8 {
				t.Errorf("the tail's first batch ends at %d, want 8", end)
			}
		})
	}
}

// TestReaderFindsLaterDamage: a file that is cut within its last page is found by the
// next snapshot, a flipped bit by one that checks again.
func TestReaderFindsLaterDamage(t *testing.T) {
	const seq = 10
	for _, c := range []struct {
		name   string
		o      ReadOptions
		damage func(t *testing.T, path string)
	}{
		{"cut", ReadOptions{}, func(t *testing.T, path string) {
			e, err := os.Stat(path)
			if err == nil {
				err = os.Truncate(path, e.Size()-40)
			}
			if err != nil {
				t.Skipf("a mapped file can't be cut here: %v", err)
			}
		}},
		{"flipped", ReadOptions{Recheck: true}, func(t *testing.T, path string) {
			f := must[*os.File](t)(os.OpenFile(path, os.O_RDWR, 0))
			defer f.Close()
			var b [1]byte
			if _, err := f.ReadAt(b[:], segment.HeaderSize+8*seq); err != nil {
				t.Fatal(err)
			}
			b[0] ^= 1
			if _, err := f.WriteAt(b[:], segment.HeaderSize+8*seq); err != nil {
				t.Fatal(err)
			}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, _ := onDisk(t, Commit, 64, 64, 1)
			r := must[*Reader](t)(OpenReaderWith(dir, c.o))
			defer r.Close()
			sees(t, r, 0, 65, "before")
			c.damage(t, filepath.Join(dir, segment.Name(0)))
			n := must[*Snapshot](t)(r.Snapshot())
			defer n.Close()
			if rec, err := n.Get(nil, seq); !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrFault) {
				t.Errorf("record %d of a damaged file: %x, %v; want ErrCorrupt or ErrFault", seq, rec, err)
			}
			if _, err := n.Get(nil, 64); err != nil {
				t.Errorf("a record of another segment: %v", err)
			}
		})
	}
}

// TestReaderStreamChanged: when another stream takes the directory, the reader, its
// tail and its older snapshots say so, and give no record of the other.
func TestReaderStreamChanged(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot remove a stream that has a reader")
	}
	dir, s := onDisk(t, Commit, 4, 4, 4, 2)
	r := must[*Reader](t)(OpenReader(dir))
	defer r.Close()
	old := must[*Snapshot](t)(r.Snapshot())
	defer old.Close()
	c := must[*Consumer](t)(OpenConsumer(dir, "risk"))
	if err := errors.Join(c.Commit(3), s.Close(), Remove(dir)); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Snapshot(); !errors.Is(err, ErrNotFound) {
		t.Errorf("a snapshot of a removed stream: %v, want ErrNotFound", err)
	}
	other := must[*Stream](t)(Create(dir, Options{Schema: small(t), Capacity: 4}))
	defer other.Close()
	if _, _, err := other.Append(recs(small(t), 1, 8)); err != nil {
		t.Fatal(err)
	}
	settle(t, other)
	if _, err := r.Snapshot(); !errors.Is(err, ErrStreamChanged) {
		t.Errorf("a snapshot: %v, want ErrStreamChanged", err)
	}
	for b, err := range r.Tail(context.Background(), 0) {
		if !errors.Is(err, ErrStreamChanged) {
			t.Errorf("the tail yields %d records and %v, want ErrStreamChanged", b.Len(), err)
		}
		break
	}
	if rec, err := old.Get(nil, 1); !errors.Is(err, ErrStreamChanged) {
		t.Errorf("record 1 of the old snapshot: %x, %v; want ErrStreamChanged", rec, err)
	}
	if err := errors.Join(c.Commit(5), c.Hold(9)); !errors.Is(err, ErrStreamChanged) {
		t.Errorf("its consumer commits: %v, want ErrStreamChanged", err)
	}
	if cs := must[[]ConsumerInfo](t)(other.Consumers()); len(cs) != 0 {
		t.Errorf("the other stream has the consumers %+v", cs)
	}
}

// TestReaderOneBadFile: a file that can't be read keeps a reader from nothing but
// what is in that file.
func TestReaderOneBadFile(t *testing.T) {
	for _, name := range []string{metafile.CursorFile, metafile.DropsFile, segment.Name(4), "journal.0"} {
		t.Run(name, func(t *testing.T) {
			dir, s := onDisk(t, Commit, 4, 4, 4, 4, 4, 2)
			must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 4}, false))
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(dir, name)
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}
			if err := os.Mkdir(path, 0o700); err != nil { // opening it fails, whoever asks
				t.Fatal(err)
			}
			r := must[*Reader](t)(OpenReader(dir))
			defer r.Close()
			n := must[*Snapshot](t)(r.Snapshot())
			defer n.Close()
			for _, seq := range []Seq{9, 13} {
				if _, err := n.Get(nil, seq); err != nil {
					t.Errorf("record %d: %v", seq, err)
				}
			}
			// A journal may still have the records of the segment.
			if _, err := n.Get(nil, 5); err != nil && (name != segment.Name(4) || !errors.Is(err, ErrCorrupt)) {
				t.Errorf("record 5: %v", err)
			}
			if _, err := n.Get(nil, 1); !errors.Is(err, ErrDropped) && name != metafile.DropsFile {
				t.Errorf("a dropped record: %v", err)
			}
		})
	}
}

// TestStatsSayWhatIsMissing: figures come with the error of records whose file is damaged,
// and with how many records a failed sync has left in the journals.
func TestStatsSayWhatIsMissing(t *testing.T) {
	dead := killedInSync(t, syscall.EIO)
	r := must[*Reader](t)(OpenReaderOn(dead.FS(), "/s"))
	defer r.Close()
	if st := must[Stats](t)(r.Stats()); st.NextSeq != 3 || st.Unsynced != 2 || st.FilesErr != nil {
		t.Errorf("after the writer's death: next %d, %d unsynced, %v; want 3, 2, nil", st.NextSeq,
			st.Unsynced, st.FilesErr)
	}
	dir, s := onDisk(t, Commit, 16, 16, 16, 16, 1)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	flipIn(t, filepath.Join(dir, segment.Name(0)), 20) // the header
	r2 := must[*Reader](t)(OpenReader(dir))
	defer r2.Close()
	st := must[Stats](t)(r2.Stats())
	if !errors.Is(st.FilesErr, ErrCorrupt) && st.Records != 49 { // a journal may still have them
		t.Errorf("%d records of 49, and %v", st.Records, st.FilesErr)
	}
}

// TestConsumersStayInside: a link named consumers leads no file out of the stream.
func TestConsumersStayInside(t *testing.T) {
	dir, _ := onDisk(t, Commit, 4, 4)
	outside := t.TempDir()
	volumetest.Symlink(t, outside, filepath.Join(dir, metafile.Consumers))
	c := must[*Consumer](t)(OpenConsumer(dir, "risk"))
	if err := c.Commit(1); err == nil {
		t.Error("a consumer went through a link")
	}
	if names := must[[]os.DirEntry](t)(os.ReadDir(outside)); len(names) != 0 {
		t.Errorf("%v was written outside", names)
	}
}
