package partition

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/backup/backuplog"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// BackupWith makes or brings up to date a copy of the partitions in dir in the directory dest,
// alongside a live writer: see stream.BackupWith, which it is for each partition. The copies
// end where each partition was when its turn came, so a batch that went to several may be
// there in part. A damaged partition keeps no other from being copied. It returns what was
// copied of each partition.
func BackupWith(ctx context.Context, dir, dest string, o stream.BackupOptions) ([]stream.BackupReport, error) {
	set, err := readSettings(dir)
	if err != nil {
		return nil, fmt.Errorf("ledger: backup of %s: %w", dir, err)
	}
	if is, err := Is(dest); err != nil {
		return nil, err
	} else if is {
		old, err := readSettings(dest)
		if err != nil {
			return nil, fmt.Errorf("ledger: backup to %s: %w", dest, err)
		}
		if old.ID != set.ID || old.Partitions > set.Partitions {
			return nil, fmt.Errorf("ledger: backup to %s: %w: it is not a backup of this partition set", dest,
				stream.ErrExists)
		}
	}
	if err := vacant(dest); err != nil {
		return nil, fmt.Errorf("ledger: backup to %s: %w", dest, err)
	}
	if err := checkNesting(dir, dest, set.Partitions); err != nil {
		return nil, fmt.Errorf("ledger: backup to %s: %w", dest, err)
	}
	if info, err := stream.ReadInfo(Dir(dir, 0)); err == nil && info.Durability == stream.Replicated {
		return nil, fmt.Errorf("ledger: backup: %w", backup.NodeStream(dir, stream.ErrOption))
	}
	folder := filepath.Join(Dir(dir, 0), metafile.Consumers)
	if !o.StartOver {
		if err := backup.CheckMounted(dest, []string{folder}, stream.ErrNotFound); err != nil {
			return nil, fmt.Errorf("ledger: backup of %s: %w", dir, err)
		}
	}
	o.StartOver = true // the share is mounted
	// With only the partitions' locks, each of two jobs could fail at another partition.
	if err := disk.MakeDirs(disk.OS(), filepath.Clean(dest)); err != nil {
		return nil, fmt.Errorf("ledger: backup to %s: %w", dest, err)
	}
	lock, err := backup.Lock(disk.OS(), dest)
	if err != nil {
		return nil, fmt.Errorf("ledger: backup to %s: %w", dest, err)
	}
	defer func() { _ = lock.Close() }() // nothing was written through it
	var errs []error
	reports := make([]stream.BackupReport, set.Partitions)
	for i := range reports {
		own := o
		if own.Remote, err = remoteFor(o.Remote, Dir(dir, i), set.Partitions); err != nil {
			return nil, err
		}
		if reports[i], err = stream.BackupWith(ctx, Dir(dir, i), Dir(dest, i), own); err != nil {
			errs = append(errs, fmt.Errorf("partition %d: %w", i, err))
		}
	}
	if len(errs) == 0 {
		backuplog.Add(folder, dest)
		errs = append(errs, set.write(dest), backup.CheckNoInnerStreams(dir, dest))
	}
	return reports, errors.Join(errs...)
}

// checkNesting refuses a nest at either end of a first backup, before dest becomes a set.
func checkNesting(dir, dest string, partitions int) error {
	if err := backup.CheckSetNesting(disk.OS(), dest, partitions); err != nil || backup.IsStream(dest) {
		return err
	}
	return backup.CheckNoInnerStreams(dir, dest)
}
