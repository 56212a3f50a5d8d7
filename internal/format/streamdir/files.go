package streamdir

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
)

// Make is disk.MakeDirs for a new stream or a backup. An interrupted attempt may have made the deepest existing
// directory without syncing its name, and a power cut would then take everything below that directory.
func Make(fsys disk.FS, dir string) error {
	dir = filepath.Clean(dir)
	existing := dir
	for existing != filepath.Dir(existing) {
		if _, err := fsys.Stat(existing); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		existing = filepath.Dir(existing)
	}
	_ = fsys.SyncDir(filepath.Dir(existing)) // the parent of the user's own directory may be unreadable or read-only
	return disk.MakeDirs(fsys, dir)
}

// RemoveFiles unlinks the regular files of a directory that pick chooses, and the socket
// of a writer that has died. It returns how many names are left.
func RemoveFiles(fsys disk.FS, dir string, pick func(name string) bool) (left int, err error) {
	entries, err := fsys.ReadDir(dir)
	if err != nil {
		return 0, err
	}
	for _, e := range entries {
		stale := e.Socket && strings.TrimSuffix(e.Name, disk.TempSuffix) == metafile.ControlSocket
		if !stale && (!e.Regular || !pick(e.Name)) {
			left++
			continue
		}
		err := fsys.Remove(filepath.Join(dir, e.Name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // a reader has renamed its temporary file
			return left, err
		}
	}
	return left, nil
}

// CheckWhole checks all of a file and unmaps it again.
func CheckWhole(f *segment.File) error {
	defer f.Evict()
	return f.Check(context.Background())
}

// ReadDrops reads drops.json; none is an empty one.
func ReadDrops(fsys disk.FS, dir string, id [16]byte) (metafile.Drops, error) {
	path := filepath.Join(dir, metafile.DropsFile)
	b, err := Read(fsys, path, SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return metafile.Drops{ID: metafile.FormatID(id)}, nil
	}
	if err != nil {
		return metafile.Drops{}, err
	}
	d, err := metafile.DecodeDrops(path, b)
	if err == nil && d.ID != metafile.FormatID(id) {
		err = &disk.CorruptError{Path: path, Offset: -1, Field: "id", Err: metafile.ErrForeign}
	}
	return d, err
}

// WriteDrops replaces drops.json. Its errors are those of disk.Replace.
func WriteDrops(fsys disk.FS, dir string, d metafile.Drops) error {
	b, err := d.Encode()
	if err != nil {
		return err
	}
	return Replace(fsys, dir, metafile.DropsFile, disk.Content(b))
}
