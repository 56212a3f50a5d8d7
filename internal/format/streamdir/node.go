package streamdir

import (
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// NodeRoot returns the directory of the cluster node that has the stream, set or partition in dir.
func NodeRoot(fsys disk.FS, dir string) (root string, ok bool) {
	exists := func(path ...string) bool {
		_, err := fsys.Stat(filepath.Join(path...))
		return err == nil
	}
	candidates := []string{dir}
	if target, err := filepath.EvalSymlinks(dir); err == nil {
		candidates = append(candidates, target)
	}
	for _, dir := range candidates {
		root := filepath.Join(dir, "..")
		if exists(root, metafile.PartitionsFile) {
			root = filepath.Join(root, "..")
		}
		if exists(root, metafile.NodeDir, metafile.NodeFile) {
			return root, true
		}
	}
	return "", false
}

// ClusterOf returns the ID of the cluster that has the stream in dir, or "" if that is unknown.
func ClusterOf(fsys disk.FS, dir string) string {
	root, ok := NodeRoot(fsys, dir)
	if !ok {
		return ""
	}
	var id struct {
		Cluster string `json:"cluster"`
	}
	path := filepath.Join(root, metafile.NodeDir, metafile.NodeFile)
	if b, err := Read(fsys, path, SmallMax); err != nil || metafile.DecodeSidecar(path, b, &id) != nil {
		return ""
	}
	return id.Cluster
}
