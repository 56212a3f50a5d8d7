package partition

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// Dirs returns the directories of the partitions in dir, each that of a stream.
func Dirs(dir string) ([]string, error) {
	set, err := readSettings(dir)
	if err != nil {
		return nil, fmt.Errorf("ledger: partitions of %s: %w", dir, err)
	}
	dirs := make([]string, set.Partitions)
	for i := range dirs {
		dirs[i] = Dir(dir, i)
	}
	return dirs, nil
}

// Remove deletes the partitions in dir: see stream.Remove. The settings go last, so that
// what an interrupted removal leaves can be removed again. Errors: ErrNotFound, ErrLocked,
// and ErrReplicated for a set of a cluster node.
func Remove(dir string) error {
	lock, err := disk.OS().Lock(dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: no directory", stream.ErrNotFound)
	}
	if err != nil {
		return fmt.Errorf("ledger: remove %s: %w", dir, err)
	}
	if err := disk.CheckRemovable(disk.OS(), dir); err != nil {
		return errors.Join(fmt.Errorf("ledger: remove %s: %w", dir, err), lock.Close())
	}
	finish := backup.Removing(dir)
	defer finish()
	dirs, err := Dirs(dir)
	for _, d := range dirs {
		if rerr := stream.Remove(d); rerr != nil && !errors.Is(rerr, stream.ErrNotFound) {
			err = errors.Join(err, rerr)
		}
		if errors.Is(err, stream.ErrReplicated) {
			break
		}
	}
	if err == nil {
		err = os.Remove(filepath.Join(dir, SettingsFile))
	}
	if err == nil {
		err = disk.OS().SyncDir(dir)
	}
	if lerr := lock.Close(); err == nil {
		err = lerr
	}
	if err == nil {
		err = disk.RemoveLockFile(disk.OS(), dir)
	}
	if err == nil {
		_ = os.Remove(dir) // it stays if something else is in it
	}
	return err
}
