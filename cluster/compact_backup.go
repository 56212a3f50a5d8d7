package cluster

import (
	"fmt"

	"example.com/ledger/internal/access"
	"example.com/ledger/internal/disk"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

var pinReplica = stream.Internal(access.Key{}).PinReplica

// errOvertaken means that a stream no longer has the records of a backup's checkpoint.
var errOvertaken = fmt.Errorf("%w: compaction has passed the node's last checkpoint", ErrStale)

// backupTries bounds the checkpoints that one backup asks for.
const backupTries = 5

// pinCompacted takes a snapshot of each compacted stream, by name. Once it has succeeded, no pass can overtake
// the backup. The caller calls release in any case.
func (from backupSource) pinCompacted(fsys disk.FS,
	failed failures) (_ map[string]*stream.Snapshot, release func(), _ error) {
	pinned := map[string]*stream.Snapshot{}
	var releases []func()
	release = func() {
		for _, f := range releases {
			f()
		}
	}
	for _, st := range from.state.Streams() {
		if st.Removed || st.Compaction.IsZero() {
			continue
		}
		snap, f, err := pinReplica(fsys, partition.Path(from.root, st.Name))
		if err != nil {
			failed.add(setOf(st), fmt.Errorf("backup of %s: %w", st.Name, err))
			continue
		}
		pinned[st.Name], releases = snap, append(releases, f)
		if horizon := uint64(snap.Horizon()); horizon > 0 && horizon >= st.Next {
			return nil, release, fmt.Errorf("%w in %s", errOvertaken, st.Name)
		}
	}
	return pinned, release, nil
}
