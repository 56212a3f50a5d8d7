package streamdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// Quarantine returns the folder of what is set aside, made and on disk. A link or a
// file of that name is an error: what is set aside stays in the stream's directory.
func Quarantine(fsys disk.FS, dir string) (string, error) {
	folder := filepath.Join(dir, metafile.Quarantine)
	err := fsys.Mkdir(folder)
	if err == nil {
		return folder, disk.SyncNames(fsys, dir)
	}
	if !errors.Is(err, fs.ErrExist) {
		return "", err
	}
	e, err := fsys.Stat(folder)
	if err == nil && !e.Dir {
		err = fmt.Errorf("%s is no folder, so that nothing can be set aside: rename or remove it", folder)
	}
	return folder, err
}

// FreeName returns name, or name with a number after it, such that folder has nothing
// of that name.
func FreeName(fsys disk.FS, folder, name string) (string, error) {
	free := name
	for i := 1; ; i++ {
		_, err := fsys.Stat(filepath.Join(folder, free))
		if errors.Is(err, fs.ErrNotExist) {
			return free, nil
		}
		if err != nil {
			return "", err
		}
		free = fmt.Sprintf("%s.%d", name, i)
	}
}

// SetAside moves a file of the stream to quarantine and returns its name there. It is on
// disk when the caller has synced both directories.
func SetAside(fsys disk.FS, dir, name string) (string, error) {
	folder, err := Quarantine(fsys, dir)
	if err != nil {
		return "", err
	}
	to, err := FreeName(fsys, folder, filepath.Base(name))
	if err != nil {
		return "", err
	}
	return to, fsys.Rename(filepath.Join(dir, name), filepath.Join(folder, to))
}

// CopyAside writes b, the content of a file of the stream that is to be replaced, to
// quarantine and returns its name there.
func CopyAside(fsys disk.FS, dir, name string, b []byte) (string, error) {
	folder, err := Quarantine(fsys, dir)
	if err != nil {
		return "", err
	}
	to, err := FreeName(fsys, folder, name)
	if err != nil {
		return "", err
	}
	return to, disk.Make(fsys, filepath.Join(folder, to), true, disk.Content(b))
}
