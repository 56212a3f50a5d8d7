package store_test

import (
	"errors"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type botFill struct {
	Done    time.Time `ledger:"done_ts,role=time"`
	Account string    `ledger:"account,dict"`
	Sym     string    `ledger:"sym,dict"`
	Side    string    `ledger:"side,dict"`
	Px, Qty int64
}

func TestLiveFindsTheEmptyAccount(t *testing.T) {
	db := must(local.Open(t.TempDir(), local.Options{}))
	defer db.Close()
	fills := must(store.Ensure[botFill](t.Context(), db, "fills", store.Config{Capacity: 1024}))
	live := must(fills.Stream().Live(t.Context()))
	want := map[string]string{"": "100", "0": "100"}
	for _, next := range []struct {
		account, shares string
		qty             int64
	}{{"", "100", 100}, {"alice", "7", 7}, {"0", "3", 3}} {
		must(fills.Append(t.Context(), []botFill{{time.Now(), next.account, "ACME", "buy", 10, next.qty}}))
		want[next.account] = next.shares
		for account, shares := range want {
			if p, err := live.Position(t.Context(), account, "ACME"); err != nil || p.Quantity.String() != shares {
				t.Errorf("after a fill of %q, %q has %v and %v, want %s", next.account, account, p.Quantity, err, shares)
			}
		}
	}
}

func TestAnUnsetTimeIsRefused(t *testing.T) {
	db := must(local.Open(t.TempDir(), local.Options{}))
	defer db.Close()
	fills := must(store.Ensure[botFill](t.Context(), db, "fills", store.Config{Capacity: 1024}))
	if _, err := fills.Append(t.Context(), []botFill{{Sym: "ACME", Side: "buy"}}); !errors.Is(err, schema.ErrRange) {
		t.Errorf("the append gives %v", err)
	}
}
