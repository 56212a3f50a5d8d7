package dirbackup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// Restore copies the streams of the backup in root into dir. It stops at the first error, and leaves
// dir marked as unfinished.
func Restore(ctx context.Context, root, dir string) error {
	end, err := backup.BeginReading(ctx, root, func(string) {})
	if err != nil {
		return err
	}
	defer end()
	listed, err := backup.ReadContents(root)
	if err != nil {
		return err
	}
	names, err := wanted(ctx, listed, root)
	if err != nil {
		return err
	}
	if err := checkVacant(dir); err != nil {
		return err
	}
	if err := backup.CheckOutside(dir); err != nil {
		return err
	}
	fsys, mark := disk.OS(), filepath.Join(dir, backup.Restoring)
	if err := disk.MakeDirs(fsys, mark); err != nil {
		return err
	}
	lock, err := fsys.Lock(dir)
	if err != nil {
		return err
	}
	defer func() { _ = lock.Close() }() // nothing was written through it
	for _, name := range names {
		if err := restoreOne(ctx, listed, root, dir, name); err != nil {
			return err
		}
	}
	for _, name := range names { // last, because the records need the space more
		_ = backup.ReserveFirstLog(fsys, filepath.Join(dir, name)) // the stream can be read, and its writer tries again
	}
	backuplog.Begin(fsys, dir, []string{root})
	if err := disk.RemoveAll(fsys, mark); err != nil {
		return err
	}
	return fsys.SyncDir(dir)
}

// wanted returns the streams that a backup lists, and its other copies, unless their stream was removed or renamed.
func wanted(ctx context.Context, listed backup.Contents, root string) ([]string, error) {
	copies, err := Names(ctx, root)
	if err != nil {
		return nil, err
	}
	names, ids := slices.Sorted(maps.Keys(listed.Streams)), slices.Collect(maps.Values(listed.Streams))
	for _, name := range copies {
		e, err := backup.Identify(disk.OS(), filepath.Join(root, name))
		if err != nil {
			return nil, err
		}
		_, removed := listed.Removed[e.ID]
		if !removed && !slices.Contains(ids, e.ID) {
			names = append(names, name)
		}
	}
	if len(names) == 0 && listed.At.IsZero() {
		return nil, fmt.Errorf("%w: %s has no streams; check that its share is mounted", stream.ErrNotFound, root)
	}
	for _, name := range names {
		if err := metafile.CheckName(name); err != nil {
			return nil, fmt.Errorf("%s: %w; use ledgerctl restore", root, err)
		}
	}
	return names, nil
}

// checkVacant refuses a directory that has anything but an unfinished call of Restore. An unfinished run of ledgerctl
// restore may lie beside streams that are in service.
func checkVacant(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	isEmpty := !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" })
	isUnfinished := backup.CheckRestored(dir) != nil && !backup.Opened(disk.OS(), dir)
	if isEmpty || isUnfinished {
		return nil
	}
	return fmt.Errorf("%w: %s is not empty: restore to a new directory", stream.ErrExists, dir)
}

// restoreOne restores a stream or a set.
func restoreOne(ctx context.Context, listed backup.Contents, root, dir, name string) error {
	fsys, from := disk.OS(), filepath.Join(root, name)
	layout, err := os.ReadFile(filepath.Join(from, partition.SettingsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return restorePart(ctx, from, filepath.Join(dir, name), listed.Ends[name])
	}
	if err != nil {
		return err
	}
	parts, err := partition.Dirs(from)
	if err != nil {
		return err
	}
	for _, part := range parts {
		index := filepath.Base(part)
		if err := restorePart(ctx, part, filepath.Join(dir, name, index), listed.Ends[name+"/"+index]); err != nil {
			return err
		}
	}
	return disk.Replace(fsys, filepath.Join(dir, name, partition.SettingsFile), disk.Content(layout))
}

// restorePart restores a stream or partition whose copy ended at end. Nothing else shows that a last segment is lost.
func restorePart(ctx context.Context, from, to string, end uint64) error {
	if err := backup.Restore(ctx, stream.Internal(access.Key{}).BackupEngine(disk.OS()), from, to); err != nil {
		return err
	}
	r, err := stream.OpenReader(to)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }() // it was only read
	snap, err := r.Snapshot()
	if err != nil {
		return err
	}
	defer func() { _ = snap.Close() }() // likewise
	if got := uint64(snap.End()); got < end {
		return fmt.Errorf("%w: %s has lost the records [%d, %d); ledgerctl restore returns the rest", stream.ErrCorrupt,
			from, got, end)
	}
	backuplog.Begin(disk.OS(), filepath.Join(to, metafile.Consumers), []string{from})
	return nil
}
