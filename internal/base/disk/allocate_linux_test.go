//go:build !portable

package disk

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// TestAllocate: a file has the size and the bytes that were written to it, whether its blocks were
// asked for before or not; asking changes no size.
func TestAllocate(t *testing.T) {
	for _, n := range []int{allocateFrom - 1, allocateFrom, allocateFrom + 1} {
		want := bytes.Repeat([]byte{1, 2, 3}, n/3+1)[:n]
		path := filepath.Join(t.TempDir(), "file")
		if err := Make(OS(), path, true, Content(want)); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%d bytes came back as %d others: %v", n, len(got), err)
		}
	}
	path := filepath.Join(t.TempDir(), "empty")
	f, err := OS().Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	o := f.(*osFile)
	o.allocate(allocateFrom)
	var s unix.Stat_t
	if err := unix.Stat(path, &s); err != nil || s.Size != 0 {
		t.Errorf("with blocks of its own an empty file has %d bytes: %v", s.Size, err)
	}
	if ext4 := o.system() == unix.EXT4_SUPER_MAGIC; ext4 != (s.Blocks*512 >= allocateFrom) {
		t.Errorf("on ext4 %v: %d blocks", ext4, s.Blocks)
	}
}
