package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"testing"
)

// TestHeldDirectory: in a pinned directory ReadHead and List return what they return by its path,
// whatever is there, and after Unpin they are at the path again.
func TestHeldDirectory(t *testing.T) {
	root := t.TempDir()
	dir := filepath.Join(root, "s")
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ok(os.MkdirAll(filepath.Join(dir, "folder"), 0o750))
	for name, content := range map[string]string{"long": "0123456789", "short": "01", "empty": ""} {
		ok(os.WriteFile(filepath.Join(dir, name), []byte(content), 0o640))
	}
	names := []string{"long", "short", "empty", "folder", "none"}
	if runtime.GOOS != "windows" {
		ok(os.Symlink("long", filepath.Join(dir, "link")))
	}
	lock, err := OS().Lock(dir)
	ok(err)
	defer lock.Close()
	held, err := Pin(OS(), dir, lock)
	ok(err)
	defer Unpin(held)

	for _, name := range names {
		path := filepath.Join(dir, name)
		var want, got [4]byte
		n, size, err := ReadHead(OS(), path, want[:])
		n2, size2, err2 := ReadHead(held, path, got[:])
		if n != n2 || size != size2 || got != want || (err == nil) != (err2 == nil) ||
			errors.Is(err, fs.ErrNotExist) != errors.Is(err2, fs.ErrNotExist) {
			t.Errorf("%s: %d of %d bytes, %q, %v; want %d of %d, %q, %v", name, n2, size2, got, err2, n, size, want, err)
		}
	}
	want, err := List(OS(), dir)
	ok(err)
	got, err := List(held, dir)
	ok(err)
	for _, entries := range [][]Entry{want, got} {
		for i := range entries {
			entries[i].Size, entries[i].ID = 0, 0
		}
	}
	if len(want) < 4 || !reflect.DeepEqual(got, want) {
		t.Errorf("List = %+v, want %+v", got, want)
	}
	if runtime.GOOS == "windows" {
		return // an open directory can't be renamed
	}
	ok(os.Rename(dir, filepath.Join(root, "moved")))
	if n, _, err := ReadHead(held, filepath.Join(dir, "long"), make([]byte, 4)); n != 4 || err != nil {
		t.Errorf("in a directory that was renamed: %d bytes, %v", n, err)
	}
	ok(os.Mkdir(dir, 0o750))
	Unpin(held)
	if _, _, err := ReadHead(held, filepath.Join(dir, "long"), make([]byte, 4)); !errors.Is(err, ErrMoved) {
		t.Errorf("after Unpin: %v, want ErrMoved", err)
	}
	if _, err := List(held, dir); !errors.Is(err, ErrMoved) {
		t.Errorf("List after Unpin: %v, want ErrMoved", err)
	}
}
