package everywhere

import (
	"fmt"
	"testing"
	"time"

	"example.com/ledger/query"
	"example.com/ledger/store"
)

func TestFind(t *testing.T) {
	type order struct {
		TS     time.Time
		Client string `ledger:"client,char24"`
	}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		orders := must(store.Ensure[order](t.Context(), db, "orders", store.Config{Capacity: 4}))
		ids := []string{`a\b`, `it's "x"`, `" || client != "`, "?", "0001", "1", "((((((((((((((((((((((((", "é"}
		for _, id := range ids {
			must(orders.Append(t.Context(), []order{{time.Unix(1e9, 0), id}}))
			if found := must(orders.Find(t.Context(), "client", id)); len(found) != 1 || found[0].Client != id {
				t.Errorf("%s: %v", id, found)
			}
		}
		for len(ids) < 10_000 {
			ids = append(ids, fmt.Sprint("OMS-20261012-", len(ids)))
		}
		if found := must(orders.Find(t.Context(), "client", ids[1:]...)); len(found) != 7 {
			t.Errorf("a list finds %v", found)
		}
		if found := must(orders.Find(t.Context(), "client")); found != nil {
			t.Errorf("an empty list finds %v", found)
		}
		wantError(t, failure(orders.Find(t.Context(), "client", "")), query.ErrInvalid)
		wantError(t, failure(orders.Find(t.Context(), "seq > 0 || client", "1")), query.ErrInvalid)
	})
}
