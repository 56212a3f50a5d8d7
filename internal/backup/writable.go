package backup

// This file keeps writers out of backups and unfinished restores.

import (
	"fmt"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// CheckRestored returns an error if a restore to root is unfinished. A service must not start on a part of its streams.
func CheckRestored(root string) error {
	work := filepath.Join(root, Restoring)
	if has(disk.OS(), work) {
		return fmt.Errorf("the restore to %s is unfinished: run ledgerctl restore again, or remove %s to do without "+
			"the remaining streams", root, work)
	}
	return nil
}

// CheckWritable refuses a writer of the stream, set or partition in dir, in two cases.
//
// In a backup, the writer would apply the copied retention policy, and delete records that only the backup has.
//
// In an unfinished restore, the writer would start on a part of the streams, and keep the restore from replacing the
// one that it has opened. The restore's own streams lie deeper, and pass.
func CheckWritable(fsys disk.FS, dir string) error {
	if !disk.IsOS(fsys) {
		return nil
	}
	store := storeOf(fsys, dir)
	if err := CheckNoBackup(store); err != nil {
		return err
	}
	if isMarkedCopy(fsys, dir) && !isFormerBackup(fsys, store) {
		return refuseWriter(wholeOf(fsys, dir))
	}
	return CheckRestored(store)
}

// CheckNoBackup returns an error if root is the backup of a directory or cluster. Earlier releases let a backup go into
// service. Such a directory still has the ContentsFile, and passes.
func CheckNoBackup(root string) error {
	fsys := disk.OS()
	isListed := has(fsys, filepath.Join(root, ContentsFile))
	if !isListed || has(fsys, filepath.Join(root, metafile.NodeDir)) || Opened(fsys, root) {
		return nil
	}
	return refuseWriter(root)
}

// isFormerBackup reports whether a writer has opened a stream that the backup in root lists. The backup is then in
// service as a whole, also with its quiet streams.
func isFormerBackup(fsys disk.FS, root string) bool {
	listed, _ := ReadContents(root) // without a list, root is no backup
	for name := range listed.Streams {
		if Opened(fsys, filepath.Join(root, name)) {
			return true
		}
	}
	return false
}

func refuseWriter(backup string) error {
	return Refuse(fmt.Sprintf("%s is a backup, which is read-only; for streams that you can write, run "+
		"ledgerctl restore %s NEWDIR", backup, backup))
}

// isMarkedCopy reports whether a backup has written the stream in dir, and no writer has opened it since. A replica may
// keep the mark, if an earlier release has created its cluster on a backup.
func isMarkedCopy(fsys disk.FS, dir string) bool {
	drops, _ := ReadDrops(fsys, dir) // the writer reports the error
	if drops.Source == nil || Opened(fsys, dir) {
		return false
	}
	settings, _ := ReadSettings(fsys, dir) // likewise
	return settings.Durability != "replicated"
}

// wholeOf returns the set if dir is a partition, and otherwise dir.
func wholeOf(fsys disk.FS, dir string) string {
	if set := filepath.Join(dir, ".."); has(fsys, filepath.Join(set, metafile.PartitionsFile)) {
		return set
	}
	return dir
}

// storeOf returns the directory of streams that has the stream, set or partition in dir.
func storeOf(fsys disk.FS, dir string) string { return filepath.Join(wholeOf(fsys, dir), "..") }
