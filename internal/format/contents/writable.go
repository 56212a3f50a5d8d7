package contents

import (
	"path/filepath"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
)

// CheckWritable refuses a writer of the stream, set or partition in dir, if the restore of its store is unfinished. It
// would start on a part of the streams, and keep the restore from replacing the one that it has opened. The restore's
// own streams lie deeper, and pass.
func CheckWritable(fsys disk.FS, dir string) error {
	if !disk.IsOS(fsys) {
		return nil
	}
	return CheckRestored(storeOf(fsys, dir))
}

// storeOf returns the directory of streams that has the stream, set or partition in dir.
func storeOf(fsys disk.FS, dir string) string {
	store := filepath.Join(dir, "..")
	if has(fsys, filepath.Join(store, metafile.PartitionsFile)) {
		store = filepath.Join(store, "..")
	}
	return store
}
