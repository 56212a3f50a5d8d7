package stream

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// savingFS gives a temporary file its final name just after its folder was listed.
type savingFS struct {
	disk.FS
	file string
}

func (s savingFS) ReadDir(dir string) ([]disk.Entry, error) {
	entries, err := s.FS.ReadDir(dir)
	if dir == filepath.Dir(s.file) {
		_ = os.Rename(s.file+disk.TempSuffix, s.file) // only the first listing finds it
	}
	return entries, err
}

func TestRemoveWhileAReaderSavesACatalogue(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	s := must[*Stream](t)(Create(dir, Options{Schema: stampSchema, Capacity: 8}))
	file := filepath.Join(dir, metafile.Tier, "catalogue")
	err := errors.Join(s.Close(), os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file+disk.TempSuffix, nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	if err := remove(savingFS{disk.OS(), file}, dir); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the directory is left: %v", err)
	}
}
