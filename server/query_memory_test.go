package server

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/testkit/wiretest"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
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

func TestScanOfNetFillsWaitsForMemory(t *testing.T) {
	type fill struct {
		TS, Px, Qty int64
		Trade       uint64
		Flags       uint32
	}
	root := t.TempDir()
	db, err := local.Open(root, local.Options{})
	check(t, err)
	fills, err := store.Ensure[fill](t.Context(), db, "fills", store.Config{})
	check(t, err)
	_, err = fills.Append(t.Context(), []fill{{1, 5, 5, 1, 0}, {2, 5, 5, 2, 0}, {3, 5, 5, 1, shapes.FlagBust}})
	check(t, errors.Join(err, db.Close()))
	synctest.Test(t, func(t *testing.T) {
		ctx, registry := bounded(t), newRegistry(t, root, RegistryOptions{})
		l := wiretest.NewPipes()
		s := New(registry, Options{Access: TokenAccess("secret")})
		go func() { _ = s.Serve(l) }()
		defer func() { check(t, s.Shutdown(ctx)) }()
		c, err := client.Dial(ctx, l.Addr().String(), client.Options{Token: "secret", Dial: l.Dial})
		check(t, err)
		defer func() { check(t, c.Close()) }()
		served, err := c.Store().Open(ctx, "fills", store.OpenOptions{})
		check(t, err)
		defer func() { check(t, served.Close()) }()

		check(t, registry.memory.Reserve(registry.memory.Limit()))
		defer budget.Work(registry.memory)()
		release := time.AfterFunc(budget.Wait/2, registry.memory.Reset)
		found := 0
		for records, err := range served.Scan(ctx, store.ScanRequest{Amendments: store.AmendmentsApply}) {
			check(t, err)
			found += records.Len()
		}
		synctest.Wait()
		if early := release.Stop(); early || found != 1 || registry.memory.Used() != 0 {
			t.Errorf("%d net fills; ended early: %v; %d bytes are still taken", found, early, registry.memory.Used())
		}
	})
}
