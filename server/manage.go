package server

import (
	"context"
	"encoding/json"
	"fmt"
	"math"

	"example.com/ledger"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// Cluster returns what the registry's node knows of its cluster, nil if it is none.
func (r *Registry) Cluster() *protocol.Cluster { return r.mode.status() }

func (n clustered) status() *protocol.Cluster {
	s := n.node.Status()
	c := &protocol.Cluster{ID: s.Cluster, Node: s.Node, Leader: s.Leadership.Node, Term: s.Term, Healthy: s.Healthy,
		TakingOver: s.TakingOver, Applied: s.Applied, Last: s.Last,
		LastTerm: s.LastTerm, Committed: s.Commit, Free: s.Free, Full: s.Full, Members: []protocol.Member{},
		Level: s.Level, Diverged: s.Diverged, Damaged: s.Damaged, Replaced: s.Replaced, Scrubbed: s.Scrubbed,
		LeaderChanges: s.LeaderChanges, PeersLost: s.PeersLost, TLSFailures: s.TLSFailures, Rollbacks: s.Rollbacks,
		Refused: errorText(s.Refused), Release: ledger.Version()}
	if !s.CertExpiry.IsZero() {
		c.CertExpiry = s.CertExpiry.Unix()
	}
	if c.Staleness = -1; s.Staleness < math.MaxInt64 {
		c.Staleness = s.Staleness.Milliseconds()
	}
	for _, m := range s.Members {
		c.Members = append(c.Members, protocol.Member{ID: m.ID, Address: m.Address, Service: m.Service,
			Voter: m.Voter, Leaving: m.Leaving, Active: m.Active || m.ID == s.Node, Has: m.Match,
			Free: m.Free, Diverged: m.Diverged, Connected: m.Connected, Error: errorText(m.Err),
			Applied: m.Applied})
	}
	return c
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// manage answers a Manage.
func (c *conn) manage(ctx context.Context, m *protocol.Manage) (protocol.Message, error) {
	if !c.who.administersAll() {
		return nil, fmt.Errorf("%w: %s on the cluster", wire.ErrAccess, c.who.Name())
	}
	var do protocol.Change
	if err := json.Unmarshal(m.JSON, &do); err != nil {
		return nil, fmt.Errorf("%w: %w", wire.ErrProtocol, err)
	}
	if err := c.server.registry.mode.manage(ctx, do); err != nil {
		return nil, fromCluster(err)
	}
	return c.stats(&protocol.Stats{})
}

func (n clustered) manage(ctx context.Context, do protocol.Change) error {
	switch node := n.node; {
	case do.Lead != nil:
		return node.Transfer(ctx, *do.Lead)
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
