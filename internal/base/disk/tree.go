package disk

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// RemoveAll removes path and all that is below it. It follows no link, and a missing path is no error.
func RemoveAll(fsys FS, path string) error {
	e, err := fsys.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if e.Dir {
		entries, err := fsys.ReadDir(path)
		if err != nil {
			return err
		}
		for _, below := range entries {
			if err := RemoveAll(fsys, filepath.Join(path, below.Name)); err != nil {
				return err
			}
		}
	}
	return fsys.Remove(path)
}

// CopyAll makes the directory to, with durable copies of the files and directories in from. The files that immutable
// picks by name become hard links where the system has those. The caller syncs the directory that contains to.
func CopyAll(fsys FS, from, to string, immutable func(name string) bool) error {
	entries, err := fsys.ReadDir(from)
	if err != nil {
		return err
	}
	if err := fsys.Mkdir(to); err != nil {
		return err
	}
	_, isHost := fsys.(osFS)
	for _, e := range entries {
		source, target := filepath.Join(from, e.Name), filepath.Join(to, e.Name)
		if e.Regular && isHost && immutable(e.Name) {
			if err := os.Link(source, target); err == nil {
				continue
			}
		}
		switch {
		case e.Dir:
			err = CopyAll(fsys, source, target, immutable)
		case e.Regular:
			err = copyFile(fsys, source, target, e.Size)
		}
		if err != nil {
			return err
		}
	}
	return fsys.SyncDir(to)
}

func copyFile(fsys FS, from, to string, size int64) error {
	if size == 0 { // Windows cannot open the file of a lock that is held
		return Make(fsys, to, true, Content(nil))
	}
	source, err := fsys.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }() // it was only read
	return Make(fsys, to, true, func(f File) error {
		_, err := io.Copy(io.NewOffsetWriter(f, 0), io.NewSectionReader(source, 0, size))
		return err
	})
}
