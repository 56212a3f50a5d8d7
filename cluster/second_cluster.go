package cluster

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
)

// A node that returns to an image from when it was the only voter needs no other node to lead. It can tell only when
// the real leader contacts it.

var errSecondCluster = errors.New("this node is the only voter that it knows of, but its cluster has another " +
	"leader: the directory is probably an old disk image. It alone has the records that it has acknowledged since, " +
	"so move it aside, and replace the node with ledgerctl cluster join --replace")

// outdatedFile has the ID of the cluster in which the node must not run again. Without it, each restart by a service
// manager would accept appends for a moment.
const outdatedFile = "outdated"

// screen is receive, unless the messages show that this node runs as a second cluster.
func (n *Node) screen(messages []*pb.Message, urgent bool) {
	if !n.votesAlone() || !slices.ContainsFunc(messages, n.showsOtherLeader) {
		n.receive(messages, urgent)
		return
	}
	n.fail(errSecondCluster)
	n.markOutdated.Do(func() {
		path := filepath.Join(n.root, nodeDir, outdatedFile)
		if err := disk.Replace(n.fsys, path, disk.Content([]byte(n.id.Cluster))); err != nil {
			n.o.Logger.Error("nothing keeps this node from starting again", "err", err)
		}
	})
}

func (n *Node) votesAlone() bool {
	conf := n.members().Conf
	return !conf.Joint() && len(conf.Voters) == 1 && conf.Voters[0] == n.id.Node
}

// showsOtherLeader reports whether a message is from a leader that cannot exist. A voter leaves only by its removal,
// and the only voter has every entry that adds another.
func (n *Node) showsOtherLeader(m *pb.Message) bool {
	e := n.running()
	fromLeader := m.GetType() == pb.MsgHeartbeat || m.GetType() == pb.MsgApp || m.GetType() == pb.MsgSnap
	if e == nil || !fromLeader {
		return false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.core.KnowsVoters() && n.votesAlone() && !n.members().Removed(m.GetFrom())
}

// checkNotOutdated refuses a node that screen has stopped. RecoverAlone makes it another cluster's.
func checkNotOutdated(fsys disk.FS, root string, id identity) error {
	cluster, err := streamdir.Read(fsys, filepath.Join(root, nodeDir, outdatedFile), streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil && string(cluster) == id.Cluster {
		return errSecondCluster
	}
	return err
}
