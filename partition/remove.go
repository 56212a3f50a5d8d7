package partition

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/contents"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/stream"
)

// Remove deletes the partitions in dir: see stream.Remove. A mark comes first and the settings go after the
// partitions, so that Remove or Create can finish an interrupted removal. Errors: ErrNotFound, ErrLocked,
// and ErrReplicated for a set of a cluster node.
func Remove(dir string) error {
	lock, err := disk.OS().Lock(dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: no directory", stream.ErrNotFound)
	}
	if err != nil {
		return fmt.Errorf("ledger: remove %s: %w", dir, err)
	}
	err = removeLocked(dir)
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

func removeLocked(dir string) error {
	if err := disk.CheckRemovable(disk.OS(), dir); err != nil {
		return fmt.Errorf("ledger: remove %s: %w", dir, err)
	}
	record := contents.Removing(dir)
	dirs, err := Dirs(dir)
	if err != nil {
		return err
	}
	if err := markRemoved(dir); err != nil {
		return fmt.Errorf("ledger: remove %s: %w", dir, err)
	}
	if err := removePartitions(dirs); err != nil {
		if !isHalfRemoved(dir) {
			unmark(dir)
		}
		return err
	}
	if err := os.Remove(filepath.Join(dir, SettingsFile)); err != nil {
		return err
	}
	record()
	if err := disk.OS().SyncDir(dir); err != nil {
		return err
	}
	unmark(dir)
	return nil
}

func removePartitions(dirs []string) (err error) {
	for _, d := range dirs {
		if rerr := stream.Remove(d); rerr != nil && !errors.Is(rerr, stream.ErrNotFound) {
			err = errors.Join(err, rerr)
		}
		if errors.Is(err, stream.ErrReplicated) {
			break
		}
	}
	return err
}

func markRemoved(dir string) error {
	err := disk.Make(disk.OS(), filepath.Join(dir, metafile.Removed), true, disk.Content(nil))
	if err != nil && !errors.Is(err, stream.ErrNoSpace) { // room is what removing makes
		return err
	}
	return disk.OS().SyncDir(dir)
}

// unmark deletes the mark of a removal, if there is one. If that fails, the next writer tries again.
func unmark(dir string) { _ = os.Remove(filepath.Join(dir, metafile.Removed)) }

// isHalfRemoved reports whether the removal of a set has ended its first partition, and was then interrupted.
// Without the mark, the partition is lost instead, and the others must be kept.
func isHalfRemoved(dir string) bool {
	for _, name := range []string{metafile.Removed, SettingsFile} {
		if _, err := os.Lstat(filepath.Join(dir, name)); err != nil {
			return false
		}
	}
	_, err := os.Lstat(filepath.Join(Dir(dir, 0), metafile.StreamFile))
	return errors.Is(err, fs.ErrNotExist)
}

// finishRemoval deletes the rest of a set that is half removed, and keeps its directory.
func finishRemoval(dir string) error {
	if !isHalfRemoved(dir) {
		return nil
	}
	lock, err := disk.Briefly().Lock(dir)
	if err != nil {
		return fmt.Errorf("ledger: create %s: %w", dir, err)
	}
	if isHalfRemoved(dir) { // another process may have finished it, and created a new set
		err = removeLocked(dir)
	}
	return errors.Join(err, lock.Close())
}
