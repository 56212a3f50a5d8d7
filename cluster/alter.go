package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/stream"
)

// Alter changes how many records a stream's segments have, from here on: the active segment ends at
// the same record on all nodes. Errors: ErrNotLeader, ErrBusy, ErrUnknown, stream.ErrOption,
// stream.ErrNotFound.
//
// The audit log attributes the change to principal, or if that is "", to the leader's Options.Evidence.Principal.
func (n *Node) Alter(ctx context.Context, name string, capacity int, principal string) error {
	err := n.each(ctx, name, func(e *engine, l *listed) error {
		return e.keepers.alter(ctx, l.name, principal, stream.Change{Capacity: &capacity},
			command.Command{Kind: command.Alter, Stream: l.number}, state.Alteration{Capacity: capacity})
	})
	if errors.Is(err, command.ErrMalformed) {
		return fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	return err
}

// RaiseLevel raises the format level to the newest one that this node's release knows, and returns
// it. It is to be called when all nodes run the new release: what that can do besides begins then,
// and a node with an older one can't join any more. Errors: ErrNotLeader, ErrBusy, ErrUnknown,
// ErrLevel while a member has an older release.
func (n *Node) RaiseLevel(ctx context.Context) (level uint32, err error) {
	e, err := n.leading(ctx)
	if err != nil {
		return 0, err
	}
	n.awaitReleases(ctx)
	body, err := json.Marshal(n.o.level)
	if err != nil {
		return 0, err
	}
	x := e.do(ctx, newRequest(command.Command{Kind: command.Level, Body: body}, 0))
	switch {
	case x.err != nil:
		return 0, n.explain(x.err)
	case errors.Is(x.outcome.Err, state.ErrLevel):
		return 0, fmt.Errorf("%w: %w", ErrLevel, x.outcome.Err)
	}
	return uint32(x.outcome.First), x.outcome.Err
}

// awaitReleases gives a member that has just been upgraded the time to say so. It tries twice per election timeout.
func (n *Node) awaitReleases(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, n.o.ElectionTimeout+time.Second)
	defer cancel()
	isOlder := func(m state.Member) bool { return m.Knows() < n.o.level }
	for ctx.Err() == nil && slices.ContainsFunc(n.members().All, isOlder) {
		pause(ctx, n.o.ElectionTimeout/ticksPerElection)
	}
}

// requireLevel returns ErrLevel if the cluster is below the format level that a feature needs.
func (n *Node) requireLevel(ctx context.Context, level uint32, feature string) error {
	if now, _ := n.roles.get(); n.level.Load() < level && !now.ready { // a new leader may still be applying the log
		if err := n.Barrier(ctx); err != nil {
			return err
		}
	}
	if n.level.Load() < level {
		return fmt.Errorf("%w: %s need level %d: run ledgerctl cluster upgrade when all nodes run this release",
			ErrLevel, feature, level)
	}
	return nil
}

// knows returns an error if this node's release doesn't know a state's format level.
func (o Options) knows(level uint32) error {
	if level <= o.level {
		return nil
	}
	return fmt.Errorf("%w: the cluster is at level %d, and this release knows %d; install the others' release",
		ErrLevel, level, o.level)
}
