package server

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/remote/protocol"
)

// TestBusyLeaderKeepsRequests makes every request take longer than a follower would wait.
func TestBusyLeaderKeepsRequests(t *testing.T) {
	s := startSite(t, newRoot(t, "a"), true)
	r, ctx := s.server.registry, bounded(t)
	r.leaderTimeout = 0
	c, ops := s.raw("ops"), user{name: "ops", can: "rwam"}
	c.open(&protocol.Open{Name: "a"})
	for _, p := range new(model).probes(ops, 0, rand.New(rand.NewPCG(1, 1))) {
		if needsLeader(p.request) {
			check(t, pipeline(c, ops, []probe{p}))
		}
	}
	check(t, r.mode.fresh(ctx, 0))
	check(t, r.mode.recheck("anything", nil))
}

func needsLeader(m protocol.Message) bool {
	switch m := m.(type) {
	case *protocol.Open:
		return m.Takeover
	case *protocol.Commit:
		return m.Action == protocol.ActionPosition
	case *protocol.Call:
		return bytes.Contains(m.JSON, []byte(`"op":"producer"`))
	}
	return false
}
