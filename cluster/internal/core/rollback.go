package core

import (
	"errors"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"
)

// ErrForked means that the leader's log contradicts entries that are committed on this node. Raft
// rules this out unless other nodes have forgotten what they acknowledged.
var ErrForked = errors.New("the leader's log contradicts entries that this node has committed")

// checkHeartbeat reports whether raft may see a heartbeat. The commit index in a heartbeat never
// exceeds what this node has acknowledged to that leader, so it exposes a log that went back in time.
func (c *Core) checkHeartbeat(m *pb.Message, out *Output) bool {
	if m.GetCommit() > c.last {
		c.collect(out)
	}
	s := c.node.BasicStatus()
	if m.GetTerm() < s.GetTerm() || m.GetCommit() <= s.GetCommit() {
		return true
	}
	c.acknowledged = Position{Term: m.GetTerm(), Index: m.GetCommit()}
	if m.GetCommit() > c.last {
		c.rolledBack(out)
		return false
	}
	if c.storage.last().Term != m.GetTerm() {
		// A restored log may end with entries that the leader has replaced. Leave committing to
		// appends, which compare the logs.
		m.Commit = new(s.GetCommit())
	}
	return true
}

// checkRejection detects a restored log that is long enough but holds other entries: the node
// rejects an append at a position that it has acknowledged to the same leader.
func (c *Core) checkRejection(m *pb.Message, out *Output) {
	if m.GetType() == pb.MsgAppResp && m.GetReject() && m.GetTerm() == c.acknowledged.Term &&
		m.GetIndex() <= c.acknowledged.Index && m.GetTerm() == c.node.BasicStatus().GetTerm() {
		c.rolledBack(out)
	}
}

// rolledBack treats the missing entries as a lost tail, and records that in the log so that it
// holds after a restart.
func (c *Core) rolledBack(out *Output) {
	lost := c.acknowledged
	if c.floor.below(lost) {
		c.floor = lost
	}
	c.order(&Write{Lost: c.floor}, out)
	c.termAfter(lost.Term)
	out.RolledBack = &lost
}

// checkFork compares an append with the committed entries. Raft would assume that they match.
func (c *Core) checkFork(m *pb.Message) error {
	committed := max(c.applied, c.firstCommit)
	if m.GetType() != pb.MsgApp || m.GetIndex() > committed || m.GetTerm() < c.lead.Term {
		return nil
	}
	at := Position{Term: m.GetLogTerm(), Index: m.GetIndex()}
	if n := min(uint64(len(m.GetEntries())), committed-at.Index); n > 0 {
		at = Position{Term: m.GetEntries()[n-1].GetTerm(), Index: at.Index + n}
	}
	own, err := c.storage.log.Term(at.Index)
	forked := err == nil && own != at.Term
	if err != nil { // the entry was cut, but terms never decrease
		own, err = c.storage.log.Term(committed)
		forked = err == nil && own < at.Term
	}
	if forked {
		return fmt.Errorf("%w: entry %d of node %d", ErrForked, at.Index, m.GetFrom())
	}
	return nil
}

// checkElection reports whether raft may see a request for a vote, or an answer to one.
//
// A restored node and a lagging one can form a quorum that lacks committed entries, and there may be
// no leader to tell them. So a node that has those entries tells the candidate, which then gives up.
// This never blocks a sound election: a rightful leader has every committed entry.
func (c *Core) checkElection(m *pb.Message, out *Output) bool {
	at := Position{Term: m.GetLogTerm(), Index: m.GetIndex()}
	if isVoteResponse(m) {
		if m.GetReject() && c.required.below(at) {
			c.required = at
		}
		if m.GetReject() || !c.storage.last().below(c.required) {
			return true
		}
		if c.explained != c.required { // otherwise nothing shows why a quorum elects no leader
			c.explained = c.required
			logger{c.config.Logger}.Warningf("this node will not become leader: it lacks entry %d, which another node "+
				"has committed; if no leader is elected, start the nodes that are down", c.required.Index)
		}
		return false
	}
	index := max(c.applied, c.firstCommit)
	if term, err := c.storage.log.Term(index); err == nil && at.below(Position{Term: term, Index: index}) {
		out.Messages = append(out.Messages, &pb.Message{Type: pb.MsgPreVoteResp.Enum(), From: new(c.config.ID),
			To: new(m.GetFrom()), Term: new(term), Reject: new(true), LogTerm: new(term), Index: new(index)})
	}
	return c.healthy() || !at.below(c.floor)
}

// KnowsVoters reports whether the node has applied every change of the voters that it had acknowledged before it
// started.
func (c *Core) KnowsVoters() bool {
	appliedAll := c.applied == c.last && c.applying == 0 && c.floor == (Position{})
	return appliedAll || c.ownApplied()
}
