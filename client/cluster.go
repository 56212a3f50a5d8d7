package client

import (
	"context"
	"encoding/json"
	"fmt"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/wire"
)

// Cluster returns what the node that the client is connected to knows of its cluster, nil if
// the server is no node of one.
func (c *Client) Cluster(ctx context.Context) (*protocol.Cluster, error) {
	return c.askCluster(ctx, &protocol.Stats{}, false)
}

// Manage has a cluster make a change, and returns what it is then. With one address the client
// must be connected to the node that leads: wire.ErrNotLeader says which one does. If the
// connection breaks meanwhile the change is asked for again: a stream may be there then.
func (c *Client) Manage(ctx context.Context, do protocol.Change) (*protocol.Cluster, error) {
	text, err := json.Marshal(do)
	if err != nil {
		return nil, err
	}
	extended := do.Create != nil && metafile.ExtendedSchema(do.Create.Schema)
	return c.askCluster(ctx, &protocol.Manage{JSON: text}, extended)
}

// serverFigures are what a Stats for no stream has.
type serverFigures struct {
	Streams []string          `json:"streams"`
	Cluster *protocol.Cluster `json:"cluster"`
}

// Streams returns the names of the server's streams that the client may read, sorted.
func (c *Client) Streams(ctx context.Context) ([]string, error) {
	var f serverFigures
	err := c.retry(ctx, func(l *link) (bool, error) {
		// The list must not be that of a node that is catching up. Stats never waits for a quorum, so the
		// list is first confirmed by a call that does.
		if c.o.Cluster != "" && l.welcome.Calls {
			if err := l.invoke(ctx, wirecall.Request{Op: wirecall.OpList}, into(nil)); err != nil {
				return false, err
			}
		}
		var m protocol.Stats
		err := l.call(ctx, &protocol.Stats{}, &m)
		if err == nil {
			f, err = figuresOf(m)
		}
		return false, err
	})
	return f.Streams, err
}

// askCluster sends a request that the connected node answers with what it knows now. extended says that it has
// an ID field or a long field name.
func (c *Client) askCluster(ctx context.Context, request protocol.Message, extended bool) (*protocol.Cluster, error) {
	var m protocol.Stats
	err := c.call(ctx, &m, func(l *link) (protocol.Message, error) {
		if extended && !l.welcome.IDFields {
			return nil, errNoIDFields
		}
		return request, nil
	})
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
