package server

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/disk"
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

func (n clustered) showConsumers() { n.node.WriteConsumers() }

func (n clustered) completeSettings(name string, info *stream.Info) {
	if p, err := n.node.Retention(name); err == nil {
		info.Retention = p
	}
}

func (n clustered) completeStats(h *Handle, s *stream.Stats) {
	s.Tier = n.node.TierStats(h.Name())
	if n.node.HasEvidenceKey() {
		s.Evidence = n.node.EvidenceStats(h.Name())
	}
}
