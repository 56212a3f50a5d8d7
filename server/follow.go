package server

import (
	"context"
	"errors"
	"time"

	"example.com/ledger/internal/reading/follow"
)

const (
	// followCheck is the time between two checks of a tail's staleness bound, and so the smallest bound
	// that applies after the start.
	followCheck = 200 * time.Millisecond
	// electionRounds is the number of election timeouts that a tail waits for a quorum: two until an
	// election starts, and two more if the vote is split.
	electionRounds = 5
)

func (n clustered) whileFresh(ctx context.Context, bound *time.Duration, f func(context.Context) error) error {
	if bound == nil {
		return f(ctx)
	}
	check := func(ctx context.Context) error {
		limited, cancel := context.WithTimeout(ctx, max(leaderTimeout, electionRounds*n.node.ElectionTimeout()))
		defer cancel()
		err := n.node.Fresh(limited, max(*bound, followCheck))
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return fromCluster(err)
	}
	if err := check(ctx); err != nil { // f may be one of many short scans
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for follow.Sleep(ctx, followCheck) == nil {
			if err := check(ctx); err != nil {
				cancel(err)
			}
		}
	}()
	err := f(ctx)
	if errors.Is(err, context.Canceled) && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
