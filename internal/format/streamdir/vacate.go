package streamdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// A Rule reports whether a file may be overwritten. Its error is that of reading the file.
type Rule func(disk.Entry) (replaceable bool, err error)

// Vacate prepares name, relative to the stream directory dir, for writing. It quarantines
// what has that name unless the rule accepts it, and returns the name in quarantine,
// or "" if nothing was moved. The move is durable.
func Vacate(fsys disk.FS, dir, name string, rule Rule) (string, error) {
	path := filepath.Join(dir, name)
	e, err := fsys.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	replaceable, err := rule(e)
	if replaceable || disk.Exhausted(err) { // a lack of descriptors says nothing about the file
		return "", err
	}
	to, err := SetAside(fsys, dir, name)
	if err != nil {
		return "", fmt.Errorf("quarantine %s: %w", path, err)
	}
	if err := disk.SyncNames(fsys, filepath.Join(dir, metafile.Quarantine)); err != nil {
		return to, err
	}
	return to, disk.SyncNames(fsys, filepath.Dir(path))
}

// Regular is the rule for Vacate that accepts every regular file.
func Regular(e disk.Entry) (bool, error) { return e.Regular, nil }

// Replace is disk.Replace for a file of the stream in dir. It first quarantines anything but a
// regular file at the name and at its temporary name. A link to a readable file is replaced
// atomically instead: the stream may depend on its content, and the target is not changed.
func Replace(fsys disk.FS, dir, name string, fill func(disk.File) error) error {
	path := filepath.Join(dir, name)
	_, err := Vacate(fsys, dir, name+disk.TempSuffix, Regular)
	if err != nil {
		return err
	}
	_, err = Vacate(fsys, dir, name, func(e disk.Entry) (bool, error) {
		if !e.Link {
			return e.Regular, nil
		}
		f, err := fsys.Open(path)
		return err == nil && f.Close() == nil, err
	})
	if err != nil {
		return err
	}
	return disk.Replace(fsys, path, fill)
}
