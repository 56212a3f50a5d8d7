package server

import (
	"testing"
	"time"

	"example.com/ledger/internal/base/memo"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

func TestQueryThatRunsOutOfTimeLeavesMarks(t *testing.T) {
	type state struct {
		TS       int64
		OrderID  uint64 `ledger:"order_id"`
		OrderQty int64  `ledger:"order_qty"`
		CumQty   int64  `ledger:"cum_qty"`
	}
	states := make([]state, memo.RecordsLeast)
	for i := range states {
		states[i] = state{TS: int64(1 + i), OrderID: uint64(1 + i), OrderQty: 5, CumQty: int64(5 * min(i, 1))}
	}
	root := t.TempDir()
	db, err := local.Open(root, local.Options{})
	check(t, err)
	typed, err := store.Ensure[state](t.Context(), db, "orders", store.Config{})
	check(t, err)
	_, err = typed.Append(t.Context(), states)
	check(t, err)
	check(t, db.Close())

	registry, use := newRegistry(t, root, RegistryOptions{}), new(memo.Use)
	ctx, served := memo.With(t.Context(), use), registry.Store(Anonymous())
	defer served.Close()
	orders, err := served.Open(ctx, "orders", store.OpenOptions{})
	check(t, err)
	registry.scans.timeLimit = time.Nanosecond
	_, err = orders.Query(ctx, "orders", report.Args{"open": "true"})
	wantError(t, "the first query", err, ErrScanTime)
	registry.late.running.Wait()

	registry.scans.timeLimit = 0
	use.Searches.Store(0)
	open, err := orders.Query(ctx, "orders", report.Args{"open": "true"})
	check(t, err)
	if len(open.Rows) != 1 || use.Searches.Load() != 0 {
		t.Errorf("the repeated query has %d rows, and makes %d searches", len(open.Rows), use.Searches.Load())
	}
}
