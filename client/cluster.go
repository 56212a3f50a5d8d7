package client

import (
	"context"
	"encoding/json"
	"fmt"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/wire"
)

// Cluster returns what the node that the client is connected to knows of its cluster, nil if
// the server is no node of one. It is for ledgerctl, like Manage, and not part of the supported API.
func (c *Client) Cluster(ctx context.Context) (*protocol.Cluster, error) {
	return c.askCluster(ctx, &protocol.Stats{})
}

// Manage has a cluster make a change, and returns what it is then. With one address the client
// must be connected to the node that leads: wire.ErrNotLeader says which one does. If the
// connection breaks meanwhile the change is asked for again.
func (c *Client) Manage(ctx context.Context, do protocol.Change) (*protocol.Cluster, error) {
	text, err := json.Marshal(do)
	if err != nil {
		return nil, err
	}
	return c.askCluster(ctx, &protocol.Manage{JSON: text})
}

// serverFigures are what a Stats for no stream has.
type serverFigures struct {
	Cluster *protocol.Cluster `json:"cluster"`
}

// askCluster sends a request that the connected node answers with what it knows now.
func (c *Client) askCluster(ctx context.Context, request protocol.Message) (*protocol.Cluster, error) {
	var m protocol.Stats
	err := c.call(ctx, &m, func(*link) (protocol.Message, error) { return request, nil })
	if err != nil {
		return nil, err
	}
	f, err := figuresOf(m)
	return f.Cluster, err
}

func figuresOf(m protocol.Stats) (f serverFigures, err error) {
	if err := json.Unmarshal(m.JSON, &f); err != nil {
		return f, fmt.Errorf("%w: %w", wire.ErrProtocol, err)
	}
	return f, nil
}
