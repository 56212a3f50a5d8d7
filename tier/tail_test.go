package tier

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// newLive makes a stream that is open, with its first upload done, and records that aren't sealed.
func newLive(t testing.TB, m *storetest.Memory, records int) (*Tier, *stream.Stream) {
	t.Helper()
	dir := newStream(t, 16)
	s, err := stream.Open(dir, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	tr := openTier(t, dir, m, Options{Sync: s.Sync, Patience: -1})
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	appendRecords(t, s, records, 7)
	return tr, s
}

// restoreAll restores the stream of a bucket on an empty machine, and checks all its records.
func restoreAll(t testing.TB, m *storetest.Memory, id string, end int) *stream.Stream {
	t.Helper()
	dest := filepath.Join(t.TempDir(), "restored")
	r, err := Restore(t.Context(), m, id, dest, Options{})
	if err != nil || int(r.End) != end {
		t.Fatalf("%+v, %v, want records up to %d", r, err, end)
	}
	report, err := verify.Stream(t.Context(), dest)
	if err != nil || len(report.Problems) > 0 {
		t.Fatalf("the restored stream: %+v, %v", report.Problems, err)
	}
	s, err := stream.Open(dest, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	snap, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snap.Close()
	wantRecords(t, snap, end)
	return s
}

// TestTail: a machine that is lost costs no more than the records since the last shipping. What a
// producer sends again, as it has heard no answer, gets the first one. Once the records are sealed
// and uploaded the pieces don't count, and go.
func TestTail(t *testing.T) {
	m := new(storetest.Memory)
	tr, s := newLive(t, m, 3)
	ship := func(want int) {
		t.Helper()
		for range 2 { // without news nothing is stored
			if end, err := tr.ShipTail(t.Context()); err != nil || int(end) != want {
				t.Fatalf("up to %d, %v, want %d", end, err, want)
			}
		}
	}
	ship(19)
	rec := make([]byte, fills.Width())
	_ = fills.PutInt(rec, 0, 10_000+19*7) // as appendRecords has it
	_ = fills.PutUint(rec, 1, 2)
	who := stream.ProducerID{1}
	first, _, err := s.AppendOnce(who, 1, rec)
	if err != nil {
		t.Fatal(err)
	}
	ship(20)
	appendRecords(t, s, 1, 7) // this one is lost
	copied := restoreAll(t, m, tr.id(), 20)
	if again, _, err := copied.AppendOnce(who, 1, rec); err != nil || again != first {
		t.Errorf("a batch that is sent again has %d, %v, want %d", again, err, first)
	}
	if err := s.Seal(); err != nil {
		t.Fatal(err)
	}
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	ship(21)
	restoreAll(t, m, tr.id(), 21)
	m.Tick(2 * time.Hour)
	appendRecords(t, s, 8, 7)
	if err := s.Seal(); err != nil {
		t.Fatal(err)
	}
	if _, err := tr.Upload(t.Context()); err != nil {
		t.Fatal(err)
	}
	appendRecords(t, s, 1, 7)
	ship(30)
	n := 0
	for key := range m.Objects() {
		if strings.Contains(key, "/"+tailPrefix) {
			n++
		}
	}
	if n != 1 {
		t.Errorf("%d pieces are left, want the newest", n)
	}
	restoreAll(t, m, tr.id(), 30)
}

// TestTailKilled: whoever ships dies at each request in turn, before it arrives or before its
// answer does, and goes on: no record is missing, or there twice.
func TestTailKilled(t *testing.T) {
	longtest.Slow(t)
	for _, fate := range []storetest.Fate{storetest.Lost, storetest.Done} {
		for k := 0; ; k++ {
			m := new(storetest.Memory)
			tr, s := newLive(t, m, 2)
			begun := m.Requests()
			m.Decide = func(n int, _, _ string) storetest.Fate {
				switch {
				case n < begun+k:
					return storetest.Fine
				case n == begun+k:
					return fate
				}
				return storetest.Lost
			}
			_, err := tr.ShipTail(t.Context())
			m.Decide = nil
			if err == nil && m.Requests() <= begun+k {
				break
			}
			appendRecords(t, s, 2, 7)
			next := openTier(t, tr.dir, m, Options{Sync: s.Sync})
			if end, err := next.ShipTail(t.Context()); err != nil || end != 20 {
				t.Fatalf("after a death at request %d: %d, %v", k, end, err)
			}
			restoreAll(t, m, tr.id(), 20)
		}
	}
}

// TestTailForked: a copy with the same owner that has other records, or fewer, stores nothing.
func TestTailForked(t *testing.T) {
	m := new(storetest.Memory)
	tr, s := newLive(t, m, 0)
	clone := filepath.Join(t.TempDir(), "clone")
	stream.Internal(access.Key{}).AwaitIdle(s)
	if err := os.CopyFS(clone, os.DirFS(tr.dir)); err != nil {
		t.Fatal(err)
	}
	hideOriginal(t, clone)
	appendRecords(t, s, 4, 7)
	if _, err := tr.ShipTail(t.Context()); err != nil {
		t.Fatal(err)
	}
	other, err := stream.Open(clone, stream.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	for _, n := range []int{2, 6} { // fewer, and then others
		appendRecords(t, other, n, 11)
		two := openTier(t, clone, m, Options{Sync: other.Sync})
		if _, err := two.ShipTail(t.Context()); !errors.Is(err, ErrForked) {
			t.Errorf("%d records: %v, want ErrForked", n, err)
		}
		if _, err := two.Upload(t.Context()); !errors.Is(err, ErrForked) {
			t.Errorf("an upload of %d records: %v, want ErrForked", n, err)
		}
	}
	restoreAll(t, m, tr.id(), 20)
}
