package core

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/testkit/longtest"
)

// TestGroup: three nodes over a bad network, which are cut off from power now and then, apply
// one sequence of entries, in which is all that was acknowledged.
func TestGroup(t *testing.T) {
	for seed := range longtest.Short[uint64](3, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := newGroup(t, seed, 3)
			g.join()
			g.loss = 5
			for i := range 6000 {
				m := g.nodes[g.rand.IntN(3)]
				switch {
				case i%20 == 0:
					_ = g.propose(m, Proposal{Data: fmt.Appendf(nil, "p%d", i)})
				case i%1500 == 1499:
					g.start(m)
				}
				g.random()
				g.check()
			}
			g.settle()
			if len(g.acked) < 10 {
				t.Fatalf("only %d proposals were acknowledged", len(g.acked))
			}
			all := strings.Join(g.nodes[0].entries, " ") + " "
			for p := range g.acked {
				if strings.Count(all, ":"+p+" ") != 1 {
					t.Errorf("%s was acknowledged and is not there once", p)
				}
			}
		})
	}
}

// settle lets all nodes get all there is.
func (g *group) settle() {
	g.loss = 0
	for g.propose(g.leader(), Proposal{Data: []byte("end")}) != nil {
		g.random()
	}
	g.until(func() bool {
		for _, m := range g.nodes {
			if n := len(m.entries); n == 0 || !strings.HasSuffix(m.entries[n-1], ":end") {
				return false
			}
		}
		return true
	})
	g.check()
}

// TestProposeRefused: a proposal is refused by who doesn't lead, and for another term.
func TestProposeRefused(t *testing.T) {
	g := newGroup(t, 1, 2)
	l := g.leader()
	if err := g.propose(g.nodes[1], Proposal{Data: []byte("x")}); !errors.Is(err, ErrNotLeader) {
		t.Errorf("a node that doesn't lead: %v", err)
	}
	term := l.core.lead.Term
	if err := g.propose(l, Proposal{Data: []byte("x"), Term: term + 1}); !errors.Is(err, ErrNotLeader) {
		t.Errorf("another term: %v", err)
	}
	if err := g.propose(l, Proposal{Data: []byte("x"), Term: term}); err != nil {
		t.Errorf("the leader's own term: %v", err)
	}
}

// TestOneChange: a change of the membership is refused until the last one is in a checkpoint.
func TestOneChange(t *testing.T) {
	g := newGroup(t, 1, 3)
	add := func(id uint64) Proposal {
		return Proposal{Change: &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{{
			Type: pb.ConfChangeAddLearnerNode.Enum(), NodeId: new(id)}}}}
	}
	l := g.leader()
	if err := g.propose(l, add(2)); err != nil {
		t.Fatal(err)
	}
	changed := l.core.proposedChange
	for l.checkpoint.Changed < changed {
		if err := g.propose(l, add(3)); !errors.Is(err, ErrChanging) {
			t.Fatalf("a second change at once: %v", err)
		}
		g.random()
	}
	if err := g.propose(l, add(3)); err != nil {
		t.Errorf("a change after a checkpoint: %v", err)
	}
}

// TestCommitBeforeChange: a change of the membership is applied only when a synced hard state
// counts it as committed.
func TestCommitBeforeChange(t *testing.T) {
	g := newGroup(t, 3, 3)
	g.join()
	for _, m := range g.nodes {
		if m.core.changed == 0 {
			t.Fatalf("node %d applied no change", m.id)
		}
		if m.log.synced.hard.GetCommit() < m.core.changed {
			t.Errorf("node %d applied the change %d, and its disk has commit %d",
				m.id, m.core.changed, m.log.synced.hard.GetCommit())
		}
	}
}

