package core

import (
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
)

// A membership change splits a batch of committed entries and forces a checkpoint in the middle of it. Raft counts
// the batch as applied only at its end, and reads all of it if the node campaigns before then.
func TestCampaignInsideABatch(t *testing.T) {
	g := newGroup(t, 1, 3)
	g.join()
	g.settle()
	leader := g.leader()
	leader.core.config.KeepEntries = 1000
	follower := g.nodes[leader.id%3]
	change := &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{{
		Type: pb.ConfChangeAddNode.Enum(), NodeId: new(follower.id)}}}
	entry := Proposal{Data: []byte("x")}
	for _, p := range []Proposal{entry, entry, entry, entry, {Change: change}, entry} {
		if err := g.propose(leader, p); err != nil {
			t.Fatal(err)
		}
	}
	last := leader.core.last
	g.until(func() bool { // the follower then receives them all at once
		g.wire = slices.DeleteFunc(g.wire, func(m *pb.Message) bool {
			return m.GetTo() == follower.id && m.GetType() == pb.MsgApp
		})
		return leader.core.applied >= last
	})
	g.until(func() bool { return follower.checkpoint.Changed == last-1 })
	for len(follower.writes) > 0 {
		g.write(follower)
	}
	if applied := follower.core.node.BasicStatus().Applied; applied >= last-1 {
		t.Fatalf("raft has applied %d of %d entries, so the batch is over", applied, last)
	}
	g.step(follower, Input{Dead: leader.id, Campaign: true})
	g.until(func() bool { return follower.log.FirstIndex() >= last-1 })
	g.check()
}
