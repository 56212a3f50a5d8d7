package client

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
)

// ErrOtherCluster: the only servers that respond are not members of the Client's cluster, or not its
// standalone server. A cluster that was created from a backup, or recovered from a single node, is a different cluster.
// Dial again to use it. It is also stream.ErrStreamChanged.
var ErrOtherCluster = follow.ErrOtherCluster

// errReplaced is both stream.ErrStreamChanged and, since the opened stream is gone, stream.ErrNotFound.
var errReplaced = disk.Sentinel("ledger: the stream was replaced after it was opened",
	errors.Join(stream.ErrStreamChanged, stream.ErrNotFound))

// ClusterID returns the ID of the cluster that the Client belongs to, or "" for a standalone server.
func (c *Client) ClusterID() string { return c.o.Cluster }

// connectFirst tries each address once, and prefers a node to a standalone server. That server may be a node that
// has lost its disk, and its cluster would never get what is written there. So it is used only if all addresses
// respond.
func (c *Client) connectFirst(ctx context.Context) (*link, error) {
	var standalone *link
	var failure error
	var next int
	for range c.endpoints {
		l, err := c.connect(ctx)
		switch {
		case err != nil:
			failure = errors.Join(failure, err)
		case l.node.ID != "":
			if standalone != nil {
				standalone.fail(ErrOtherCluster)
				c.warn(standalone.at.address + " is not used: it is a standalone server, and not a node of the cluster")
			}
			return l, nil
		case standalone == nil:
			standalone, next = l, c.next
		default:
			l.fail(context.Canceled)
		}
	}
	if standalone == nil {
		return nil, failure
	}
	if failure != nil {
		standalone.fail(ErrOtherCluster)
		return nil, fmt.Errorf("ledger: %s runs standalone, as a node does after the loss of its disk, and not all "+
			"other addresses respond; to use that server, give only its address: %w", standalone.at.address, failure)
	}
	c.next = next
	return standalone, nil
}

// checkCluster asks a new connection for its cluster, before anything else is sent.
func (c *Client) checkCluster(ctx context.Context, l *link) error {
	f, err := l.describe(ctx)
	if err != nil {
		return err
	}
	if f.Cluster != nil {
		l.node = *f.Cluster
	}
	if c.pinned && l.node.ID != c.o.Cluster {
		return fmt.Errorf("%w: %s is %s, expected %s; if the cluster was restored, restart this program or connect "+
			"again; if a node has lost its disk, replace it with ledgerctl cluster join --replace",
			ErrOtherCluster, l.at.address, describeCluster(l.node.ID), describeCluster(c.o.Cluster))
	}
	if c.standalone != "" && l.at.address != c.standalone { // a restored backup has the same stream IDs
		return fmt.Errorf("%w: %s is another standalone server than %s; to use it, connect again, or give a standby "+
			"the address of the server that it replaces", ErrOtherCluster, l.at.address, c.standalone)
	}
	return nil
}

// identity asks the link's node for its view of the cluster. It is nil for a standalone server.
func (l *link) identity(ctx context.Context) (*protocol.Cluster, error) {
	f, err := l.describe(ctx)
	return f.Cluster, err
}

func (l *link) describe(ctx context.Context) (serverFigures, error) {
	var m protocol.Stats
	if err := l.call(ctx, &protocol.Stats{JSON: []byte(protocol.IdentityOnly)}, &m); err != nil {
		return serverFigures{}, err
	}
	return figuresOf(m)
}

func describeCluster(id string) string {
	if id == "" {
		return "a standalone server"
	}
	return "a node of cluster " + id
}
