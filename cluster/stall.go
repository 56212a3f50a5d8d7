package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/internal/wait"
)

const (
	// stallCheck is how often a client's request that waits for the applier looks at it.
	stallCheck = time.Second
	// stallTime is when a follower that has applied nothing meanwhile counts as stalled.
	stallTime = 5 * time.Second
)

// errStalled ends a client's request at a node that does not apply the log. Another node may serve it.
var errStalled = fmt.Errorf("%w: it has stopped applying the log", ErrStale)

// caughtUp is Barrier, which a client's request does not wait for without end.
func (n *Node) caughtUp(ctx context.Context) error {
	if !wait.IsForClient(ctx) {
		return n.Barrier(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*stallTime)
	defer cancel()
	return n.Fresh(ctx, 0)
}

// unlessStalled calls f, which waits for the applier. For a client's request it gives up if the applier is stalled.
func (e *engine) unlessStalled(ctx context.Context, f func(context.Context) error) error {
	if !wait.IsForClient(ctx) {
		return f(ctx)
	}
	applied, moved := e.seen.index(), time.Now()
	for {
		brief, cancel := context.WithTimeout(ctx, stallCheck)
		err := f(brief)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return err
		}
		switch now := e.seen.index(); {
		case now != applied:
			applied, moved = now, time.Now()
		case e.applier.noSpace.Load():
			return fmt.Errorf("%w, because the disk of node %d is full", errStalled, e.n.id.Node)
		case time.Since(moved) >= stallTime && !e.n.Leader().Here: // a busy leader has no better node to offer
			return fmt.Errorf("%w: node %d is still at entry %d", errStalled, e.n.id.Node, now)
		}
	}
}
