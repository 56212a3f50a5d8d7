package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/cluster/internal/core"
)

// promoteWithin is how many entries a learner may lag when it is let vote.
const promoteWithin = 1000

// ready reports whether a learner has caught up.
func ready(m core.Member, commit uint64) bool { return m.Match > 0 && m.Match+promoteWithin >= commit }

// SetVoters makes these nodes the ones that vote, in one step, and returns when they do: three may
// become five, or another one take a lost one's place. Who had a vote and isn't among them leaves the
// cluster for good, as by RemoveMember; learners stay. Each new one must have joined, and is waited
// for until it has caught up.
//
// While the step lasts an append needs a majority of the old voters and one of the new ones. Whoever
// leads finishes it, whatever happens to this node; if it was interrupted before it began nothing has
// changed. It may be asked for again, and is to be if this node leaves by it: the error is
// ErrNotLeader then. Errors besides: ErrMember for a node that isn't there or down, and for a set of
// which a majority is down; ErrUnknown, ctx's.
func (n *Node) SetVoters(ctx context.Context, nodes ...uint64) error {
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	if len(nodes) == 0 {
		return fmt.Errorf("%w: the voter list is empty", ErrMember)
	}
	for _, id := range nodes {
		if _, ok := n.members().Find(id); !ok {
			return fmt.Errorf("%w: node %d is not in the cluster", ErrMember, id)
		}
	}
	for ticks := 0; ; ticks++ { // unlike the clock, they omit time in which this process was paused
		e, err := n.leading(ctx)
		if err != nil {
			return err
		}
		m := n.members()
		same := slices.Equal(slices.Sorted(slices.Values(m.Conf.Voters)), nodes)
		switch {
		case m.Conf.Joint() && !same:
			return fmt.Errorf("%w: another change is in progress", ErrMember)
		case m.Conf.Joint():
			e.finishChange()
		case same:
			return nil
		default:
			ready, err := e.caughtUp(nodes)
			if err != nil && ticks > 10*ticksPerElection { // one that has just begun isn't down
				return err
			}
			if !ready {
				break
			}
			err = e.propose(ctx, changeTo(m.Conf.Voters, nodes))
			if err != nil && !errors.Is(err, ErrMember) { // the last change isn't in a checkpoint yet
				return n.explain(err)
			}
		}
		pause(n.ctx, n.o.ElectionTimeout/ticksPerElection)
		if err := ctx.Err(); err != nil {
			return err
		}
	}
}

// changeTo returns the change that lets other nodes vote. It is explicit: a checkpoint with the joint
// membership comes before its end.
func changeTo(old, next []uint64) *pb.ConfChangeV2 {
	c := &pb.ConfChangeV2{Transition: pb.ConfChangeTransitionJointExplicit.Enum()}
	for _, id := range next {
		if !slices.Contains(old, id) {
			c.Changes = append(c.Changes, single(pb.ConfChangeAddNode, id))
		}
	}
	for _, id := range old {
		if !slices.Contains(next, id) {
			c.Changes = append(c.Changes, single(pb.ConfChangeRemoveNode, id))
		}
	}
	return c
}

// caughtUp reports whether nodes may vote together: a majority of them is up, and none that has no
// vote yet lags.
func (e *engine) caughtUp(nodes []uint64) (bool, error) {
	e.mu.Lock()
	members, status := e.core.Members(), e.core.Status()
	e.mu.Unlock()
	if !status.Leads { // since it was asked: the caller finds out who does
		return false, nil
	}
	up, all := 0, true
	for _, id := range nodes {
		i := slices.IndexFunc(members, func(m core.Member) bool { return m.ID == id })
		if i < 0 {
			return false, fmt.Errorf("%w: node %d has just left", ErrMember, id)
		}
		switch m := members[i]; {
		case m.Active:
			up++
			all = all && (!m.Learner || ready(m, status.Commit))
		case m.Learner:
			return false, fmt.Errorf("%w: node %d is down", ErrMember, id)
		}
	}
	if 2*up <= len(nodes) {
		return false, fmt.Errorf("%w: %d of these %d nodes are up, which is not a quorum", ErrMember, up, len(nodes))
	}
	return all, nil
}

// finishChange ends a change of the voters that somebody began. Who leaves by it and leads hands over
// first.
func (e *engine) finishChange() {
	n := e.n
	conf := n.members().Conf
	if !conf.Joint() || !n.Leader().Here || n.o.staysJoint {
		return
	}
	if !slices.Contains(conf.Voters, n.id.Node) {
		if to := e.successor(0, nil); to != 0 {
			_, _ = n.handOver(e.ctx, e, to)
		}
		return
	}
	if err := e.propose(e.ctx, &pb.ConfChangeV2{}); err != nil && !errors.Is(err, ErrMember) && e.ctx.Err() == nil {
		n.o.Logger.Warn("a change of the voters isn't finished yet", "err", err)
	}
}

// promote lets learners vote that have caught up, all of them at once. Those that they replace leave.
func (e *engine) promote() {
	e.mu.Lock()
	members, status := e.core.Members(), e.core.Status()
	e.mu.Unlock()
	m := e.n.members()
	if !status.Leads || m.Conf.Joint() {
		return
	}
	next := slices.Clone(m.Conf.Voters)
	for _, x := range members {
		y, ok := m.Find(x.ID)
		if !ok || !x.Learner || y.Learner || !x.Active || !ready(x, status.Commit) {
			continue
		}
		next = append(next, x.ID)
		if i := slices.Index(next, y.Replaces); i >= 0 {
			next = slices.Delete(next, i, i+1)
		}
	}
	c := changeTo(m.Conf.Voters, next)
	switch len(c.Changes) {
	case 0:
		return
	case 1:
		c.Transition = nil // one node more is one step by itself
	}
	if err := e.propose(e.ctx, c); err != nil && !errors.Is(err, ErrMember) && e.ctx.Err() == nil {
		e.n.o.Logger.Warn("learners don't vote yet", "err", err)
	}
}
