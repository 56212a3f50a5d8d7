package cluster

import (
	"example.com/ledger/cluster/internal/raftlog"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}

// Create is the function Create on a file system, for tests that cut the power or make the disk fail.
//
// Not public: the file system is not part of the API.
func (internalAPI) Create(fsys disk.FS, root string, o Options) (*Node, error) {
	return createOn(fsys, root, o)
}

// OpenLog opens a Raft log without a node.
//
// Not public: only the benchmarks need it, to compare the log with others, and their module cannot import raftlog.
func (internalAPI) OpenLog(dir string) (*raftlog.Log, error) {
	return raftlog.Open(disk.OS(), dir, raftlog.Options{})
}
