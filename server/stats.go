package server

import (
	"encoding/json"
	"fmt"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
)

// stats answers a Stats.
func (c *conn) stats(m *protocol.Stats) (protocol.Message, error) {
	if m.Handle != 0 {
		return nil, fmt.Errorf("%w: Stats takes no handle: send the Call describe", stream.ErrVersion)
	}
	var what any
	if string(m.JSON) == protocol.IdentityOnly {
		what = c.server.identity()
	} else {
		figures, err := c.serverFigures()
		if err != nil {
			return nil, err
		}
		what = figures
	}
	text, err := json.Marshal(what)
	if err != nil {
		return nil, err
	}
	return &protocol.Stats{JSON: text}, nil
}

// serverFigures returns the streams that the client may read, and what a node knows of its cluster.
func (c *conn) serverFigures() (map[string]any, error) {
	names, err := c.server.registry.Names()
	if err != nil {
		return nil, err
	}
	mine := make([]string, 0, len(names))
	for _, name := range names {
		if c.who.may(RoleRead, name) {
			mine = append(mine, name)
		}
	}
	figures := map[string]any{"streams": mine}
	if now := c.server.registry.Cluster(); now != nil {
		figures["cluster"] = now
	}
	return figures, nil
}
