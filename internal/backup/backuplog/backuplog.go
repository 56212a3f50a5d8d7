// Package backuplog remembers where the backups of a stream or a cluster node went. A destination that has lost
// its copy may be the mount point of a share that is not mounted, so the next backup is refused.
package backuplog

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
)

// File has the absolute paths of the newest destinations, as a JSON array.
const File = ".backups"

// pending ends the File of a stream that has a copy, but no successful backup from this directory yet.
const pending = ""

// kept bounds the destinations in File, for those who make a new one each day.
const kept = 32

func read(folder string) (dests []string) {
	b, err := streamdir.Read(disk.OS(), filepath.Join(folder, File), streamdir.SmallMax)
	if err != nil || json.Unmarshal(b, &dests) != nil {
		return nil // the file is optional
	}
	return dests
}

// Lists reports whether the File in folder has dir, or a destination below dir.
func Lists(folder, dir string) bool {
	dir, err := filepath.Abs(dir)
	return err == nil && slices.ContainsFunc(read(folder), func(old string) bool {
		rel, err := filepath.Rel(dir, old)
		return err == nil && filepath.IsLocal(rel)
	})
}

// Begin writes the File in folder unless there is one, and does not count as a backup. A failure is no error.
func Begin(fsys disk.FS, folder string, dests []string) {
	if _, err := fsys.Stat(filepath.Join(folder, File)); err == nil {
		return
	}
	var whole []string
	for _, dest := range dests {
		if dest, err := filepath.Abs(dest); err == nil {
			whole = append(whole, dest)
		}
	}
	write(fsys, folder, append(whole, pending))
}

// Pending reports whether the File in folder is as Begin has written it.
func Pending(folder string) bool { return slices.Contains(read(folder), pending) }

// Last returns when Add was last called for folder, or the zero time. Add writes the File even if it is unchanged.
func Last(folder string) time.Time {
	info, err := os.Stat(filepath.Join(folder, File))
	if err != nil || Pending(folder) {
		return time.Time{}
	}
	return info.ModTime()
}

// Add lists dest in the File in folder. A backup must work on read-only media, so a failure is no error.
func Add(folder, dest string) {
	dest, err := filepath.Abs(dest)
	if err != nil {
		return
	}
	dests := slices.DeleteFunc(read(folder), func(old string) bool { return old == pending })
	if !slices.Contains(dests, dest) {
		dests = append(dests, dest)
	}
	write(disk.OS(), folder, dests)
}

func write(fsys disk.FS, folder string, dests []string) {
	b, err := json.Marshal(dests[max(0, len(dests)-kept):])
	if err != nil {
		return
	}
	_ = fsys.Mkdir(folder)
	_ = disk.Replace(fsys, filepath.Join(folder, File), disk.Content(b))
}