// TestLostTail: a node that lost entries which it had acknowledged gets them again from the leader
// that it acknowledged them to.
func TestLostTail(t *testing.T) {
	g := newGroup(t, 4, 3)
	g.join()
	for i := range 4 {
		if err := g.propose(g.leader(), Proposal{Data: fmt.Appendf(nil, "p%d", i)}); err != nil {
			t.Fatal(err)
		}
	}
	g.settle()
	leader := g.leader()
	i := slices.IndexFunc(g.nodes, func(m *member) bool { return m != leader })
	m := g.nodes[i]
	g.until(func() bool { return len(m.writes) == 0 })
	last := m.log.synced.last()
	m.log.damage(int(min(3, last-m.checkpoint.Index)))
	g.start(m)
	if m.core.Status().Healthy {
		t.Fatal("the node has lost nothing")
	}
	g.until(func() bool { return m.core.Status().Healthy && m.log.LastIndex() >= last })
	g.settle()
}

// TestStalledLeader: a leader whose disk stands still is one no more before long, and its group
// goes on without it.
func TestStalledLeader(t *testing.T) {
	for _, idle := range []bool{false, true} { // whether the others have all of its log
		g := newGroup(t, 5, 3)
		g.join()
		old := g.leader()
		term := old.core.lead.Term
		if !idle {
			if err := g.propose(old, Proposal{Data: []byte("stuck")}); err != nil {
				t.Fatal(err)
			}
		}
		g.stalled = old
		if err := g.propose(old, Proposal{Data: []byte("more")}); err != nil {
			t.Fatal(err)
		}
		g.until(func() bool {
			for _, m := range g.nodes {
				if m != old && m.core.Ready() && m.core.lead.Term > term {
					return true
				}
			}
			return false
		})
		g.stalled = nil
		g.settle()
	}
}

// TestStalledTogether: a leader stays while no follower's disk does better, as where nodes share one.
// It hands over when theirs recover and its own does not.
func TestStalledTogether(t *testing.T) {
	g := newGroup(t, 5, 3)
	g.join()
	g.settle()
	old := g.leader()
	term := old.core.lead.Term
	if err := g.propose(old, Proposal{Data: []byte("stuck")}); err != nil {
		t.Fatal(err)
	}
	for tick := range 10 * old.core.config.ElectionTicks { // nobody writes
		for _, m := range g.nodes {
			g.step(m, Input{Ticks: 1})
		}
		for len(g.wire) > 0 {
			g.deliver()
		}
		if l := old.core.lead; !l.Leads || l.Term != term || old.core.HandingOver() {
			t.Fatalf("the leader gives up in tick %d", tick)
		}
	}
	g.stalled = old
	g.until(func() bool {
		return slices.ContainsFunc(g.nodes, func(m *member) bool { return m != old && m.core.Ready() })
	})
	g.stalled = nil
	g.settle()
}

// TestDamagedLeader: a leader whose log has a damaged entry that isn't applied ends. It would never be
// able to give it to the others.
func TestDamagedLeader(t *testing.T) {
	g := newGroup(t, 5, 3)
	g.join()
	g.settle()
	l := g.leader()
	for range 3 {
		if err := g.propose(l, Proposal{Data: []byte("x")}); err != nil {
			t.Fatal(err)
		}
	}
	for _, w := range l.writes {
		if err := w.Do(l.log); err != nil {
			t.Fatal(err)
		}
	}
	applied := l.core.applied
	for _, damaged := range []uint64{applied, applied + 1} {
		if err := l.log.Cut(damaged); err != nil { // so reads a damaged entry
			t.Fatal(err)
		}
		if _, err := l.core.Step(Input{Ticks: 1}); (err != nil) != (damaged > applied) {
			t.Errorf("%d entries are applied, and can't be read up to %d: %v", applied, damaged, err)
		}
	}
}

