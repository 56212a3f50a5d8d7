package stream

import (
	"fmt"

	"example.com/ledger/internal/base/disk"
)

// ReadInfo returns the stored settings of the stream in dir, without opening its records.
// Errors: ErrNotFound, ErrCorrupt, ErrVersion.
func ReadInfo(dir string) (Info, error) {
	info, err := readInfo(disk.OS(), dir)
	if err != nil {
		return info, fmt.Errorf("ledger: read %s: %w", dir, err)
	}
	return info, nil
}

// ReadInfoOn is ReadInfo on the file system fsys: see OpenOptions.FS. Its errors do not repeat dir.
func ReadInfoOn(fsys disk.FS, dir string) (Info, error) { return readInfo(disk.OrOS(fsys), dir) }

// Exists reports whether the consumer has a stored position.
func (c *Consumer) Exists() bool { return c.Moves() != unheard }
