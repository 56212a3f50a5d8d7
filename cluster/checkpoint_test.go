package cluster

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/state"
)

// TestCheckpointAroundChange: a change of the members and who votes then come one after the
// other, and no checkpoint has the one without the other.
func TestCheckpointAroundChange(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	a := &n.engine.applier
	b.stop(0) // from here on the test applies
	before, err := readCheckpoint(n.fsys, n.root)
	if err != nil {
		t.Fatal(err)
	}
	member, err := json.Marshal(state.Member{ID: 2, Address: "127.0.0.1:1", Token: "t"})
	if err != nil {
		t.Fatal(err)
	}
	data, err := proto.Marshal(&pb.ConfChangeV2{Context: member,
		Changes: []*pb.ConfChangeSingle{{Type: pb.ConfChangeAddLearnerNode.Enum(), NodeId: new(uint64(2))}}})
	if err != nil {
		t.Fatal(err)
	}
	at := before.Index + 1
	entry := &pb.Entry{Type: pb.EntryConfChangeV2.Enum(), Index: &at, Term: &before.Term, Data: data}
	if err := a.apply(core.Apply{Entries: []*pb.Entry{entry}}); err != nil {
		t.Fatal(err)
	}
	a.checkpoint(true)
	a.saving.Wait()
	if err := a.save(); err != nil {
		t.Fatal(err)
	}
	if s, err := readCheckpoint(n.fsys, n.root); err != nil || s.Index != before.Index {
		t.Fatalf("the checkpoint is at %d, %v; want %d: who votes isn't known yet", s.Index, err, before.Index)
	}
	if err := a.apply(core.Apply{Conf: &pb.ConfState{Voters: []uint64{1}, Learners: []uint64{2}}}); err != nil {
		t.Fatal(err)
	}
	a.saving.Wait()
	s, err := readCheckpoint(n.fsys, n.root)
	if err != nil || s.Index != at || !slices.Equal(s.Members.Conf.Learners, []uint64{2}) || len(s.Members.All) != 2 {
		t.Errorf("the checkpoint is at %d with %+v, %v", s.Index, s.Members, err)
	}
}

// TestCheckpointOfHalf: a node that is closed while its disk is full, in the middle of an entry, saves
// nothing of that: the entry would be applied a second time.
func TestCheckpointOfHalf(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders}); err != nil {
		t.Fatal(err)
	}
	a := &n.engine.applier
	c, err := n.engine.catalog.find("orders").batch(records(0, 1), AppendOptions{})
	if err != nil {
		t.Fatal(err)
	}
	b.stop(0) // from here on the test applies, and the stream takes nothing
	before, err := readCheckpoint(n.fsys, n.root)
	if err != nil {
		t.Fatal(err)
	}
	entry := func(after uint64, data []byte) core.Apply {
		return core.Apply{Entries: []*pb.Entry{{Type: pb.EntryNormal.Enum(), Index: new(before.Index + after),
			Term: &before.Term, Data: data}}}
	}
	if err := a.apply(entry(1, nil)); err != nil {
		t.Fatal(err)
	}
	if err := a.apply(entry(2, newRequest(c, 0).entry)); err == nil {
		t.Fatal("a closed stream takes records")
	}
	if err := a.save(); err != nil {
		t.Fatal(err)
	}
	s, err := readCheckpoint(n.fsys, n.root)
	if err != nil || s.Stream("orders").Next != 0 {
		t.Errorf("the checkpoint %d has the stream up to %d, %v", s.Index, s.Stream("orders").Next, err)
	}
}

// TestStaleOffer: a checkpoint that isn't newer than a node's own is not taken over.
func TestStaleOffer(t *testing.T) {
	t.Parallel()
	b := newBench(t, 2)
	b.leader()
	n, from := b.nodes[0], b.nodes[1]
	b.await("both have the checkpoint of the last change", func() bool {
		own, err1 := readCheckpoint(n.fsys, n.root)
		other, err2 := readCheckpoint(from.fsys, from.root)
		return err1 == nil && err2 == nil && own.Index == other.Index && len(own.Members.Conf.Voters) == 2
	})
	if err := n.fetch(core.Offer{From: from.id.Node}); err == nil || !strings.Contains(err.Error(), "and this node has") {
		t.Errorf("an old checkpoint is taken over: %v", err)
	}
}
