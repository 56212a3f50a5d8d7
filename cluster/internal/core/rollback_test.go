package core

import (
	"errors"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
)

// restored returns node 2 of three, whose log has entries of these terms after entry 10.
func restored(t *testing.T, commit uint64, terms ...uint64) (*group, *member) {
	t.Helper()
	m := &member{id: 2, log: new(memoryLog), proposed: map[Position]string{},
		checkpoint: Checkpoint{Index: 10, Term: 1, Conf: &pb.ConfState{Voters: []uint64{1, 2, 3}}}}
	hard := &pb.HardState{Term: new(terms[len(terms)-1]), Commit: new(commit)}
	if err := errors.Join(m.log.Reset(10, 1), m.log.Append(hard, entriesAfter(10, terms...), true)); err != nil {
		t.Fatal(err)
	}
	g := newGroup(t, 1, 1)
	g.start(m)
	return g, m
}

func entriesAfter(index uint64, terms ...uint64) (entries []*pb.Entry) {
	for i, term := range terms {
		entries = append(entries, &pb.Entry{Index: new(index + 1 + uint64(i)), Term: new(term)})
	}
	return entries
}

func toNode2(kind pb.MessageType, from, term uint64, at Position, commit uint64) *pb.Message {
	return &pb.Message{Type: kind.Enum(), From: new(from), To: new(uint64(2)), Term: new(term),
		LogTerm: new(at.Term), Index: new(at.Index), Commit: new(commit)}
}

// feed delivers a message and finishes the writes that follow from it.
func (g *group) feed(m *member, msg *pb.Message) {
	g.step(m, Input{Messages: []*pb.Message{msg}})
	for len(m.writes) > 0 {
		g.write(m)
	}
}

func TestRolledBackStaysUnhealthyAcrossRestart(t *testing.T) {
	g, m := restored(t, 11, 2)
	g.feed(m, toNode2(pb.MsgHeartbeat, 1, 4, Position{}, 13))
	if s := m.core.Status(); s.Healthy || s.Term != 5 || s.Known != 13 {
		t.Fatalf("after the heartbeat: %+v", s)
	}
	g.start(m)
	m.core.probation.over = true // it would withhold the vote too
	g.feed(m, toNode2(pb.MsgVote, 3, 9, Position{Term: 4, Index: 12}, 0))
	if m.log.HardState().GetVote() != 0 {
		t.Error("it votes for a log without what it acknowledged")
	}
	app := toNode2(pb.MsgApp, 1, 10, Position{Term: 2, Index: 11}, 13)
	app.Entries = entriesAfter(11, 4, 4)
	if g.feed(m, app); !m.core.Status().Healthy {
		t.Error("it has not healed")
	}
}

func TestRolledBackTailIsNotCommitted(t *testing.T) {
	g, m := restored(t, 10, 2, 2, 2) // the leader has replaced these entries
	g.feed(m, toNode2(pb.MsgHeartbeat, 1, 3, Position{}, 12))
	if got := m.core.Status().Commit; got != 10 {
		t.Fatalf("commit index %d, want 10", got)
	}
	g.feed(m, toNode2(pb.MsgApp, 1, 3, Position{Term: 3, Index: 12}, 12))
	if s := m.core.Status(); s.Healthy || s.Term != 4 {
		t.Errorf("after the append: %+v", s)
	}
}

func TestForkStopsTheNode(t *testing.T) {
	for term, want := range map[uint64]error{2: nil, 3: ErrForked} {
		_, m := restored(t, 13, 2, 2, 2)
		app := toNode2(pb.MsgApp, 1, 3, Position{Term: 2, Index: 11}, 11)
		app.Entries = entriesAfter(11, term)
		if _, err := m.core.Step(Input{Messages: []*pb.Message{app}}); !errors.Is(err, want) {
			t.Errorf("entry 12 of term %d: %v, want %v", term, err, want)
		}
	}
}

func TestCandidateWithoutCommittedEntriesGivesUp(t *testing.T) {
	g, full := restored(t, 13, 2, 2, 2)
	g.feed(full, toNode2(pb.MsgPreVote, 1, 3, Position{Term: 2, Index: 11}, 0))
	veto := g.wire[0]
	veto.From, veto.To = new(uint64(3)), new(uint64(2))
	for _, told := range []bool{false, true} {
		g, m := restored(t, 11, 2)
		m.core.probation.over = true // it would wait for node 3
		warnings := 0
		m.core.config.Logger = func(string, string) { warnings++ }
		g.step(m, Input{Campaign: true})
		g.feed(m, toNode2(pb.MsgPreVoteResp, 1, 3, Position{}, 0))
		g.feed(m, toNode2(pb.MsgPreVoteResp, 1, 3, Position{}, 0))
		if told {
			g.feed(m, veto)
		}
		g.feed(m, toNode2(pb.MsgVoteResp, 1, 3, Position{}, 0))
		g.feed(m, toNode2(pb.MsgVoteResp, 1, 3, Position{}, 0))
		if told != (warnings == 1) {
			t.Errorf("told of committed entries: %v; %d warnings", told, warnings)
		}
		if leads := m.core.Status().Leads; leads == told {
			t.Errorf("told of committed entries: %v; leads: %v", told, leads)
		}
	}
}
