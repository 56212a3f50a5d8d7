package tier

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// TestPacked: packed segments are uploaded, dropped here, read from the bucket, healed and
// restored as others are.
func TestPacked(t *testing.T) {
	m := new(storetest.Memory)
	dir := newStreamOf(t, 1536, stream.Options{Schema: fills, Capacity: 256, Durability: stream.Os,
		Layout: segment.Packed})
	names, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	if err != nil || len(names) != 6 {
		t.Fatalf("%v, %v", names, err)
	}
	slices.Sort(names)
	for _, name := range names {
		b, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if h, err := segment.DecodeHeader(b); err != nil || h.Layout() != segment.Packed {
			t.Fatalf("%s: %v, %v", name, h.Layout(), err)
		}
	}
	tr, s := tiered(t, dir, 700, m)
	snap, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	wantRecords(t, snap, 1536)
	if err := errors.Join(snap.Close(), s.Close()); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Truncate(names[3], 100), os.Remove(names[4])); err != nil {
		t.Fatal(err)
	}
	if r, err := tr.Heal(t.Context(), false); err != nil || len(r.Healed) != 2 {
		t.Fatalf("%+v, %v", r, err)
	}
	list, err := Streams(t.Context(), m, Options{})
	if err != nil || len(list) != 1 {
		t.Fatalf("%+v, %v", list, err)
	}
	dest := filepath.Join(t.TempDir(), "restored")
	if _, err := Restore(t.Context(), m, list[0].ID, dest, Options{}); err != nil {
		t.Fatal(err)
	}
	wantSame(t, dir, dest)
}
