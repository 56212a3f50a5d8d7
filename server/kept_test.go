package server

import (
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestKeepNeedsTheAdminOfAllStreams(t *testing.T) {
	type fill struct {
		Time    time.Time `ledger:"ts"`
		Account uint32
		Sym     uint32
		Side    shapes.Side
		Px, Qty int64
	}
	atEachSite(t, func(t *testing.T, s *site) {
		ctx := bounded(t)
		s.grant("desk read *", "owner admin fills")
		check(t, errorOf(store.Ensure[fill](ctx, s.open("ops", "a").Store(), "fills", store.Config{Capacity: 16})))
		for name, isAllowed := range map[string]bool{"desk": false, "owner": false, "ops": true} {
			fills := s.open(name, "fills")
			check(t, errorOf(fills.Query(ctx, "positions", nil)))
			_, err := fills.Query(ctx, "positions", report.Args{"keep": "true"})
			if isAllowed {
				check(t, err)
			} else {
				wantError(t, "--keep by "+name, err, ErrAccess)
			}
			if _, isKnown := report.KeptQueries(ctx, fills.Source()); isKnown != isAllowed {
				t.Errorf("%s gets the outlook: %v", name, isKnown)
			}
		}
	})
}

// The registry's writers have no control socket.
func TestDropSyncsTheOtherStreamOfAPair(t *testing.T) {
	type trade struct {
		Time         time.Time `ledger:"ts"`
		Order        uint64
		Account, Sym uint32
		Side         shapes.Side
		Px, Qty      int64
	}
	type request struct {
		Time         time.Time `ledger:"ts"`
		Order        uint64
		Account, Sym uint32
		Kind         shapes.Kind
		Side         shapes.Side
		Px, Qty      int64
	}
	ctx, now := bounded(t), time.Now()
	ops := newPrincipal("ops", rule{RoleRead | RoleAppend | RoleAdmin, []string{"*"}})
	db := newRegistry(t, t.TempDir(), RegistryOptions{}).Store(ops)
	defer db.Close()
	config := store.Config{Capacity: 16, Durability: stream.Os}
	requests, err := store.Ensure[request](ctx, db, "requests", config)
	check(t, err)
	trades, err := store.Ensure[trade](ctx, db, "trades", config)
	check(t, err)
	check(t, errorOf(requests.Append(ctx, []request{{now, 7, 1, 1, shapes.Limit, shapes.Buy, 10, 100}})))
	check(t, errorOf(trades.Append(ctx, []trade{{now, 7, 1, 1, shapes.Buy, 10, 30}})))
	keep := report.Args{"open": "true", "fills": "trades", "keep": "true"}
	check(t, errorOf(requests.Stream().Query(ctx, "orders", keep)))
	check(t, errorOf(requests.Stream().Seal(ctx)))
	check(t, errorOf(trades.Append(ctx, []trade{{now, 7, 1, 1, shapes.Buy, 10, 5}})))
	check(t, errorOf(requests.Stream().Retain(ctx, retention.Policy{MaxBytes: 1}, false)))
	synced, err := trades.Stream().Describe(ctx)
	check(t, err)
	if got := synced[0].Stats.DurableSeq; got != 2 {
		t.Errorf("the trades are durable below %d", got)
	}
}
