package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/testkit/longtest"
)

// tickAll gives every node one tick, so that their clocks agree, and then lets them work in a random order.
func (g *group) tickAll() {
	for _, m := range g.nodes {
		g.step(m, Input{Ticks: 1})
	}
	for range 10 * len(g.nodes) {
		m := g.nodes[g.rand.IntN(len(g.nodes))]
		g.deliver()
		g.write(m)
		g.apply(m)
		g.install(m)
	}
}

// acknowledgeWithout proposes data, and returns as soon as the leader has acknowledged it. The lagging nodes receive
// nothing, and the other followers may not know yet that the entry is committed.
func (g *group) acknowledgeWithout(leader *member, lagging []*member, data string) {
	if err := g.propose(leader, Proposal{Data: []byte(data)}); err != nil {
		g.t.Fatal(err)
	}
	for range 10_000 {
		g.wire = slices.DeleteFunc(g.wire, func(m *pb.Message) bool {
			return slices.Contains(lagging, g.nodes[m.GetTo()-1])
		})
		if g.acked[data] {
			return
		}
		m := g.nodes[g.rand.IntN(len(g.nodes))]
		g.deliver()
		g.write(m)
		g.apply(m)
	}
	g.t.Fatalf("%s is not acknowledged", data)
}

// TestRestoredNodeElectsNoLaggingLeader restores one node of the bare quorum that has acknowledged an entry. Together
// with the lagging nodes it could elect a leader that lacks the entry, although running nodes still have it.
func TestRestoredNodeElectsNoLaggingLeader(t *testing.T) {
	longtest.Sequential(t)
	for _, size := range []int{3, 5} {
		for _, role := range []string{"leader", "follower"} {
			for seed := range longtest.Pick[uint64](5, 50, 500) {
				t.Run(fmt.Sprintf("nodes=%d/restored=%s/seed=%d", size, role, seed), func(t *testing.T) {
					restoreBesideLaggingNodes(newGroup(t, seed, size), role)
				})
			}
		}
	}
}

func restoreBesideLaggingNodes(g *group, role string) {
	g.join()
	for range 100 {
		g.tickAll()
	}
	leader := g.leader()
	followers := slices.DeleteFunc(slices.Clone(g.nodes), func(m *member) bool { return m == leader })
	lagging := followers[len(followers)/2:]
	node := leader
	if role == "follower" {
		node = followers[0]
	}

	image, checkpoint, saved := node.log.synced.clone(), node.checkpoint, node.saved
	g.acknowledgeWithout(leader, lagging, "order")
	if g.rand.IntN(2) == 0 {
		g.wire = nil
	}
	node.log.synced, node.checkpoint, node.saved = image, checkpoint, saved
	for _, m := range g.nodes {
		if m == node || g.rand.IntN(3) == 0 {
			g.start(m)
		}
	}

	for range 200 {
		g.tickAll()
	}
	g.check()
	for _, m := range g.nodes {
		if !slices.ContainsFunc(m.entries, func(e string) bool { return strings.HasSuffix(e, ":order") }) {
			g.t.Errorf("node %d lacks the acknowledged entry: %+v", m.id, m.core.Status())
		}
	}
}

// TestProbationEnds counts the ticks until node 2, which has just started, supports node 1 with the same log.
func TestProbationEnds(t *testing.T) {
	same, newer := Position{Term: 2, Index: 11}, Position{Term: 2, Index: 12}
	for _, c := range []struct {
		node3   string
		message *pb.Message
		want    int
	}{
		{"campaigns with the same log", toNode2(pb.MsgPreVote, 3, 3, same, 0), 0},
		{"supports node 2", toNode2(pb.MsgPreVoteResp, 3, 3, Position{}, 0), 0},
		{"is a leader that node 2 has caught up with", toNode2(pb.MsgHeartbeat, 3, 2, Position{}, 11), 0},
		{"is a leader with more committed entries", toNode2(pb.MsgApp, 3, 2, newer, 12), 40},
		{"is a leader of a later term", toNode2(pb.MsgHeartbeat, 3, 3, Position{}, 0), 40},
		{"is silent", nil, 40},
		{"campaigns with a newer log", toNode2(pb.MsgPreVote, 3, 3, newer, 0), 120},
	} {
		t.Run("node 3 "+c.node3, func(t *testing.T) {
			g, m := restored(t, 11, 2)
			warnings := 0
			m.core.config.Logger = func(string, string) { warnings++ }
			if c.message != nil {
				g.feed(m, c.message)
			}
			g.step(m, Input{Dead: 3})
			if got := ticksUntilSupport(g, m, same); got != c.want {
				t.Errorf("node 2 waits for %d ticks, want %d", got, c.want)
			}
			if want := min(c.want, 1); warnings != want {
				t.Errorf("%d warnings, want %d", warnings, want)
			}
		})
	}
}

func TestProbationWaitsForNoLearner(t *testing.T) {
	g, m := restored(t, 11, 2)
	m.checkpoint.Conf = &pb.ConfState{Voters: []uint64{1, 2}, Learners: []uint64{3}}
	g.start(m)
	if got := ticksUntilSupport(g, m, Position{Term: 2, Index: 11}); got != 0 {
		t.Errorf("node 2 waits for %d ticks", got)
	}
}

// ticksUntilSupport lets node 1 ask for a pre-vote in every tick. It returns -1 if node 2 never grants one.
func ticksUntilSupport(g *group, m *member, candidate Position) int {
	isGrant := func(m *pb.Message) bool { return m.GetType() == pb.MsgPreVoteResp && !m.GetReject() }
	for ticks := range 1000 {
		g.wire = nil
		g.feed(m, toNode2(pb.MsgPreVote, 1, 9, candidate, 0))
		if slices.ContainsFunc(g.wire, isGrant) {
			return ticks
		}
		g.step(m, Input{Ticks: 1})
	}
	return -1
}
