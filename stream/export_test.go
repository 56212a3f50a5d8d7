package stream

import (
	"context"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

// Most tests have their streams on a model disk.
var (
	CreateOn       = createOn
	OpenOn         = openChecked
	OpenReaderOn   = openReaderOn
	OpenConsumerOn = openConsumerOn
	RemoveOn       = func(fsys disk.FS, dir string) error { return removeOn(fsys, dir, false) }
	AlterOn        = alterOn
	BackupOn       = backupOn
)

// CheckType applies the rules of Bind without an open stream.
func CheckType[T any](s *schema.Schema) error { return fits[T](s) }

// backupOn is BackupWith on any disk, without the checks of the destination's path.
func backupOn(ctx context.Context, fsys disk.FS, dir, dest string, o BackupOptions) (BackupReport, error) {
	report, err := backup.Copy(ctx, o.engine(fsys), dir, dest, o.choices())
	return backupReport(report), err
}
