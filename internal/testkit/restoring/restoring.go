// Package restoring gives tests restored streams, because no writer opens a backup.
package restoring

import (
	"context"
	"os"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/host/dirbackup"
	"example.com/ledger/stream"
)

// Copy makes dest what the restore of a backup of the stream in dir would be, and returns dest.
func Copy(ctx context.Context, dir, dest string) (string, error) {
	return dest, backup.Restore(ctx, stream.Internal(access.Key{}).BackupEngine(disk.OS()), dir, dest)
}

// InPlace replaces the backup of a directory or a cluster by its restore.
func InPlace(ctx context.Context, backup string) error {
	moved := backup + ".backup"
	if err := os.Rename(backup, moved); err != nil {
		return err
	}
	if err := dirbackup.Restore(ctx, moved, backup); err != nil {
		return err
	}
	return os.RemoveAll(moved)
}
