package stream

import (
	"errors"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
)

// reserveSize is how much a stream keeps back, bytes. A clean close needs no
// space, but dropping segments does, to name them in drops.json first: without
// a reserve a disk that is full could not be emptied.
const reserveSize = 64 << 10

// keepReserve makes the reserve if it is not there. A disk on which it doesn't
// fit does without.
func keepReserve(fsys disk.FS, dir string) {
	path := filepath.Join(dir, metafile.Reserve)
	if _, err := fsys.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return
	}
	_ = disk.Make(fsys, path, false, disk.Zeros(reserveSize))
}

// saveDrops is writeDrops, using up the reserve on a full disk.
func saveDrops(fsys disk.FS, dir string, d metafile.Drops) error {
	err := writeDrops(fsys, dir, d)
	if _, final := errors.AsType[*disk.SyncDirError](err); final || !errors.Is(err, ErrNoSpace) {
		return err
	}
	if fsys.Remove(filepath.Join(dir, metafile.Reserve)) != nil {
		return err
	}
	// What was removed is free for certain when the directory is synced.
	if err := disk.SyncNames(fsys, dir); err != nil {
		return err
	}
	return writeDrops(fsys, dir, d)
}
