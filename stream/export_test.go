package stream

import (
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
