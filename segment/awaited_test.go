package segment_test

import (
	"testing"

	"example.com/ledger/segment"
)

func askAhead(t *testing.T, f *segment.File) {
	t.Helper()
	g, err := f.Acquire()
	if err != nil {
		t.Fatal(err)
	}
	g.Ahead([]int{segment.TimeField})
	f.Release()
}

// A scan asks for 16 files ahead under a limit of 2. Each must still be mapped when its turn comes.
func TestFilesAskedForAheadAreMappedOnce(t *testing.T) {
	if segment.Eager {
		t.Skip("this build keeps no unused mappings")
	}
	defer segment.LimitMaps(segment.LimitMaps(1))
	segment.LimitMaps(2)
	const ahead = 16
	files := make([]*segment.File, 60)
	for i := range files {
		files[i], _ = open(t, 5)
	}
	for i, f := range files {
		askAhead(t, f)
		if i < ahead {
			continue
		}
		if !files[i-ahead].Mapped() {
			t.Fatalf("file %d was unmapped before it was read", i-ahead)
		}
		if _, err := acquireRows(files[i-ahead]); err != nil {
			t.Fatal(err)
		}
		if n := segment.Maps(); n > ahead+2 {
			t.Fatalf("%d mappings at file %d", n, i)
		}
	}
	for _, f := range files[len(files)-ahead:] {
		if _, err := acquireRows(f); err != nil {
			t.Fatal(err)
		}
	}
	if n := segment.Maps(); n > 2 {
		t.Errorf("%d mappings after the last file was read", n)
	}
	// Scans that end early leave theirs behind.
	for _, f := range files {
		askAhead(t, f)
	}
	if n := segment.Maps(); n > 2+32+1 {
		t.Errorf("%d mappings", n)
	}
}
