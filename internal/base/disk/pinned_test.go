package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

// TestPinned: what an FS does within a pinned directory follows it to its new place,
// and after Unpin another directory at the path is an error.
func TestPinned(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("an open directory can't be renamed")
	}
	root := t.TempDir()
	dir, moved := filepath.Join(root, "s"), filepath.Join(root, "moved")
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ok(os.Mkdir(dir, 0o750))
	lock, err := OS().Lock(dir)
	ok(err)
	defer lock.Close()
	held, err := Pin(OS(), dir, lock)
	ok(err)
	ok(os.Rename(dir, moved))
	ok(os.Mkdir(dir, 0o750))

	in := func(name string) string { return filepath.Join(dir, name) }
	ok(Replace(held, in("b"), Content([]byte("bytes"))))
	ok(held.Mkdir(in("folder")))
	ok(Make(held, in("folder/c"), true, Content([]byte("c"))))
	ok(Make(held, in("a"), true, Content(nil)))
	ok(held.Remove(in("a")))
	sub, err := held.Lock(in("folder"))
	ok(err)
	ok(sub.Close())
	ok(held.SyncDir(in("folder")))
	entries, err := held.ReadDir(dir)
	ok(err)
	if len(entries) != 2 || entries[0].Name != "b" || entries[0].Size != 5 || !entries[1].Dir {
		t.Errorf("ReadDir = %+v, want b of 5 bytes and a folder", entries)
	}
	if e, err := held.Stat(in("b")); err != nil || e.Size != 5 {
		t.Errorf("Stat = %+v, %v", e, err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 0 {
		t.Errorf("the directory that took the path has %v, %v", left, err)
	}
	if _, err := held.Open(in("none")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Open of no file: %v", err)
	}
	ok(os.Symlink(filepath.Join(moved, "b"), filepath.Join(moved, "link")))
	for name, open := range map[string]func(string) (File, error){"OpenRW": held.OpenRW,
		"Create": held.Create} {
		if _, err := open(in("link")); err == nil {
			t.Errorf("%s follows a link", name)
		}
	}
	if err := held.Remove(dir); !errors.Is(err, ErrMoved) {
		t.Errorf("Remove of a directory that is elsewhere: %v, want ErrMoved", err)
	}

	Unpin(held)
	if _, err := held.Open(in("b")); !errors.Is(err, ErrMoved) {
		t.Errorf("Open after Unpin: %v, want ErrMoved", err)
	}
	ok(os.Remove(dir))
	ok(os.Rename(moved, dir))
	f, err := held.Open(in("b"))
	ok(err)
	ok(f.Close())
}
