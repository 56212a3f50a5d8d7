package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// removedPrefix and an ID name a file beside the streams of a directory. It tells the next backup that the stream was
// removed, and not lost. A cluster has that in its state.
const removedPrefix = ".removed-"

// RemovalPath returns the file that records the removal of a stream or set from root.
func RemovalPath(root, id string) string { return filepath.Join(root, removedPrefix+id) }

// A Removal is what such a file says.
type Removal struct {
	ID string
	At time.Time
	// Name is set unless the stream had a bucket. The next stream of that name then tells its own bucket.
	Name string

	copied metafile.Lineage // see lastCopied; it tells the removal in a drill from one in production
}

// Removing records the removal of the stream or set in dir before it begins, so that a kill cannot lose the record.
// Call finish afterwards, also after a failure. Every stream leaves a file, because a backup with only read access
// leaves no trace. Errors are ignored, because a removal must work on a full disk. Without the file, a restore warns.
func Removing(dir string) (finish func()) {
	fsys := disk.OS()
	dir, err := filepath.Abs(dir)
	if err != nil {
		return func() {}
	}
	root := filepath.Dir(dir)
	e, err := Identify(fsys, dir)
	isTemporary := strings.HasPrefix(e.Name, ".") // no backup copies such a directory
	if err != nil || isTemporary || has(fsys, filepath.Join(root, metafile.PartitionsFile)) {
		return func() {}
	}
	path, text := RemovalPath(root, e.ID), e.Name
	if inAnyPart(dir, isTiered) {
		text = ""
	}
	if copied := lastCopied(dir); copied.ID != 0 {
		text += fmt.Sprintf("\n%d %s %d", copied.ID, copied.Cause, copied.Origin)
	}
	record := func() { _ = disk.Replace(fsys, path, disk.Content([]byte(text))) }
	record()
	return func() {
		if still, err := Identify(fsys, dir); err == nil && still.ID == e.ID {
			_ = Unremove(fsys, root, e.ID)
			return
		}
		record() // the disk may have been full, or a backup may have seen the stream and voided the record
	}
}

// Withdrawing precedes the removal of the empty stream that a failed command has just created in dir. Call finish
// afterwards. It deletes the record of that removal, unless a backup has noted the stream meanwhile.
func Withdrawing(dir string) (finish func()) {
	fsys := disk.OS()
	e, err := Identify(fsys, dir)
	if err != nil || has(fsys, filepath.Join(dir, metafile.Consumers, backuplog.File)) {
		return func() {}
	}
	return func() { _ = Unremove(fsys, filepath.Dir(filepath.Clean(dir)), e.ID) } // a leftover record does no harm
}

// Unremove voids the recorded removal of a stream or set that root has.
func Unremove(fsys disk.FS, root, id string) error {
	err := fsys.Remove(RemovalPath(root, id))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// inAnyPart reports whether f holds for the stream in dir, or for one of its partitions.
func inAnyPart(dir string, f func(dir string) bool) bool {
	entries, _ := os.ReadDir(dir) // the removal reports the error
	return f(dir) || slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		_, err := strconv.Atoi(e.Name())
		return err == nil && e.IsDir() && f(filepath.Join(dir, e.Name()))
	})
}

func isTiered(dir string) bool {
	m, _ := ReadSettings(disk.OS(), dir) // a set has none
	return len(m.Tier) > 0
}

// Uploaded reports whether the stream in dir has been the owner of a bucket. It is false for a replica.
func Uploaded(dir string) bool {
	return has(disk.OS(), filepath.Join(dir, metafile.Tier, metafile.TierState))
}

// Removals returns the removals that the files in root record.
func Removals(root string) (all []Removal) {
	files, _ := os.ReadDir(root) // the work on its streams reports the error
	for _, f := range files {
		id, isRemoval := strings.CutPrefix(f.Name(), removedPrefix)
		if _, err := metafile.ParseID(id); !isRemoval || err != nil {
			continue
		}
		r := Removal{ID: id}
		if info, err := f.Info(); err == nil {
			r.At = info.ModTime().UTC()
		}
		text, _ := streamdir.Read(disk.OS(), RemovalPath(root, id), streamdir.SmallMax) // the record holds without it
		name, copied, _ := strings.Cut(string(text), "\n")
		r.Name = name
		_, _ = fmt.Sscan(copied, &r.copied.ID, &r.copied.Cause, &r.copied.Origin) // that line is optional
		all = append(all, r)
	}
	return all
}
