package contents

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/backuplog"
	"example.com/ledger/internal/metafile"
)

// removedPrefix and an ID name an empty file beside the streams of a directory. It tells the next backup that the
// stream was removed, and not lost. A cluster has that in its state.
const removedPrefix = ".removed-"

// Removing prepares the removal of the stream or set in dir. Call record when it has succeeded. A stream that has
// never had a backup or an upload leaves no file.
func Removing(dir string) (record func()) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return func() {}
	}
	root := filepath.Dir(dir)
	e, err := Identify(dir)
	if err != nil || !hasCopy(dir) || exists(filepath.Join(root, metafile.PartitionsFile)) {
		return func() {}
	}
	return func() { // without the file, a restore brings the stream back and warns
		_ = disk.Replace(disk.OS(), filepath.Join(root, removedPrefix+e.ID), disk.Content(nil))
	}
}

// hasCopy reports whether a backup or a bucket has the stream in dir, or one of its partitions.
func hasCopy(dir string) bool {
	if Uploaded(dir) || exists(filepath.Join(dir, metafile.Consumers, backuplog.File)) {
		return true
	}
	entries, _ := os.ReadDir(dir) // the removal reports the error
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		_, err := strconv.Atoi(e.Name())
		return err == nil && e.IsDir() && hasCopy(filepath.Join(dir, e.Name()))
	})
}

// Uploaded reports whether the stream in dir has been the owner of a bucket. It is false for a replica.
func Uploaded(dir string) bool {
	return exists(filepath.Join(dir, metafile.Tier, metafile.TierState))
}

// List returns the named streams of a directory, and its removals. It leaves out what it cannot read, which copying
// reports.
func List(root string, names []string) Listing {
	l := Listing{At: time.Now()}
	for _, name := range names {
		if e, err := Identify(filepath.Join(root, name)); err == nil {
			l.Streams = append(l.Streams, e)
		}
	}
	files, _ := os.ReadDir(root)
	for _, f := range files {
		id, isRemoval := strings.CutPrefix(f.Name(), removedPrefix)
		if _, err := metafile.ParseID(id); isRemoval && err == nil {
			l.Removed = append(l.Removed, id)
		}
	}
	return l
}
