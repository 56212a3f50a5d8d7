package client

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/disk"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// ErrOtherCluster: the only servers that respond are not members of the Client's cluster. A cluster
// that was created from a backup, or recovered from a single node, is a different cluster. Dial again
// to use it. It is also stream.ErrStreamChanged.
var ErrOtherCluster = disk.Sentinel("ledger: the server belongs to a different cluster", stream.ErrStreamChanged)

// errReplaced is both stream.ErrStreamChanged and, since the opened stream is gone, stream.ErrNotFound.
var errReplaced = disk.Sentinel("ledger: the stream was replaced after it was opened",
	errors.Join(stream.ErrStreamChanged, stream.ErrNotFound))

// ClusterID returns the ID of the cluster that the Client belongs to, or "" for a standalone server.
func (c *Client) ClusterID() string { return c.o.Cluster }

// checkCluster asks a new connection for its cluster, before anything else is sent. The first
// connection, which Dial makes, decides the Client's cluster unless the options name one.
func (c *Client) checkCluster(ctx context.Context, l *link) error {
	now, err := l.identity(ctx)
	if err != nil {
		return err
	}
	if now != nil {
		l.node = *now
	}
	id := l.node.ID
	if !c.pinned {
		c.o.Cluster, c.pinned = id, true
	}
	if id != c.o.Cluster {
		return fmt.Errorf("%w: %s is %s, expected %s", ErrOtherCluster, l.at.address,
			describeCluster(id), describeCluster(c.o.Cluster))
	}
	return nil
}

// identity asks the link's node for its view of the cluster. It is nil for a standalone server.
func (l *link) identity(ctx context.Context) (*wire.Cluster, error) {
	var m wire.Stats
	if err := l.call(ctx, &wire.Stats{JSON: []byte(wire.IdentityOnly)}, &m); err != nil {
		return nil, err
	}
	f, err := figuresOf(m)
	return f.Cluster, err
}

func describeCluster(id string) string {
	if id == "" {
		return "a standalone server"
	}
	return "a node of cluster " + id
}

// checkStream verifies that a server opened the expected stream. The caller holds s.opening.
func (s *Stream) checkStream(l *link, opened *wire.Opened) error {
	if s.id != [16]byte{} && opened.ID != s.id { // a server that does not compare IDs itself
		return fmt.Errorf("%w: %s", errReplaced, s.name)
	}
	// Standalone servers have no cluster ID, and a backup keeps the stream's ID. Its lineage differs.
	moved := s.address != "" && s.address != l.at.address
	if moved && s.client.o.Cluster == "" && opened.Lineage != s.lineage {
		return fmt.Errorf("%w: %s at %s has a different history than at %s",
			errReplaced, s.name, l.at.address, s.address)
	}
	s.id, s.address, s.lineage = opened.ID, l.at.address, opened.Lineage
	return nil
}
