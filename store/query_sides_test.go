package store_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

type sidedState[Side any] struct {
	TS             time.Time
	Order, Px, Qty int64
	Side           Side
	Status         string `ledger:"status,dict"`
	CumQty         int64
}

// venueSide has FIX's codes.
type venueSide uint8

func (s venueSide) String() string { return map[venueSide]string{1: "Buy", 2: "Sell"}[s] }

func TestOrdersGiveATypeItsOwnSides(t *testing.T) {
	var notes []string
	db := must(local.Open(t.TempDir(), local.Options{OnNote: func(note string) { notes = append(notes, note) }}))
	defer db.Close()
	orders := must(store.Ensure[sidedState[venueSide]](t.Context(), db, "orders", store.Config{Capacity: 1024}))
	must(orders.Append(t.Context(), []sidedState[venueSide]{{time.Now(), 1, 10, 5, 1, "NEW", 0}}))
	notes = nil
	own := must(store.Query[struct{ Side venueSide }](t.Context(), orders.Stream(), "orders", nil))
	standard := must(store.Query[struct{ Side shapes.Side }](t.Context(), orders.Stream(), "orders", nil))
	isOfSides := func(note string) bool { return strings.Contains(note, "to its tag") }
	if own[0].Side != 1 || standard[0].Side != shapes.Buy || slices.ContainsFunc(notes, isOfSides) {
		t.Errorf("the sides are %d and %d, with the warnings %q", own[0].Side, standard[0].Side, notes)
	}
	_, err := store.Query[struct{ Side uint8 }](t.Context(), orders.Stream(), "orders", nil)
	if !errors.Is(err, stream.ErrSchemaMismatch) {
		t.Errorf("a plain integer may expect either codes, and gives %v", err)
	}
}

// checkSides stores a purchase and a sale, and requires them back from the list of orders.
func checkSides[Stored any, Row comparable](t *testing.T, stored []Stored, want ...Row) {
	t.Helper()
	db := must(local.Open(t.TempDir(), local.Options{}))
	defer db.Close()
	orders := must(store.Ensure[Stored](t.Context(), db, "orders", store.Config{Capacity: 1024}))
	must(orders.Append(t.Context(), stored))
	got, err := store.Query[Row](t.Context(), orders.Stream(), "orders", report.Args{"open": "true"})
	if err != nil || len(got) != 2 || got[0] != want[0] || got[1] != want[1] {
		t.Errorf("%T: got %v and %v, want %v", stored, got, err, want)
	}
}

func TestOrdersHaveTheSidesOfTheStruct(t *testing.T) {
	type state = sidedState[venueSide]
	type flagged struct {
		Side bool `ledger:"side,buy=true,sell=false"`
	}
	type signed struct {
		Side int8 `ledger:"side,buy=1,sell=-1"`
	}
	type lettered struct {
		Side string `ledger:"side,dict,buy=B,sell=A"`
	}
	type named struct{ Side venueSide }
	type standard struct{ Side shapes.Side }
	now := time.Now()
	stored := []state{{now, 1, 10, 5, 1, "NEW", 0}, {now, 2, 11, 5, 2, "NEW", 0}}
	checkSides(t, stored, flagged{true}, flagged{false})
	checkSides(t, stored, signed{1}, signed{-1})
	checkSides(t, stored, lettered{"B"}, lettered{"A"})
	checkSides(t, stored, named{1}, named{2})
	checkSides(t, stored, standard{shapes.Buy}, standard{shapes.Sell})
	type signedState struct {
		TS             time.Time
		Order, Px, Qty int64
		Side           int8   `ledger:"side,buy=1,sell=-1"`
		Status         string `ledger:"status,dict"`
		CumQty         int64
	}
	checkSides(t, []signedState{{now, 1, 10, 5, 1, "NEW", 0}, {now, 2, 11, 5, -1, "NEW", 0}},
		signed{1}, signed{-1})

	type worded struct {
		TS             time.Time
		Order, Px, Qty int64
		Side           string `ledger:"side,dict"`
		Status         string `ledger:"status,dict"`
		CumQty         int64
	}
	type word struct {
		Side string `ledger:"side,dict"`
	}
	words := []worded{{now, 1, 10, 5, "BUY", "NEW", 0}, {now, 2, 11, 5, "SELL", "NEW", 0}}
	checkSides(t, words, word{"BUY"}, word{"SELL"})
	checkSides(t, words, flagged{true}, flagged{false})
}

func TestAStructNeedsTheSymbolThatAQueryAdds(t *testing.T) {
	type fill struct {
		TS  time.Time
		Sym string `ledger:"sym,dict"`
		Px  int64
	}
	db := must(local.Open(t.TempDir(), local.Options{}))
	defer func() { _ = db.Close() }()
	fills := must(store.Ensure[fill](t.Context(), db, "fills", store.Config{Capacity: 1024}))
	must(fills.Append(t.Context(), []fill{{time.Now(), "A", 10}, {time.Now(), "B", 20}}))
	args := report.Args{"select": "max(px) as high"}
	if rows, err := store.Query[struct{ High int64 }](t.Context(), fills.Stream(), "query", args); err == nil {
		t.Errorf("nothing tells the rows %v apart", rows)
	}
	args["where"] = `sym == "B"`
	if rows := must(store.Query[struct{ High int64 }](t.Context(), fills.Stream(), "query", args)); rows[0].High != 20 {
		t.Errorf("the rows are %v", rows)
	}
}
