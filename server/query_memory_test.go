package server

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/wiretest"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
)

func TestQueryWhileMemoryIsBusy(t *testing.T) {
	root := newRoot(t, "a")
	synctest.Test(t, func(t *testing.T) {
		ctx, registry := bounded(t), newRegistry(t, root, RegistryOptions{})
		l := wiretest.NewPipes()
		s := New(registry, Options{Access: TokenAccess("secret")})
		go func() { _ = s.Serve(l) }()
		defer func() { check(t, s.Shutdown(ctx)) }()
		downloaded := false
		c, err := client.Dial(ctx, l.Addr().String(),
			client.Options{Token: "secret", Dial: l.Dial, OnNote: func(string) { downloaded = true }})
		check(t, err)
		defer func() { check(t, c.Close()) }()
		a, err := c.Store().Open(ctx, "a", store.OpenOptions{})
		check(t, err)
		defer func() { check(t, a.Close()) }()
		for _, held := range []time.Duration{time.Second, time.Hour} {
			check(t, registry.memory.Reserve(registry.memory.Limit()))
			release := time.AfterFunc(held, registry.memory.Reset)
			got, err := a.Query(ctx, "query", report.Args{"by": "seq"})
			check(t, err)
			if release.Stop(); fmt.Sprint(got.Rows) != "[[0 1] [1 1] [2 1]]" || downloaded != (held == time.Hour) {
				t.Errorf("busy for %v: rows %v, downloaded %v", held, got.Rows, downloaded)
			}
		}
	})
}

func TestOwnMemoryLimitDoesNotDownload(t *testing.T) {
	ctx, notes := bounded(t), 0
	_, address := serve(t, newRoot(t, "a"), Options{Access: TokenAccess("secret")})
	c, err := client.Dial(ctx, address, client.Options{Token: "secret", OnNote: func(string) { notes++ }})
	check(t, err)
	defer func() { check(t, c.Close()) }()
	a, err := c.Store().Open(ctx, "a", store.OpenOptions{})
	check(t, err)
	defer func() { check(t, a.Close()) }()
	for first := 3; first < 40_000; first += 4000 {
		_, err = a.Append(ctx, rows(a.Schema(), first, 4000))
		check(t, err)
	}
	_, err = a.Query(ctx, "query", report.Args{"by": "seq", "select": "stddev(px)", "memory": "1MiB"})
	if wantError(t, "query", err, query.ErrMemory); notes > 0 {
		t.Error("the client downloaded the records")
	}
}
