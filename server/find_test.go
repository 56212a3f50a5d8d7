package server

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/store"
	"example.com/ledger/wire"
)

// A follower learns of a commit after the client does. Find waits for that, though its handle allows stale reads.
func TestFindAtFollower(t *testing.T) {
	type order struct {
		TS     time.Time
		Client string `ledger:"client,char8"`
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	dial := func(address string) *store.Store {
		c, err := client.Dial(ctx, address, client.Options{Token: testToken})
		check(err)
		t.Cleanup(func() { _ = c.Close() })
		return c.Store()
	}
	open := func(address string, bound *time.Duration) store.Typed[order] {
		s, err := dial(address).Open(ctx, "orders", store.OpenOptions{MaxStaleness: bound})
		check(err)
		orders, err := store.BindByName[order](s)
		check(err)
		return orders
	}
	members := startMembers(t, ctx)
	all := members[0].address + "," + members[1].address + "," + members[2].address
	writer, err := store.Ensure[order](ctx, dial(all), "orders", store.Config{})
	check(err)
	var readers []store.Typed[order]
	for _, m := range members {
		open(m.address, new(time.Duration)) // waits until the node has the stream
		readers = append(readers, open(m.address, nil))
	}
	for n := range 30 {
		id := strconv.Itoa(n)
		_, err := writer.Append(ctx, []order{{time.Unix(1e9, 0), id}})
		check(err)
		if found, err := readers[n%len(readers)].Find(ctx, "client", id); err != nil || len(found) != 1 {
			t.Fatalf("order %s: %v, %v", id, found, err)
		}
	}

	// A server of a node's files cannot know how far it lags, so it must not say that an order is absent.
	registry, err := OpenRegistry(members[1].registry.Root(), RegistryOptions{ReadOnly: true})
	check(err)
	defer func() { _ = registry.Close() }()
	alongside, l := New(registry, Options{Access: TokenAccess(testToken)}), listenLocal(t)
	go func() { _ = alongside.Serve(l) }()
	defer func() { _ = alongside.Shutdown(ctx) }()
	if found, err := open(l.Addr().String(), nil).Find(ctx, "client", "30"); !errors.Is(err, wire.ErrStale) {
		t.Errorf("beside a node: %v, %v", found, err)
	}
}
