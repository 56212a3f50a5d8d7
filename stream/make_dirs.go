package stream

import (
	"errors"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/disk"
)

// makeStreamDir is makeDirs for a new stream or a backup. An interrupted attempt may have made the deepest existing
// directory without syncing its name, and a power cut would then take everything below that directory.
func makeStreamDir(fsys disk.FS, dir string) error {
	dir = filepath.Clean(dir)
	existing := dir
	for existing != filepath.Dir(existing) {
		if _, err := fsys.Stat(existing); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		existing = filepath.Dir(existing)
	}
	_ = fsys.SyncDir(filepath.Dir(existing)) // the parent of the user's own directory may be unreadable or read-only
	return makeDirs(fsys, dir)
}
