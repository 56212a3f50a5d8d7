package volumetest

import (
	"io"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
)

// IgnoreCase returns a view of a file system that keeps the case of names and ignores it, as macOS and Windows do.
func IgnoreCase(fsys disk.FS) disk.FS { return folding{fsys} }

type folding struct{ disk.FS }

// real returns path in the spelling of the files that exist.
func (f folding) real(path string) string {
	dir, name := filepath.Dir(path), filepath.Base(path)
	if _, err := f.FS.Stat(path); err == nil || dir == path {
		return path
	}
	dir = f.real(dir)
	entries, _ := f.FS.ReadDir(dir) // the caller meets the error
	for _, e := range entries {
		if strings.EqualFold(e.Name, name) {
			name = e.Name
		}
	}
	return filepath.Join(dir, name)
}

func (f folding) Open(path string) (disk.File, error)       { return f.FS.Open(f.real(path)) }
func (f folding) OpenRW(path string) (disk.File, error)     { return f.FS.OpenRW(f.real(path)) }
func (f folding) Create(path string) (disk.File, error)     { return f.FS.Create(f.real(path)) }
func (f folding) Mkdir(path string) error                   { return f.FS.Mkdir(f.real(path)) }
func (f folding) Rename(from, to string) error              { return f.FS.Rename(f.real(from), f.real(to)) }
func (f folding) Remove(path string) error                  { return f.FS.Remove(f.real(path)) }
func (f folding) ReadDir(path string) ([]disk.Entry, error) { return f.FS.ReadDir(f.real(path)) }
func (f folding) Stat(path string) (disk.Entry, error)      { return f.FS.Stat(f.real(path)) }
func (f folding) SyncDir(path string) error                 { return f.FS.SyncDir(f.real(path)) }
func (f folding) Lock(dir string) (io.Closer, error)        { return f.FS.Lock(f.real(dir)) }
func (f folding) Free(path string) (int64, error)           { return f.FS.Free(f.real(path)) }
