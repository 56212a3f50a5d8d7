package core

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// A leader whose disk stands still holds up every append, and goes on sending heartbeats, so that
// nobody takes its place. After two election timeouts without a finished write or apply it hands
// over to whoever is furthest; after four it sends nothing more as a leader, and the others elect
// one. Time in which the followers' logs stand still too does not count: none would do better.
type stall struct {
	written, applied uint64 // where the node was at the last tick
	ticks            int    // for how long it hasn't got further
	silent           bool
}

// watchDisk looks, at each tick, whether what is under way gets on.
func (c *Core) watchDisk() {
	s := &c.stall
	if c.written != s.written || c.applied != s.applied || c.written == c.writeID && c.applying == 0 {
		*s = stall{written: c.written, applied: c.applied}
		return
	}
	if c.allWait() {
		return
	}
	s.ticks++
	if !c.lead.Leads {
		return
	}
	switch s.ticks {
	case 2 * c.config.ElectionTicks:
		if to := c.successor(); to.ID != 0 {
			c.node.TransferLeader(to.ID)
		}
	case 4 * c.config.ElectionTicks:
		s.silent = true
	}
}

// allWait reports whether this node leads and waits for entries that its successor has not written either.
func (c *Core) allWait() bool {
	to := c.successor()
	return to.ID != 0 && slices.ContainsFunc(c.Members(), func(m Member) bool {
		return m.ID == c.config.ID && m.Match < c.last && to.Match <= m.Match
	})
}

// successor is the voter that is furthest, but for this one. Its ID is 0 if none has answered of late.
func (c *Core) successor() Member {
	var best Member
	for _, m := range c.Members() {
		if m.ID != c.config.ID && !m.Learner && m.Active && (best.ID == 0 || m.Match > best.Match) {
			best = m
		}
	}
	return best
}

// muted reports whether a message is one that a silent leader keeps to itself.
func (c *Core) muted(m *pb.Message) bool {
	return c.stall.silent && (m.GetType() == pb.MsgHeartbeat || m.GetType() == pb.MsgApp)
}
