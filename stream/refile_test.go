package stream

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A lateSealsFS lets no segment get its name until a channel is closed. So no journal is used again before then.
type lateSealsFS struct {
	disk.FS
	until chan struct{}
}

func (f lateSealsFS) Rename(from, to string) error {
	if filepath.Ext(to) == filepath.Ext(segment.Name(0)) {
		<-f.until
	}
	return f.FS.Rename(from, to)
}

func hasReadyJournal(s *Stream) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.ring.ready) > 0
}

// TestFileGoneAfterClose: where a sealed file was taken away from a closed stream, a journal may
// still have its records. They come back in their place, and stay there when they are sealed.
func TestFileGoneAfterClose(t *testing.T) {
	const capacity, records = 8, 24
	for _, gone := range []uint64{0, 8} {
		dir, appended := filepath.Join(t.TempDir(), "s"), make(chan struct{})
		s, err := createOn(lateSealsFS{disk.OS(), appended}, dir, Options{Schema: stampSchema, Capacity: capacity})
		if err != nil {
			t.Fatal(err)
		}
		for i := range records {
			if i == records-1 { // or the last roll could wait for a journal that the sealer frees
				poll.Until(t, "the next journal", func() bool { return hasReadyJournal(s) })
			}
			rec := make([]byte, stampSchema.Width())
			schema.PutTime(rec, int64(i))
			if _, _, err := s.Append(rec); err != nil {
				t.Fatal(err)
			}
		}
		close(appended)
		if err := s.Seal(); err != nil { // waits for the files
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if err := os.Remove(filepath.Join(dir, segment.Name(gone))); err != nil {
			t.Fatal(err)
		}
		replayed := 0
		for range 2 {
			if s, err = Open(dir, OpenOptions{}); err != nil {
				t.Fatalf("without %d: %v", gone, err)
			}
			replayed += int(s.Report().Replayed) + s.Report().Resealed
			if err := s.Seal(); err != nil {
				t.Fatal(err)
			}
			n, err := s.Snapshot()
			if err != nil {
				t.Fatal(err)
			}
			if lost := len(s.Report().Lost); n.First() != 0 || n.End() != records || lost > 0 {
				t.Errorf("without %d the stream has [%d, %d), and %d losses", gone, n.First(), n.End(), lost)
			}
			for seq := range Seq(records) {
				if rec, err := n.Get(nil, seq); err != nil || schema.Time(rec) != int64(seq) {
					t.Errorf("without %d: record %d: %v, %v", gone, seq, rec, err)
				}
			}
			if err := n.Close(); err != nil {
				t.Fatal(err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
		if replayed == 0 {
			t.Errorf("no journal had the records of file %d", gone)
		}
	}
}
