package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// CreatePartitions atomically creates a partition set on all nodes. Each partition is a stream
// with a name such as "fills@3" (see partition.Name), which the other methods accept. Seal, Alter,
// SetRetention, Retain, Retention, Learn, Dictionary, Serves and Remove also accept the set's name.
//
// key is the routing field. An append with a record that belongs to another partition fails with
// partition.ErrKey. If key is "", the application routes records and the cluster does not check them.
//
// Errors: those of Create, partition.ErrKey, and ErrLevel until the cluster is upgraded.
func (n *Node) CreatePartitions(ctx context.Context, name string, o StreamOptions, partitions int, key string) error {
	e, d, err := n.define(ctx, name, o)
	if err = cmp.Or(err, partition.CheckCompaction(o.Compaction, key)); err == nil {
		err = n.requireLevel(ctx, state.LevelSets, "partitions")
	}
	if err != nil {
		return err
	}
	set := state.NewSet{Definition: d, Partitions: partitions, Key: key}
	return n.withName(ctx, streamNames, name, func() error {
		return e.simpleJSON(ctx, name, command.Command{Kind: command.CreateSet}, set)
	})
}

// Grow atomically raises a set's partition count. New partitions inherit the settings, dictionary
// and consumer holds of the first one; see partition.GrowWith. Repeating it is safe, and signs what an interrupted
// call left unsigned. Errors: ErrNotLeader, ErrBusy, ErrUnknown, stream.ErrNotFound, and stream.ErrOption if
// name is not a set or the count does not increase. principal is as in Alter.
func (n *Node) Grow(ctx context.Context, name string, partitions int, principal string) error {
	e, l, err := n.lookup(ctx, name)
	if err = errors.Join(err, n.room()); err != nil {
		return err
	}
	if l.name == name {
		return fmt.Errorf("%w: %s is not a partition set", stream.ErrOption, name)
	}
	return e.keepers.grow(ctx, name, l, state.Growth{Partitions: partitions, Seed: randomID()}, principal)
}

// logGrowth logs command.GrowSet. The state refuses a count that the set has already grown to, as every release
// must agree on the outcome of an entry, so that refusal becomes a success here.
func (e *engine) logGrowth(ctx context.Context, name string, first *listed, g state.Growth) error {
	err := e.simpleJSON(ctx, name, command.Command{Kind: command.GrowSet, Stream: first.number}, g)
	if !errors.Is(err, stream.ErrOption) {
		return err
	}
	now, failed := e.n.Layout(ctx, name)
	if failed != nil {
		return failed
	}
	if now.ID == first.set && now.Partitions == g.Partitions && len(now.Before) > 0 {
		return nil
	}
	return err
}

// Layout returns a set's layout, as far as this node has applied the log. The error is
// stream.ErrNotFound if name is not a set.
func (n *Node) Layout(ctx context.Context, name string) (l partition.Layout, err error) {
	err = n.look(ctx, func(s *state.State) error {
		first := s.Stream(partition.Name(name, 0))
		if first == nil {
			return fmt.Errorf("%w: no partition set %s", stream.ErrNotFound, name)
		}
		l = first.Set().Layout()
		return nil
	})
	return l, err
}

// each calls f on the leader for a stream, or for every partition of a set, until f fails.
func (n *Node) each(ctx context.Context, name string, f func(*engine, *listed) error) error {
	e, _, err := n.lookup(ctx, name)
	if err != nil {
		return err
	}
	err = fmt.Errorf("%w: %s", stream.ErrNotFound, name)
	for l := range e.catalog.group(name) {
		if err = f(e, l); err != nil {
			break
		}
	}
	return err
}

// missing explains why there is no stream with that name.
func missing(name string, isSet bool) error {
	if isSet {
		return fmt.Errorf("%w: %s is a partition set; name one partition, such as %s",
			stream.ErrOption, name, partition.Name(name, 0))
	}
	return fmt.Errorf("%w: %s", stream.ErrNotFound, name)
}
