package server

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// TestMaxStaleness: a client that reads at a follower sees what another one has just appended, if it asks for
// that. A server that can't know is left for a node that does, and without one the client is told.
func TestMaxStaleness(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	members := startMembers(t, ctx)
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U64})
	if err != nil {
		t.Fatal(err)
	}
	byLeader(t, ctx, members, func(n *cluster.Node) error {
		return n.Create(ctx, "orders", cluster.StreamOptions{Schema: sch})
	})
	registry, err := OpenRegistry(members[1].registry.Root(), RegistryOptions{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer registry.Close()
	alongside := New(registry, Options{Access: TokenAccess(testToken)})
	l := listenLocal(t)
	go func() { _ = alongside.Serve(l) }()
	defer func() { _ = alongside.Shutdown(ctx) }()

	open := func(most *time.Duration, addresses ...string) (*client.Stream, error) {
		t.Helper()
		c, err := client.Dial(ctx, strings.Join(addresses, ","), client.Options{Token: testToken})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c.OpenWith(ctx, "orders", client.StreamOptions{MaxStaleness: most})
	}
	all := []string{members[0].address, members[1].address, members[2].address}
	w, err := open(nil, all...)
	if err != nil {
		t.Fatal(err)
	}
	var readers []*client.Stream
	for _, at := range [][]string{all[1:2], all[2:], {l.Addr().String(), all[2]}} {
		r, err := open(new(time.Duration), at...)
		if err != nil {
			t.Fatalf("%v: %v", at, err)
		}
		readers = append(readers, r)
	}
	for n := range stream.Seq(30) {
		if _, _, err := w.Append(ctx, make([]byte, sch.Width())); err != nil {
			t.Fatal(err)
		}
		r := readers[int(n)%len(readers)]
		if f, err := r.Stats(ctx); err != nil || f.Stats.NextSeq != n+1 || f.Staleness == nil {
			t.Fatalf("%d records of %d, %v", f.Stats.NextSeq, n+1, err)
		}
		read := stream.Seq(0)
		for b, err := range r.Range(ctx, n, n+1) {
			if read += stream.Seq(b.Len()); err != nil {
				t.Fatal(err)
			}
		}
		if read != 1 {
			t.Fatalf("record %d is acknowledged, and a reader doesn't see it", n)
		}
	}
	t.Run("append", func(t *testing.T) { appendPastStale(t, ctx, members, l.Addr().String()) })
	if _, err := open(new(time.Hour), l.Addr().String()); !errors.Is(err, wire.ErrStale) {
		t.Errorf("a server that can't know how old its records are: %v", err)
	}
	if _, err := open(nil, l.Addr().String()); err != nil {
		t.Errorf("who doesn't mind: %v", err)
	}
}

// appendPastStale: a client whose reads are bounded, and which comes to a server that can't keep to that after a
// break, appends at another one.
func appendPastStale(t *testing.T, ctx context.Context, members []*member, stale string) {
	leads := slices.IndexFunc(members, func(m *member) bool { return m.node.Leader().Here })
	conns := make(chan net.Conn, 100)
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err == nil {
			conns <- conn
		}
		return conn, err
	}
	c, err := client.Dial(ctx, members[leads].address+","+stale, client.Options{Token: testToken, Dial: dial})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	s, err := c.OpenWith(ctx, "orders", client.StreamOptions{MaxStaleness: new(time.Minute)})
	if err != nil {
		t.Fatal(err)
	}
	_ = (<-conns).Close()
	if _, _, err := s.Append(ctx, make([]byte, s.Schema().Width())); err != nil {
		t.Error(err)
	}
}
