package server

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/schema"
	"example.com/ledger/store"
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

	open := func(most *time.Duration, addresses ...string) (*store.Stream, error) {
		t.Helper()
		c, err := client.Dial(ctx, strings.Join(addresses, ","), client.Options{Token: testToken})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c.Store().Open(ctx, "orders", store.OpenOptions{MaxStaleness: most})
	}
	all := []string{members[0].address, members[1].address, members[2].address}
	w, err := open(nil, all...)
	if err != nil {
		t.Fatal(err)
	}
	var readers []*store.Stream
	for _, at := range [][]string{all[1:2], all[2:], {l.Addr().String(), all[2]}} {
		r, err := open(new(time.Duration), at...)
		if err != nil {
			t.Fatalf("%v: %v", at, err)
		}
		readers = append(readers, r)
	}
	for n := range stream.Seq(30) {
		if _, err := w.Append(ctx, make([]byte, sch.Width())); err != nil {
			t.Fatal(err)
		}
		r := readers[int(n)%len(readers)]
		if end := statsOf(t, r).NextSeq; end != n+1 {
			t.Fatalf("%d records of %d", end, n+1)
		}
		if len(allRows(t, r)) != int(n+1)*sch.Width() {
			t.Fatalf("record %d is acknowledged, and a reader doesn't see it", n)
		}
	}
	if _, err := open(new(time.Hour), l.Addr().String()); !errors.Is(err, wire.ErrStale) {
		t.Errorf("a server that can't know how old its records are: %v", err)
	}
	if _, err := open(nil, l.Addr().String()); err != nil {
		t.Errorf("who doesn't mind: %v", err)
	}
}
