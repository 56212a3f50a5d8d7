package stream

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/shapes"
)

// windowsFS locks a directory by a file in it, and cannot delete open files.
type windowsFS struct {
	disk.FS
	open map[string]bool
}

type closerFunc func() error

func (f closerFunc) Close() error { return f() }

func (w windowsFS) Lock(dir string) (io.Closer, error) {
	path := filepath.Join(dir, "LOCK")
	w.open[path] = true
	return closerFunc(func() error { delete(w.open, path); return nil }), os.WriteFile(path, nil, 0o600)
}

func (w windowsFS) InUse(path string) bool { return w.open[path] }

func (w windowsFS) Remove(path string) error {
	if w.open[path] {
		return errors.New("sharing violation")
	}
	return w.FS.Remove(path)
}

func TestRemoveWhereOpenFilesStay(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "fills")
	s := must[*Stream](t)(Create(dir, Options{Schema: shapes.FillSchema(), Capacity: 8}))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	fsys := windowsFS{disk.OS(), map[string]bool{filepath.Join(dir, "journal.0"): true}}
	if err := removeOn(fsys, dir, false); !errors.Is(err, disk.ErrInUse) {
		t.Fatalf("with a reader: %v", err)
	}
	if err := must[*Stream](t)(Open(dir, OpenOptions{})).Close(); err != nil {
		t.Fatal(err)
	}
	clear(fsys.open)
	if err := removeOn(fsys, dir, false); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the directory is still there: %v", err)
	}
}
