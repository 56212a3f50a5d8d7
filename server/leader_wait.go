package server

import (
	"context"
	"errors"
	"time"
)

const (
	// leaderTimeout bounds how long a request waits for the leader, on a node that is not the leader.
	leaderTimeout = 2 * time.Second
	// leaderCheck is how often a request that has waited longer checks that this node is still the leader.
	leaderCheck = 20 * time.Millisecond
)

// throughLeader runs f, which needs a response from the cluster's leader. If f is ended for taking too
// long, the error is context.DeadlineExceeded unless f reports something more specific.
//
// A follower gives up after leaderTimeout, so that the client tries another node. A leader that is merely
// busy has no better node to offer, and one without a quorum steps down, so it waits as long as an append.
func (n clustered) throughLeader(ctx context.Context, f func(context.Context) error) error {
	ctx, stop := context.WithTimeout(ctx, replicateTimeout)
	defer stop()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watch := time.AfterFunc(n.r.leaderTimeout, func() {
		for ctx.Err() == nil && n.node.Leader().Here {
			time.Sleep(leaderCheck)
		}
		cancel(context.DeadlineExceeded)
	})
	defer watch.Stop()
	err := f(ctx)
	if errors.Is(err, context.Canceled) && errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}
