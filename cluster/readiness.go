package cluster

import (
	"context"
	"fmt"
	"time"
)

// readyStaleness is the most staleness of a node that is ready: one missed round of keepAge.
const readyStaleness = 2 * ageEvery

// ElectionTimeout returns Options.ElectionTimeout, or its default.
func (n *Node) ElectionTimeout() time.Duration { return n.o.ElectionTimeout }

// Ready returns nil if the node is a good place to read: a quorum has confirmed its state in the last
// two seconds, and it serves all streams. It waits for a confirmation until ctx ends.
// Errors: ErrStale, ErrDiverged, ErrClosed.
func (n *Node) Ready(ctx context.Context) error {
	switch s := n.Status(); {
	case s.Err != nil:
		return fmt.Errorf("%w: %w", ErrClosed, s.Err)
	case len(s.Diverged) > 0:
		return ErrDiverged
	case s.TakingOver || !s.Healthy:
		return fmt.Errorf("%w: it is catching up", ErrStale)
	}
	return n.Fresh(ctx, readyStaleness)
}

// ConfirmLeader returns nil if this node is the leader, and a quorum has confirmed that too recently
// for another node to have been elected. It waits for a confirmation until ctx ends.
// Errors: ErrNotLeader, ErrStale, ErrClosed.
func (n *Node) ConfirmLeader(ctx context.Context) error {
	before := n.Leader()
	if !before.Here {
		return n.leaderError()
	}
	if err := n.Fresh(ctx, n.o.ElectionTimeout/2); err != nil {
		return err
	}
	if now, _ := n.roles.get(); now.Leadership != before || !now.ready {
		return n.leaderError()
	}
	return nil
}

// CatchingUp reports whether the node knows that it is behind: it is fetching a checkpoint, or it has a
// leader and has not been up to date for two seconds. A node without a leader cannot know.
func (n *Node) CatchingUp() bool {
	s := n.Status()
	return s.TakingOver || !s.Healthy || s.Leadership.Node != 0 && s.Staleness > readyStaleness
}
