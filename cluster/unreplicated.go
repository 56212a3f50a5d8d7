package cluster

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// isLocal reports whether dir holds a stream that no cluster replicates.
func isLocal(fsys disk.FS, dir string) bool {
	info, err := stream.ReadInfoOn(fsys, dir)
	return err == nil && info.Durability != stream.Replicated
}

// unreplicated returns the streams and sets in a node's directory that are not part of the cluster.
func unreplicated(fsys disk.FS, root string) (names []string) {
	entries, _ := fsys.ReadDir(root) // reading the streams reports the error
	for _, e := range entries {
		if dir := filepath.Join(root, e.Name); isLocal(fsys, dir) || isLocal(fsys, partition.Dir(dir, 0)) {
			names = append(names, e.Name)
		}
	}
	return names
}

// checkAllReplicated returns an error for each stream below root that the backup in dest lacks, because the cluster
// does not have it.
func checkAllReplicated(fsys disk.FS, root, dest string) error {
	entries, err := fsys.ReadDir(root)
	local := unreplicated(fsys, root)
	for _, e := range entries {
		dir := filepath.Join(root, e.Name)
		switch {
		case e.Regular, strings.HasPrefix(e.Name, "."), e.Name == "lost+found", dir == filepath.Clean(dest):
		case slices.Contains(local, e.Name):
			err = errors.Join(err, backup.Refuse(dir+" is not replicated, so the backup lacks it; move it out of the "+
				"node's directory, and use ledgerctl backup"))
		case !backup.IsStream(dir) && !backup.IsStream(partition.Dir(dir, 0)):
			err = errors.Join(err, backup.CheckNotNested(dir))
		}
	}
	return err
}

func warnUnreplicated(fsys disk.FS, root string, log *slog.Logger) {
	for _, name := range unreplicated(fsys, root) {
		log.Warn("this data is not replicated or backed up; move it out of the node's directory and import it",
			"dir", filepath.Join(root, name))
	}
}

// checkNoLocalSet refuses a name that an unreplicated set has on this node.
func (n *Node) checkNoLocalSet(name string) error {
	if dir := filepath.Join(n.root, name); isLocal(n.fsys, partition.Dir(dir, 0)) {
		return fmt.Errorf("%w: %s holds partitions that are not replicated; move them out of the node's directory",
			stream.ErrExists, dir)
	}
	return nil
}