// TestLostTailWaits: such a node doesn't campaign either when it has heard of a leader that falls
// silent. It forgets that one, and can vote for a log that has what it lost.
func TestLostTailWaits(t *testing.T) {
	g := newGroup(t, 4, 3)
	g.join()
	g.settle()
	leader := g.leader()
	m := g.nodes[slices.IndexFunc(g.nodes, func(m *member) bool { return m != leader })]
	g.until(func() bool { return len(m.writes) == 0 })
	m.log.damage(1)
	g.start(m)
	term := m.core.Status().Term + 1
	heartbeat := &pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(leader.id), To: new(m.id), Term: new(term), Commit: new(uint64(0))}
	g.step(m, Input{Messages: []*pb.Message{heartbeat}})
	if got := m.core.Status().Leader; got != leader.id {
		t.Fatalf("node %d leads, want %d", got, leader.id)
	}
	for range 100 {
		for _, msg := range g.step(m, Input{Ticks: 1}).Messages {
			if msg.GetType() == pb.MsgPreVote || msg.GetType() == pb.MsgVote {
				t.Fatalf("it campaigns: %v", msg)
			}
		}
	}
	if s := m.core.Status(); s.Leader != 0 || s.Healthy {
		t.Errorf("after a long silence: %+v", s)
	}
}

// TestTermOfCheckpoint: a node that took over a checkpoint before it heard of any term is in the
// checkpoint's, and can refuse a vote.
func TestTermOfCheckpoint(t *testing.T) {
	log := new(memoryLog)
	if err := log.Reset(20, 3); err != nil {
		t.Fatal(err)
	}
	c, err := New(Config{ID: 4}, log, Checkpoint{Index: 20, Term: 3, Conf: &pb.ConfState{Voters: []uint64{1, 2}, Learners: []uint64{4}}})
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Status().Term; got != 3 {
		t.Errorf("term %d, want 3", got)
	}
	c.probation.over = true // so that raft sees the request
	ask := &pb.Message{Type: pb.MsgPreVote.Enum(), From: new(uint64(1)), To: new(uint64(4)), Term: new(uint64(4)),
		Index: new(uint64(9)), LogTerm: new(uint64(2))}
	if out, err := c.Step(Input{Messages: []*pb.Message{ask}}); err != nil || len(out.Writes)+len(out.Messages) == 0 {
		t.Errorf("a vote for a shorter log: %+v, %v", out, err)
	}
}

// TestCampaignAgain: the nodes that are left find again and again that the leader is gone, more often than
// answers arrive. They elect one of them all the same.
func TestCampaignAgain(t *testing.T) {
	for seed := range uint64(20) {
		g := newGroup(t, seed, 3)
		g.join()
		g.settle()
		dead := g.leader()
		left := slices.DeleteFunc(slices.Clone(g.nodes), func(m *member) bool { return m == dead })
		for _, m := range left {
			g.until(func() bool { return m.core.lead.Leader == dead.id })
		}
		g.wire = nil
		leads := func(m *member) bool { return m.core.lead.Leads }
		for tries := 0; !slices.ContainsFunc(left, leads); tries++ {
			if tries == 300 {
				t.Fatalf("seed %d: nobody leads after %d tries", seed, tries)
			}
			m := left[g.rand.IntN(2)]
			g.step(m, Input{Dead: dead.id, Campaign: true})
			g.write(m)
			g.apply(m)
			g.wire = slices.DeleteFunc(g.wire, func(m *pb.Message) bool { return m.GetTo() == dead.id })
			for range 2 { // which is what a try and its answer are
				g.deliver()
			}
		}
	}
}

// TestSpare: what is kept for members that lag is bounded in entries and in bytes.
func TestSpare(t *testing.T) {
	g := newGroup(t, 1, 1)
	l := g.leader()
	for range 20 {
		if err := g.propose(l, Proposal{Data: make([]byte, 100)}); err != nil {
			t.Fatal(err)
		}
	}
	end := l.core.last
	g.settle()
	for _, c := range []struct{ entries, bytes, want uint64 }{
		{5, 1 << 20, end - 5}, {5, 300, end - 3}, {5, 399, end - 3}, {5, 99, end}, {1 << 20, 200, end - 2},
	} {
		l.core.config.KeepEntries, l.core.config.KeepBytes = c.entries, c.bytes
		if got := l.core.spare(end); got != c.want {
			t.Errorf("%d entries, %d bytes: up to %d of %d, want %d", c.entries, c.bytes, got, end, c.want)
		}
	}
}
