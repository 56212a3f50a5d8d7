// Package streamtest opens streams on a file system that a test chooses, such as a simulated disk.
package streamtest

import (
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// Create is stream.Create on fsys.
func Create(fsys disk.FS, dir string, o stream.Options) (*stream.Stream, error) {
	o.FS = fsys
	return stream.Create(dir, o)
}

// Open is stream.Open on fsys.
func Open(fsys disk.FS, dir string, o stream.OpenOptions) (*stream.Stream, error) {
	o.FS = fsys
	return stream.Open(dir, o)
}

// OpenReader is stream.OpenReader on fsys.
func OpenReader(fsys disk.FS, dir string) (*stream.Reader, error) {
	return stream.OpenReaderWith(dir, stream.ReadOptions{FS: fsys})
}

// Alter is stream.Alter on fsys.
func Alter(fsys disk.FS, dir string, c stream.Change, o stream.OpenOptions) (stream.Info, error) {
	o.FS = fsys
	return stream.Alter(dir, c, o)
}
