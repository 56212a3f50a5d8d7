package backup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
)

// CheckMounted refuses a destination that may lie beneath the mount point of a share that is not mounted. folders have
// the notes of earlier backups: see package backuplog. The error also matches kind.
func CheckMounted(dest string, folders []string, kind error) error {
	if holdsCopy(dest) {
		return nil
	}
	lost := dest
	if above := emptyAbove(dest); above != "" { // each day's backup may have a directory of its own in the share
		lost = above
	}
	if !slices.ContainsFunc(folders, func(folder string) bool { return backuplog.Lists(folder, lost) }) {
		return nil
	}
	return Refuse("the backup to "+dest+" is refused, because an earlier backup is missing from "+lost+"; mount its "+
		"share; to begin a new backup there, run ledgerctl backup or cluster backup with --start-over, or set "+
		"StartOver in Go", kind)
}

// holdsCopy reports whether dir has anything of a backup. A mount point may have other files. A directory that cannot
// be read passes, because the backup reports that error.
func holdsCopy(dir string) bool {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.Name() == ContentsFile || streamdir.Owns(e.Name()) || IsStream(filepath.Join(dir, e.Name()))
	})
}

// emptyAbove returns the nearest directory above dest that exists, if it is empty. Otherwise it returns "".
func emptyAbove(dest string) string {
	dir := filepath.Clean(dest)
	for !has(disk.OS(), dir) && filepath.Dir(dir) != dir {
		dir = filepath.Dir(dir)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		return ""
	}
	return dir
}
