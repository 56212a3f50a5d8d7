package segment_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/segment"
)

// TestCheckCut: each reader hears once more that a mapped file was cut within its
// last page, where the missing bytes read as zeros instead of faulting.
func TestCheckCut(t *testing.T) {
	longtest.NotEmulated(t, longtest.TruncatesMapping)
	for _, layout := range []segment.Layout{segment.Columns, segment.Rows, segment.Packed} {
		t.Run(layout.String(), func(t *testing.T) {
			s := fillSchema(t)
			image, h := encode(t, segment.Meta{Schema: s}, layout, randomRows(s, newRand(3), 0, 1000, true))
			path := filepath.Join(t.TempDir(), segment.Name(0))
			if err := os.WriteFile(path, image, 0o600); err != nil {
				t.Fatal(err)
			}
			f, err := segment.Open(path, s, h.Tag)
			if err != nil {
				t.Fatal(err)
			}
			defer f.Evict()
			if _, err := f.Acquire(); err != nil {
				t.Fatal(err)
			}
			defer f.Release()
			if err := f.CheckCut(1); err != nil {
				t.Fatalf("an unchanged file: %v", err)
			}
			if err := os.Truncate(path, int64(len(image))-100); err != nil {
				t.Skipf("a mapped file can't be cut here: %v", err)
			}
			if err := f.CheckCut(1); err != nil {
				t.Errorf("the same reader is answered twice: %v", err)
			}
			if err := f.CheckCut(2); !errors.Is(err, segment.ErrShort) && !errors.Is(err, disk.ErrFault) {
				t.Errorf("the next reader of a file that was cut: %v, want ErrShort or ErrFault", err)
			}
		})
	}
}

// TestUnchecked: what changed after a column's first check is found through an
// unchecked File, and only there.
func TestUnchecked(t *testing.T) {
	f, fsys := open(t, 1000)
	if g, err := f.Acquire(); err != nil || g.Check(0) != nil {
		t.Fatal(err)
	}
	defer f.Release()
	fsys.data[segment.HeaderSize+8*1000+64+5] ^= 1 // within px, whatever its padding
	again := f.Unchecked()
	defer again.Evict()
	g, err := again.Acquire()
	if err != nil {
		t.Fatal(err)
	}
	defer again.Release()
	if err := g.Check(0); !errors.Is(err, segment.ErrCorrupt) {
		t.Errorf("a bit flipped after the first check: %v, want ErrCorrupt", err)
	}
}
