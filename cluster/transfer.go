package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/core"
)

// Transfer hands the leadership to a node, 0 for the one that is furthest, and returns when it
// leads. A node that dies meanwhile is passed over for the next one, unless it was named. Appends
// wait for the new leader, and fail with ErrNotLeader then. Errors: ErrNotLeader, ErrMember for a
// node that has no vote, lags or doesn't answer, ctx's.
func (n *Node) Transfer(ctx context.Context, to uint64) error {
	e, err := n.leading(ctx)
	if err != nil || to == n.id.Node {
		return err
	}
	var tried []uint64
	for again := to != 0; ; again = false { // a node that was just promoted may not know that yet
		next := e.successor(to, tried)
		if next == 0 {
			return fmt.Errorf("%w: no follower can become the leader", ErrMember)
		}
		if done, err := n.handOver(ctx, e, next); done || err != nil {
			return err
		}
		n.o.Logger.Warn("leadership transfer failed", "node", next)
		if !again {
			tried = append(tried, next)
		}
	}
}

// handoverTicks is for how long after a planned handover appends wait to hear who leads.
const handoverTicks = 5 * ticksPerElection

// hold finds out whether appends are held: from the beginning of a planned handover until another
// node leads, or this one does on. It reports whether that has changed. Under mu.
func (e *engine) hold(ticks int) bool {
	was := e.handing > 0
	switch {
	case e.core.HandingOver():
		e.handing = handoverTicks
	case e.lead.Leader != 0:
		e.handing = 0
	default:
		e.handing = max(0, e.handing-ticks)
	}
	if e.handing == 0 && len(e.held) > 0 {
		e.done.Go(e.proposeQueued) // or refuse them: they hear who leads
	}
	return was != (e.handing > 0)
}

// Drain returns when a node can be stopped, and appends go on: another one leads, and a majority is up
// and has caught up without it. It waits for that, some time. Errors: ErrNotLeader, ErrMember, ctx's.
func (n *Node) Drain(ctx context.Context, node uint64) error {
	interval := 3 * n.o.ElectionTimeout / 2
	// Unlike the clock, this sum omits time in which the process was paused and received nothing.
	for waited := interval; ; waited += interval {
		committed := n.Status().Commit
		pause(n.ctx, interval) // a node that has just died counts as up until then
		if err := ctx.Err(); err != nil {
			return err
		}
		e, err := n.leading(ctx)
		if err != nil {
			return err
		}
		m := n.members()
		if _, ok := m.Find(node); !ok {
			return fmt.Errorf("%w: node %d is not in the cluster", ErrMember, node)
		}
		if !slices.Contains(m.Conf.Voters, node) && !m.Conf.Joint() {
			return nil // nobody waits for it
		}
		up, all := e.without(node, committed)
		if 2*up > all && !m.Conf.Joint() {
			break
		}
		if waited > drainWait {
			return fmt.Errorf("%w: without node %d, only %d of %d voters are up and have caught up",
				ErrMember, node, up, all)
		}
	}
	if node != n.id.Node {
		return nil
	}
	return n.Transfer(ctx, 0)
}

// drainWait is how long Drain waits for other nodes that lag or have just begun.
const drainWait = 10 * time.Second

// without returns how many of the voters could go on without a node. They must have acknowledged the
// entry committed, however few entries they lack.
func (e *engine) without(node, committed uint64) (up, all int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	commit := e.core.Status().Commit
	for _, m := range e.core.Members() {
		if m.Learner {
			continue
		}
		all++
		if m.ID != node && m.Active && m.Match >= committed && ready(m, commit) {
			up++
		}
	}
	return up, all
}

// successor returns the voter that is furthest of those whose disks have room, or else of all, but
// for those that were tried; 0 if none is within a bound. One that is about to leave won't do. to is the
// only one that will, if it isn't 0.
func (e *engine) successor(to uint64, tried []uint64) uint64 {
	e.mu.Lock()
	members, status := e.core.Members(), e.core.Status()
	e.mu.Unlock()
	voters := e.n.members().Conf.Voters
	best, bestLow := core.Member{}, true
	for _, m := range members {
		if m.ID == e.n.id.Node || !slices.Contains(voters, m.ID) || !m.Active || !ready(m, status.Commit) ||
			to != 0 && to != m.ID || slices.Contains(tried, m.ID) {
			continue
		}
		low := e.n.low(m.ID)
		if best.ID == 0 || bestLow && !low || bestLow == low && m.Match > best.Match {
			best, bestLow = m, low
		}
	}
	return best.ID
}

// handOver lets a node lead, and reports whether this one doesn't any more. Raft gives up after an
// election timeout, and a node may die as soon as it was elected. Nobody leads any more where no majority
// is up: the error is ErrMember then.
func (n *Node) handOver(ctx context.Context, e *engine, to uint64) (done bool, err error) {
	term := n.Leader().Term
	e.step(core.Input{Transfer: to}, true)
	// A ticker drops the ticks of a process that stood still, as Raft's clock does. A timer would end first.
	tick := time.NewTicker(n.o.ElectionTimeout / ticksPerElection)
	defer tick.Stop()
	ticksLeft := 2 * ticksPerElection
	for {
		now, changed := n.roles.get()
		if !now.Here && now.Node != 0 {
			return true, nil
		}
		if now.Here && now.Term != term {
			return false, nil
		}
		select {
		case <-changed:
		case <-tick.C:
			ticksLeft--
			if ticksLeft > 0 {
				continue
			}
			if n.Leader().Here {
				return false, nil
			}
			e.mu.Lock()
			quorum := e.core.Quorum()
			e.mu.Unlock()
			if !quorum {
				return false, fmt.Errorf("%w: no quorum is available to elect another leader", ErrMember)
			}
			ticksLeft = ticksPerElection
		case <-ctx.Done():
			return false, ctx.Err()
		case <-n.ctx.Done():
			return false, ErrClosed
		}
	}
}
