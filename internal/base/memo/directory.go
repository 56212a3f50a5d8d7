package memo

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

const (
	directoryBytesMax = 128 << 20
	// fileBytes is charged for each file besides its length, which also bounds the number of files.
	fileBytes = 128 << 10
)

// A directory is a user's own. It has a file for each key.
type directory struct {
	path     string // "" if there is none
	bytesMax int64
}

// UserDirectory returns the place for the current user's files, or "" if that user has no cache directory.
func UserDirectory() string {
	cache, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(cache, fmt.Sprint("ledger-marks-", os.Geteuid())) // sudo may keep another user's home
}

// isPrivate closes the directory to other users. That fails if it is missing, or belongs to another user.
func (d directory) isPrivate() bool {
	return d.path != "" && os.Chmod(d.path, 0o700) == nil
}

// fileOf returns "" unless the directory can be trusted.
func (d directory) fileOf(key Key) string {
	if !d.isPrivate() {
		return ""
	}
	return filepath.Join(d.path, key.fileName())
}

func (d directory) save(e entry) {
	if d.path == "" || os.MkdirAll(d.path, 0o700) != nil {
		return
	}
	path := d.fileOf(e.name.Key)
	if path == "" {
		return
	}
	f, err := os.CreateTemp(d.path, "new")
	if err != nil {
		return
	}
	_, err = f.Write(e.encode())
	_ = os.Remove(path) // ext4 would write the new file to the disk before it replaces another
	if errors.Join(err, f.Close()) != nil || os.Rename(f.Name(), path) != nil {
		_ = os.Remove(f.Name())
	}
	d.prune()
}

// prune removes the oldest files until the others fit.
func (d directory) prune() {
	entries, _ := os.ReadDir(d.path)
	var files []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	room := d.bytesMax
	for _, file := range files {
		room -= file.Size() + fileBytes
		if room < 0 {
			_ = os.Remove(filepath.Join(d.path, file.Name()))
		}
	}
}
