// Package jsonfile keeps small JSON files in a stream's directory: what ledgerctl
// knows of it and the engine does not need. Each is checksummed, and replaced
// in one step, so that a reader sees the old content or the new one.
//
// Whoever writes holds the stream's lock; reading needs none.
package jsonfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// Encode returns v, which must be a struct with members, as a file's content.
func Encode(v any) ([]byte, error) { return metafile.EncodeSidecar(v) }

// Decode reads what Encode wrote into v. Errors: stream.ErrCorrupt, and stream.ErrVersion
// for a file of a later release. path is for them only.
func Decode(path string, b []byte, v any) error { return metafile.DecodeSidecar(path, b, v) }

// Read reads the file name of the stream in dir into v, and reports whether it is
// there. Its errors are those of Decode, and the disk's.
func Read(dir, name string, v any) (ok bool, err error) {
	path := filepath.Join(dir, name)
	f, err := disk.OS().Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer f.Close()
	n, err := f.Size()
	if err == nil && n > metafile.SidecarMax {
		err = fmt.Errorf("%d bytes are too many", n)
	}
	if err != nil {
		return false, fmt.Errorf("%s: %w", path, err)
	}
	b := make([]byte, n)
	if _, err := f.ReadAt(b, 0); err != nil && err != io.EOF {
		return false, fmt.Errorf("%s: %w", path, err)
	}
	err = Decode(path, b, v)
	return err == nil, err
}

// Write replaces the file name of the stream in dir. It is on disk when Write
// returns nil; after an error the old content is there, or the new one.
func Write(dir, name string, v any) error { return WriteOn(disk.OS(), dir, name, v) }

// WriteOn is Write through a writer's file system.
func WriteOn(fsys disk.FS, dir, name string, v any) error {
	b, err := Encode(v)
	if err != nil {
		return err
	}
	return streamdir.Replace(fsys, dir, name, disk.Content(b))
}
