package server

import (
	"context"
	"encoding/json"
	"fmt"
	"math"

	"example.com/ledger/cluster"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// Cluster returns what the registry's node knows of its cluster, nil if it is none.
func (r *Registry) Cluster() *wire.Cluster {
	if r.o.Node == nil {
		return nil
	}
	s := r.o.Node.Status()
	c := &wire.Cluster{ID: s.Cluster, Node: s.Node, Leader: s.Leadership.Node, Term: s.Term, Healthy: s.Healthy,
		TakingOver: s.TakingOver, Applied: s.Applied, Last: s.Last,
		LastTerm: s.LastTerm, Committed: s.Commit, Free: s.Free, Full: s.Full, Members: []wire.Member{},
		Level: s.Level, Diverged: s.Diverged, Damaged: s.Damaged, Replaced: s.Replaced, Scrubbed: s.Scrubbed}
	if c.Staleness = -1; s.Staleness < math.MaxInt64 {
		c.Staleness = s.Staleness.Milliseconds()
	}
	for _, m := range s.Members {
		c.Members = append(c.Members, wire.Member{ID: m.ID, Address: m.Address, Service: m.Service,
			Voter: m.Voter, Leaving: m.Leaving, Active: m.Active || m.ID == s.Node, Has: m.Match,
			Free: m.Free, Diverged: m.Diverged})
	}
	return c
}

// manage answers a Manage.
func (c *conn) manage(ctx context.Context, m *wire.Manage) (wire.Message, error) {
	if !c.who.administersAll() {
		return nil, fmt.Errorf("%w: %s on the cluster", wire.ErrAccess, c.who.Name())
	}
	node := c.server.registry.o.Node
	if node == nil {
		return nil, fmt.Errorf("%w: this server is no node of a cluster", stream.ErrOption)
	}
	var do wire.Change
	if err := json.Unmarshal(m.JSON, &do); err != nil {
		return nil, fmt.Errorf("%w: %w", wire.ErrProtocol, err)
	}
	if err := change(ctx, node, do); err != nil {
		return nil, fromCluster(err)
	}
	return c.stats(ctx, &wire.Stats{})
}

// checkRetention validates a change's policy first, so that a refusal leaves nothing half done.
func checkRetention(do wire.Change) error {
	switch {
	case do.Create != nil && do.Create.Retention != nil:
		return cluster.CheckRetention(*do.Create.Retention)
	case do.Alter != nil && do.Alter.Retention != nil:
		return cluster.CheckRetention(*do.Alter.Retention)
	}
	return nil
}

func change(ctx context.Context, node *cluster.Node, do wire.Change) error {
	if err := checkRetention(do); err != nil {
		return err
	}
	switch {
	case do.Create != nil:
		o := cluster.StreamOptions{Schema: do.Create.Schema, Capacity: do.Create.Capacity,
			FirstSeq: stream.Seq(do.Create.FirstSeq)}
		if do.Create.Layout != "" {
			var err error
			if o.Layout, err = segment.ParseLayout(do.Create.Layout); err != nil {
				return fmt.Errorf("%w: %w", stream.ErrOption, err)
			}
		}
		err := node.Create(ctx, do.Create.Name, o)
		if err == nil && do.Create.Retention != nil {
			err = node.SetRetention(ctx, do.Create.Name, *do.Create.Retention)
		}
		return err
	case do.Seal != "":
		return node.Seal(ctx, do.Seal)
	case do.Drop != "":
		return node.Remove(ctx, do.Drop)
	case do.Lead != nil:
		return node.Transfer(ctx, *do.Lead)
	case do.Alter != nil:
		var err error
		if do.Alter.Capacity != 0 {
			err = node.Alter(ctx, do.Alter.Name, do.Alter.Capacity)
		}
		if err == nil && do.Alter.Retention != nil {
			err = node.SetRetention(ctx, do.Alter.Name, *do.Alter.Retention)
		}
		return err
	case do.Raise:
		_, err := node.RaiseLevel(ctx)
		return err
	case do.Drain != 0:
		return node.Drain(ctx, do.Drain)
	case do.Remove != 0:
		return node.RemoveMember(ctx, do.Remove)
	case len(do.Voters) > 0:
		return node.SetVoters(ctx, do.Voters...)
	}
	return fmt.Errorf("%w: no change", stream.ErrOption)
}
