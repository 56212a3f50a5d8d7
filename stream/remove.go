package stream

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// Remove deletes a stream: its files and sidecars, what is in quarantine, and the directory,
// if nothing else is in it. It takes the writer's lock, follows no links, and
// leaves files that are not the stream's alone. A mark comes first, then stream.json
// goes, so that what an interrupted removal leaves is no stream, and Remove or Create can finish it.
// Errors: ErrNotFound, ErrLocked, and ErrReplicated for a replica inside a cluster node's
// directory. A copy of a replica elsewhere can be removed. Windows cannot delete open files:
// there a stream that is being read is refused, too, before anything is removed.
//
// A file beside dir tells the next backup of the removal.
func Remove(dir string) error {
	finish := backup.Removing(dir)
	defer finish()
	return removeOn(disk.OS(), dir, false)
}

// removeOn is Remove on any disk. byCluster is set when a node removes its own replica.
func removeOn(fsys disk.FS, dir string, byCluster bool) error {
	_, err := fsys.Stat(filepath.Join(dir, metafile.StreamFile))
	if errors.Is(err, fs.ErrNotExist) {
		_, err = fsys.Stat(filepath.Join(dir, metafile.Removed)) // of a removal that was interrupted
	}
	if err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			err = fmt.Errorf("%w: no stream in %s", ErrNotFound, dir)
		}
		return fmt.Errorf("ledger: remove: %w", err)
	}
	lock, err := disk.LockStream(fsys, dir)
	if err != nil {
		return fmt.Errorf("ledger: remove %s: %w", dir, err)
	}
	err = removeLocked(fsys, dir, lock, byCluster)
	_ = lock.Close() // nothing was written through it
	if err == nil {
		err = disk.RemoveLockFile(fsys, dir)
	}
	if err != nil {
		return fmt.Errorf("ledger: remove %s: %w", dir, err)
	}
	return nil
}

// removeLocked removes all that can go while the lock is held.
func removeLocked(fsys disk.FS, dir string, lock io.Closer, byCluster bool) error {
	if !byCluster {
		if ownedByNode(fsys, dir) {
			return fmt.Errorf("%w; start the node and run ledgerctl rm ledger://HOST:PORT/NAME", ErrReplicated)
		}
		if err := disk.CheckRemovable(fsys, dir); err != nil {
			return err
		}
	}
	held, err := disk.Pin(fsys, dir, lock)
	if err != nil {
		return err
	}
	defer disk.Unpin(held)
	return remove(held, dir)
}

// ownedByNode reports whether dir is a replica in a cluster node's directory. A stream there
// whose settings cannot be read counts as one.
func ownedByNode(fsys disk.FS, dir string) bool {
	info, err := readInfo(fsys, dir)
	if errors.Is(err, ErrNotFound) || err == nil && info.Durability != Replicated {
		return false
	}
	_, ok := streamdir.NodeRoot(fsys, dir)
	return ok
}

func remove(fsys disk.FS, dir string) error {
	if err := markRemoved(fsys, dir); err != nil {
		return err
	}
	others, err := finishRemoval(fsys, dir)
	if err != nil {
		return err
	}
	if others > 0 {
		return fsys.SyncDir(dir)
	}
	if err := fsys.Remove(dir); err != nil {
		return err
	}
	return fsys.SyncDir(filepath.Dir(filepath.Clean(dir)))
}

// markRemoved leaves the mark and then removes stream.json, which ends the stream.
func markRemoved(fsys disk.FS, dir string) error {
	err := disk.Make(fsys, filepath.Join(dir, metafile.Removed), true, disk.Content(nil))
	if err != nil && !errors.Is(err, ErrNoSpace) { // room is what removing makes
		return err
	}
	if err := fsys.SyncDir(dir); err != nil { // before a power loss can take stream.json
		return err
	}
	err = fsys.Remove(filepath.Join(dir, metafile.StreamFile))
	if errors.Is(err, fs.ErrNotExist) { // the removal is repeated
		return nil
	}
	return err
}

// finishInterruptedRemoval deletes the rest of a stream that has the mark and no stream.json.
func finishInterruptedRemoval(fsys disk.FS, dir string) error {
	mark, err := fsys.Stat(filepath.Join(dir, metafile.Removed))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || !mark.Regular || mark.Size > 0 { // a mark is an empty file
		return err
	}
	_, err = fsys.Stat(filepath.Join(dir, metafile.StreamFile))
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_, err = finishRemoval(fsys, dir)
	return err
}

// finishRemoval deletes a marked stream's files, and the mark last. It returns how many other names are left.
func finishRemoval(fsys disk.FS, dir string) (others int, err error) {
	if err := fsys.SyncDir(dir); err != nil { // or a power cut could bring back the stream without its records
		return 0, err
	}
	others, err = streamdir.RemoveFiles(fsys, dir, func(name string) bool {
		return streamdir.Owns(name) && name != metafile.Removed
	})
	if err != nil {
		return 0, err
	}
	gone, err := removeFolders(fsys, dir)
	if err != nil {
		return 0, err
	}
	others -= gone
	if err := fsys.SyncDir(dir); err != nil {
		return 0, err
	}
	switch err := fsys.Remove(filepath.Join(dir, metafile.Removed)); {
	case err == nil:
		others--
	case !errors.Is(err, fs.ErrNotExist):
		return 0, err
	}
	return others, nil
}

// removeFolders removes the stream's folders, and returns how many are gone.
func removeFolders(fsys disk.FS, dir string) (gone int, err error) {
	if err := removeLocks(fsys, filepath.Join(dir, metafile.Consumers)); err != nil {
		return 0, err
	}
	folders := []string{metafile.Quarantine, metafile.Consumers, metafile.Tier, metafile.Evidence, catalogue.Folder,
		index.Folder, metafile.Cache}
	for _, folder := range folders {
		was, err := removeFolder(fsys, filepath.Join(dir, folder))
		if err != nil {
			return gone, err
		}
		if was {
			gone++
		}
	}
	return gone, nil
}

// removeLocks removes the directories by whose locks consumers' names are exclusive.
func removeLocks(fsys disk.FS, consumers string) error {
	entries, err := fsys.ReadDir(consumers)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if _, ok := strings.CutSuffix(e.Name, streamdir.ConsumerLockSuffix); ok && e.Dir && err == nil {
			_, err = removeFolder(fsys, filepath.Join(consumers, e.Name))
		}
	}
	return err
}

// removeFolder removes a folder of the stream's with the files in it. It reports
// whether the folder was there and is gone.
func removeFolder(fsys disk.FS, dir string) (gone bool, err error) {
	if e, err := fsys.Stat(dir); err != nil || !e.Dir {
		return false, nil
	}
	// A reader holds no lock, and may be saving a catalogue here.
	const attempts = 5
	for range attempts {
		var left int
		left, err = streamdir.RemoveFiles(fsys, dir, func(string) bool { return true })
		if err != nil || left > 0 {
			return false, err
		}
		err = fsys.Remove(dir)
		if !errors.Is(err, fs.ErrExist) { // which includes "not empty"
			break
		}
	}
	return err == nil, err
}
