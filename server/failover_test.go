package server

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A silentConn discards what is written to it while its address is the silent one.
type silentConn struct {
	net.Conn
	address string
	silent  *atomic.Value
}

func (c silentConn) Write(b []byte) (int, error) {
	if c.silent.Load() == c.address {
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// The client's timeout is longer than the test's, so only asking another node can move it.
func TestClientLeavesSilentLeader(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	ctx := bounded(t)
	members := startMembers(t, ctx)
	byLeader(t, ctx, members, func(n *cluster.Node) error {
		return n.Create(ctx, "a", cluster.StreamOptions{Schema: shapes.FillSchema(), Capacity: 64})
	})
	var silent atomic.Value
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, network, address)
		return silentConn{c, address, &silent}, err
	}
	c, err := client.Dial(ctx, strings.Join([]string{members[0].address, members[1].address, members[2].address}, ","),
		client.Options{Token: testToken, Dial: dial, DeadTimeout: 2 * patience})
	check(t, err)
	defer func() { check(t, c.Close()) }()
	s := openStream(t, c, "a")
	p := openProducer(t, s, stream.ProducerID{}, store.ProducerOptions{})
	check(t, appendRecord(ctx, p))

	now, err := c.Cluster(ctx)
	check(t, err)
	old := members[now.Node-1]
	silent.Store(old.address)
	pending, err := p.Send(ctx, rows(s.Schema(), 1, 1))
	check(t, err)
	byLeader(t, ctx, members, func(n *cluster.Node) error {
		if n != old.node && n.Leader().Here {
			return nil
		}
		_ = old.node.Transfer(ctx, 0) // repeated until another node leads
		return cluster.ErrNotLeader
	})
	if done, err := pending.Wait(ctx); err != nil || done[0].First != 1 {
		t.Errorf("the batch is at %v, %v; want 1", done, err)
	}
}
