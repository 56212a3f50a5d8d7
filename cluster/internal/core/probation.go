package core

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// The limits of a probation, in election timeouts since the node started.
const (
	// campaignTimeouts is the time within which Raft makes a running voter campaign, if there is no leader.
	campaignTimeouts = 2

	// silentTimeouts is the wait for a voter that has not shown its log. One of its requests may be lost.
	silentTimeouts = 2 * campaignTimeouts

	// probationTimeouts is the wait for the voter with the newest log to win. It may have failed meanwhile.
	probationTimeouts = 12
)

// A probation keeps a node that has just started from electing a leader that lacks acknowledged entries.
//
// A node cannot tell from its disk whether it was restored from an old image. If it was, Raft's comparison of a
// candidate's log with its own proves nothing:
//
//  1. The leader A and the follower B acknowledge an entry. C lags.
//  2. A is restored, and forgets the entry.
//  3. A and C elect one of themselves, which replaces the entry on B.
//
// B cannot prevent that: it may respond last, and may not know that the entry was committed. So until a node has
// caught up with a leader, it supports only a candidate whose log is as new as that of every voter. It learns those
// logs from the messages of the election, which every release sends.
//
// A probation only drops messages, as the network may, so Raft's safety does not depend on it. Its time is limited,
// because a quorum must be able to elect a leader without the other voters. Nor does it make an old image safe:
// the node still trusts the image's list of voters, and a deposed leader of the image's term.
type probation struct {
	over      bool
	explained bool                // the log says what the node waits for
	ends      map[uint64]Position // by node: its log ends here or earlier
}

// checkProbation reports whether raft may see a request for a vote, or a response to one.
func (c *Core) checkProbation(m *pb.Message) bool {
	if c.probation.over || m.GetReject() {
		return true
	}
	candidate := Position{Term: m.GetLogTerm(), Index: m.GetIndex()}
	if isVoteResponse(m) {
		candidate = c.storage.last()
	}
	c.probation.ends[m.GetFrom()] = candidate // the sender is the candidate, or has found its own log no newer

	supported := true
	c.node.WithProgress(func(id uint64, kind raft.ProgressType, _ tracker.Progress) {
		otherVoter := id != c.config.ID && kind != raft.ProgressTypeLearner
		if otherVoter && c.mayBeAhead(id, candidate) {
			supported = false
			c.explainProbation(id)
		}
	})
	return supported
}

// mayBeAhead reports whether a voter may be running with a newer log than the candidate's.
func (c *Core) mayBeAhead(voter uint64, candidate Position) bool {
	if c.config.Down != nil && c.config.Down(voter) {
		return false
	}
	end, known := c.probation.ends[voter]
	if !known {
		return c.ticks < silentTimeouts*c.config.ElectionTicks
	}
	return candidate.below(end)
}

// explainProbation logs once why a running quorum has no leader. The short wait of an ordinary start needs no warning.
func (c *Core) explainProbation(voter uint64) {
	if c.probation.explained || c.ticks < campaignTimeouts*c.config.ElectionTicks {
		return
	}
	c.probation.explained = true
	logger{c.config.Logger}.Warningf("this node has just started, and delays the election for at most %d election "+
		"timeouts: node %d may have a newer log than the candidate", probationTimeouts, voter)
}

// reviewProbation ends the probation when the node has caught up with a leader, or when its time is over.
func (c *Core) reviewProbation() {
	if c.probation.over {
		return
	}
	last := c.storage.last()
	caughtUp := c.lead.Leader != 0 && last.Term == c.lead.Term && last.Index >= c.leaderCommit
	expired := c.ticks >= probationTimeouts*c.config.ElectionTicks
	c.probation.over = caughtUp || expired
}

func isVoteResponse(m *pb.Message) bool {
	return m.GetType() == pb.MsgVoteResp || m.GetType() == pb.MsgPreVoteResp
}
