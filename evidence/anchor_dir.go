package evidence

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
)

// A DirAnchor keeps one file per checkpoint in a directory, which must exist. It protects nothing unless
// someone else collects the files or makes them immutable.
type DirAnchor string

// anchorMark tells an anchor whose files were collected from the mount point of a missing share. It is an empty
// hidden folder, so that tools that move or read the files pass over it.
const anchorMark = ".ledger-anchor"

func (a DirAnchor) marked() bool {
	_, err := os.Stat(filepath.Join(string(a), anchorMark))
	return err == nil
}

func (a DirAnchor) has(c Checkpoint) bool {
	_, err := os.Stat(filepath.Join(string(a), filepath.FromSlash(AnchorName(c))))
	return err == nil
}

// Put implements Anchor. It never replaces a file.
func (a DirAnchor) Put(_ context.Context, c Checkpoint) error {
	fsys, path := disk.OS(), filepath.Join(string(a), filepath.FromSlash(AnchorName(c)))
	_ = fsys.Mkdir(filepath.Join(string(a), anchorMark)) // without it there are only more warnings
	if old, err := streamdir.Read(fsys, path, InputMax); err == nil {
		return CheckAnchored(c, old)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := fsys.Mkdir(filepath.Dir(path)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	temp := path + "." + rand.Text() + disk.TempSuffix
	if err := disk.Make(fsys, temp, true, disk.Content([]byte(c.note))); err != nil {
		return err
	}
	if err := fsys.Rename(temp, path); err != nil {
		return errors.Join(err, fsys.Remove(temp))
	}
	return errors.Join(fsys.SyncDir(filepath.Dir(path)), fsys.SyncDir(string(a)))
}

// Latest implements Anchor.
func (a DirAnchor) Latest(_ context.Context, stream [16]byte) (Checkpoint, error) {
	folder := filepath.Join(string(a), fmt.Sprintf("%x", stream))
	files, err := os.ReadDir(folder)
	if errors.Is(err, fs.ErrNotExist) {
		_, err = os.ReadDir(string(a))
	}
	if err != nil {
		return Checkpoint{}, err
	}
	for _, f := range slices.Backward(files) {
		if !strings.HasSuffix(f.Name(), ".checkpoint") || f.Name()[0] < '0' || f.Name()[0] > '9' {
			continue
		}
		path := filepath.Join(folder, f.Name())
		text, err := streamdir.Read(disk.OS(), path, InputMax)
		if err != nil {
			return Checkpoint{}, err
		}
		c, err := ParseCheckpoint(text)
		if err != nil {
			return Checkpoint{}, fmt.Errorf("%s: %w", path, err)
		}
		return c, nil
	}
	return Checkpoint{}, nil
}
