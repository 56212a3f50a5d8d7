package server

import (
	"context"
	"fmt"
	"os"
	"time"

	"example.com/ledger/stream"
)

// probeTimeout is how long a probe waits for a quorum. Kubernetes allows one second by default.
const probeTimeout = 700 * time.Millisecond

// Ready returns nil if readers should be sent to this server. For a node, see cluster.Node.Ready.
// Errors: wire.ErrStale, wire.ErrDiverged, wire.ErrShutdown, stream.ErrClosed, stream.ErrFault.
func (r *Registry) Ready(ctx context.Context) error {
	if err := r.usable(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return r.mode.ready(ctx)
}

// Leads returns nil if writers should be sent to this server: it is standalone and owns its streams, or
// a quorum confirms that it is the leader. Errors: ErrReadOnly, wire.ErrNotLeader, and those of Ready.
func (r *Registry) Leads(ctx context.Context) error {
	if r.o.ReadOnly {
		return ErrReadOnly
	}
	if err := r.usable(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return r.mode.leads(ctx)
}

func (n clustered) ready(ctx context.Context) error { return fromCluster(n.node.Ready(ctx)) }

func (n clustered) leads(ctx context.Context) error { return fromCluster(n.node.ConfirmLeader(ctx)) }

func (r *Registry) usable() error {
	if r.isClosed() {
		return stream.ErrClosed
	}
	if _, err := os.Stat(r.root); err != nil {
		return fmt.Errorf("%w: %w", stream.ErrFault, err)
	}
	return nil
}
