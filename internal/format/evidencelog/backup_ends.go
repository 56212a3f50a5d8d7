package evidencelog

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
)

// A backupEnd says that a backup has the records below end. It is an empty file in Folder, so that a backup needs
// no lock to add one. It is only a hint: a false one makes the signer save a few hashes that nobody needs.
type backupEnd struct {
	end  uint64
	dest uint32 // a checksum of the backup's path
}

const backupEndFormat = "backup-%d-%08x"

func (b backupEnd) name() string { return fmt.Sprintf(backupEndFormat, b.end, b.dest) }

func listBackupEnds(fsys disk.FS, dir string) ([]backupEnd, error) {
	entries, err := fsys.ReadDir(Folder(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var all []backupEnd
	for _, e := range entries {
		var b backupEnd
		if _, err := fmt.Sscanf(e.Name, backupEndFormat, &b.end, &b.dest); err == nil && b.name() == e.Name {
			all = append(all, b)
		}
	}
	return all, err
}

// AddBackupEnd records in the evidence of dir that the backup in dest has the records below end.
func AddBackupEnd(fsys disk.FS, dir, dest string, end uint64) error {
	b := backupEnd{end, crc32.ChecksumIEEE([]byte(dest))}
	return disk.Replace(fsys, filepath.Join(Folder(dir), b.name()), disk.Content(nil))
}

// RemoveBackupEnds removes what AddBackupEnd recorded for dest, except for the end keep.
func RemoveBackupEnds(fsys disk.FS, dir, dest string, keep uint64) error {
	all, err := listBackupEnds(fsys, dir)
	for _, b := range all {
		if b.dest == crc32.ChecksumIEEE([]byte(dest)) && b.end != keep {
			err = errors.Join(err, fsys.Remove(filepath.Join(Folder(dir), b.name())))
		}
	}
	return err
}

// BackupEnds returns the recorded ends of all backups, sorted and each once. It removes those that are obsolete.
func BackupEnds(fsys disk.FS, dir string, obsolete func(end uint64) bool) ([]uint64, error) {
	all, err := listBackupEnds(fsys, dir)
	var ends []uint64
	for _, b := range all {
		if obsolete(b.end) {
			_ = fsys.Remove(filepath.Join(Folder(dir), b.name())) // the next call tries again
		} else {
			ends = append(ends, b.end)
		}
	}
	slices.Sort(ends)
	return slices.Compact(ends), err
}
