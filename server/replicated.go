package server

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// fromCluster turns the errors of package cluster into those that cross the wire.
func fromCluster(err error) error {
	var leader *cluster.LeaderError
	switch {
	case errors.As(err, &leader):
		return &wire.LeaderError{Service: leader.Service}
	case errors.Is(err, cluster.ErrNotLeader):
		return &wire.LeaderError{}
	case errors.Is(err, cluster.ErrStale):
		return fmt.Errorf("%w: %w", wire.ErrStale, err)
	case errors.Is(err, cluster.ErrDiverged):
		return fmt.Errorf("%w: %w", wire.ErrDiverged, err)
	case errors.Is(err, cluster.ErrUnknown):
		return fmt.Errorf("%w: %w", wire.ErrFateUnknown, err)
	case errors.Is(err, cluster.ErrLevel):
		return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	case errors.Is(err, cluster.ErrBusy):
		return disk.Sentinel(err.Error(), errors.Join(stream.ErrBusy, err)) // the text of ErrBusy blames sealing
	case errors.Is(err, cluster.ErrClosed):
		return fmt.Errorf("%w: %w", wire.ErrShutdown, err)
	}
	return err
}

// clustered is the mode of a cluster's node.
type clustered struct {
	r    *Registry
	node *cluster.Node
}

// pinned returns a handle's stream in the cluster.
func (n clustered) pinned(h *Handle) cluster.Pinned { return n.node.Pin(h.Name(), h.entry.id) }

func (n clustered) fresh(ctx context.Context, most time.Duration) error {
	return fromCluster(n.throughLeader(ctx, func(ctx context.Context) error { return n.node.Fresh(ctx, most) }))
}

func (n clustered) staleness() (time.Duration, bool) {
	age := n.node.Staleness()
	return age, age < math.MaxInt64
}

func (n clustered) serves(name string) error { return fromCluster(n.node.Serves(name)) }

func (n clustered) checkKeeping(ctx context.Context) error {
	return fromCluster(n.throughLeader(ctx, n.node.CheckKeeping))
}

func (n clustered) showConsumers() { n.node.WriteConsumers() }

func (n clustered) completeSettings(name string, info *stream.Info) {
	if p, err := n.node.Retention(name); err == nil {
		info.Retention = p
	}
}

func (n clustered) completeStats(h *Handle, s *stream.Stats) {
	s.Tier, s.StateErrors = n.node.TierStats(h.Name()), n.node.StateErrors(h.Name())
	if n.node.HasEvidenceKey() {
		s.Evidence = n.node.EvidenceStats(h.Name())
	}
}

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
		for wait.Sleep(ctx, followCheck) == nil {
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
