package cluster

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// checkNoNode refuses a destination that is the directory of a node.
func checkNoNode(dest string) error {
	if _, err := Address(dest); err == nil {
		return fmt.Errorf("%w: %s is the directory of a cluster node: back up to another directory",
			stream.ErrExists, dest)
	}
	return nil
}

// checkNoBackup refuses to create a node in a backup, or in a directory that has the backup of a stream.
func checkNoBackup(fsys disk.FS, root string) error {
	entries, _ := fsys.ReadDir(root) // a new directory has none
	for _, e := range entries {
		dir := filepath.Join(root, e.Name)
		if backup.IsStream(partition.Dir(dir, 0)) {
			dir = partition.Dir(dir, 0)
		}
		if err := backup.CheckWritable(fsys, dir); err != nil {
			return err
		}
	}
	return nil
}

// lockDest creates a backup's destination and excludes other backups from it. It removes what an
// interrupted backup of a stopped node left there.
func lockDest(fsys disk.FS, dest string) (io.Closer, error) {
	if err := disk.MakeDirs(fsys, filepath.Clean(dest)); err != nil {
		return nil, err
	}
	lock, err := fsys.Lock(dest)
	if errors.Is(err, disk.ErrLocked) {
		return nil, fmt.Errorf("another backup to %s is running: %w", dest, err)
	}
	if err != nil {
		return nil, err
	}
	if err := os.RemoveAll(filepath.Join(dest, replayDir)); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}

// checkNotNewer refuses a destination whose copy of a stream has more records or schema versions than the
// source. A copy that cannot be read passes: copying repairs or reports it.
func checkNotNewer(fsys disk.FS, dest string, st *state.Stream) error {
	dir := partition.Path(dest, st.Name)
	if end := endOfCopy(fsys, dir); !st.Removed && end > st.Next {
		return fmt.Errorf("%w: %s has records up to %d, and this backup only up to %d: "+
			"back up a current node, or to another directory", stream.ErrExists, dir, end, st.Next)
	}
	if info, err := stream.ReadInfoOn(fsys, dir); err == nil && !st.Removed && !st.Versions().Extends(info.Versions()) {
		return fmt.Errorf("%w: %s has a schema version that this backup lacks: "+
			"back up a current node, or to another directory", stream.ErrExists, dir)
	}
	return nil
}

// endOfCopy returns the end of the stream in dir, or 0 if it cannot be read.
func endOfCopy(fsys disk.FS, dir string) uint64 {
	r, err := stream.OpenReaderWith(dir, stream.ReadOptions{FS: fsys})
	if err != nil {
		return 0
	}
	defer func() { _ = r.Close() }()
	snapshot, err := r.Snapshot()
	if err != nil {
		return 0
	}
	defer snapshot.Close()
	return uint64(snapshot.End())
}
