package core

import (
	"encoding/binary"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
)

// propose appends an entry, if this node leads. Its term is checked in the same step: a
// proposal never reaches the log of another term.
func (c *Core) propose(p Proposal) Proposed {
	term := c.node.BasicStatus().GetTerm()
	if !c.lead.Leads || c.lead.Term != term || p.Term != 0 && p.Term != term {
		return Proposed{Err: ErrNotLeader}
	}
	var err error
	if p.Change != nil {
		if err := c.mayChange(p.Change); err != nil {
			return Proposed{Err: err}
		}
		err = c.node.ProposeConfChange(p.Change)
	} else {
		err = c.node.Propose(p.Data)
	}
	switch {
	case errors.Is(err, raft.ErrProposalDropped):
		return Proposed{Err: ErrBusy}
	case err != nil:
		return Proposed{Err: fmt.Errorf("core: %w", err)}
	}
	c.last++
	if p.Change != nil {
		c.proposedChange = c.last
	}
	return Proposed{Position: Position{Term: term, Index: c.last}}
}

// mayChange refuses a change of the membership until the last one is applied and in a
// durable checkpoint. A membership between two can only be left.
func (c *Core) mayChange(change *pb.ConfChangeV2) error {
	switch {
	case !c.ownApplied(), c.proposedChange > c.applied, c.changing, c.joint != change.LeaveJoint(),
		c.changed > c.storage.checkpoint.Index:
		return ErrChanging
	}
	return nil
}

func decodeChange(e *pb.Entry) (pb.ConfChangeI, error) {
	if e.GetType() == pb.EntryConfChange {
		change := new(pb.ConfChange)
		return change, proto.Unmarshal(e.GetData(), change)
	}
	change := new(pb.ConfChangeV2)
	return change, proto.Unmarshal(e.GetData(), change)
}

// readContext and readID are a number as bytes, and back.
func readContext(id uint64) []byte { return binary.LittleEndian.AppendUint64(nil, id) }

func readID(b []byte) (uint64, bool) {
	if len(b) != 8 {
		return 0, false
	}
	return binary.LittleEndian.Uint64(b), true
}

func (c *Core) leadership() Leadership {
	s := c.node.BasicStatus()
	return Leadership{Term: s.GetTerm(), Leader: s.Lead, Leads: s.RaftState == raft.StateLeader}
}

// Ready reports whether this node leads and has applied all entries of earlier terms: it
// knows then what is committed.
func (c *Core) Ready() bool { return c.ownApplied() }

// HandingOver reports whether this node leads and has asked another one to. Proposals are ErrBusy
// until that does, or has failed to for an election's time.
func (c *Core) HandingOver() bool { return c.lead.Leads && c.node.BasicStatus().LeadTransferee != 0 }

// Checkpoint returns the newest one that the core was told of.
func (c *Core) Checkpoint() Checkpoint { return c.storage.checkpoint }

// Members returns the members in the order of their ids as the leader sees them; nil on
// other nodes.
func (c *Core) Members() []Member {
	if !c.lead.Leads {
		return nil
	}
	var members []Member
	c.node.WithProgress(func(id uint64, kind raft.ProgressType, p tracker.Progress) {
		members = append(members, Member{ID: id, Learner: kind == raft.ProgressTypeLearner,
			Match: p.Match, Active: id == c.config.ID || c.active(id)})
	})
	return members
}

// active reports whether a node was heard of late: heartbeats are answered many times in that.
func (c *Core) active(id uint64) bool {
	at, ok := c.answered[id]
	return ok && c.ticks-at <= c.config.ElectionTicks
}

// Quorum reports whether a majority of the voters, this one among them, was heard since two election
// timeouts. It is for a node that doesn't lead, too: the others ask for its vote.
func (c *Core) Quorum() bool {
	up, voters := 0, 0
	c.node.WithProgress(func(id uint64, kind raft.ProgressType, _ tracker.Progress) {
		if kind == raft.ProgressTypeLearner {
			return
		}
		voters++
		if at, ok := c.heard[id]; id == c.config.ID || ok && c.ticks-at <= 2*c.config.ElectionTicks {
			up++
		}
	})
	return 2*up > voters
}

// Status returns how far the node is.
func (c *Core) Status() Status {
	s := c.node.BasicStatus()
	return Status{Leadership: c.lead, Commit: s.GetCommit(), Applied: c.applied, Last: c.last,
		LastTerm: c.storage.last().Term, Healthy: c.healthy(), Known: max(s.GetCommit(), c.leaderCommit)}
}

// A Status is how far a node is.
type Status struct {
	Leadership
	Commit  uint64
	Applied uint64
	Last    uint64

	Known    uint64 // the highest commit index that this node has heard of; it may be beyond Last
	LastTerm uint64 // of the log's last entry
	Healthy  bool   // false while the log lacks entries that this node may have acknowledged
}
