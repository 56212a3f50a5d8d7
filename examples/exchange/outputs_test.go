package main

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	queries "example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

// No account trades with itself, also after a restart, and the book of the two streams is that of the engine.
func TestSelfTradesArePrevented(t *testing.T) {
	dir, end := t.TempDir(), ""
	for _, orders := range []string{"3000", "12000"} {
		end = endState(t, program(t, exitFine, small(dir, "--prevent-self-trades", "--trades", "--quotes",
			"--keep", "0", "--orders", orders)...))
	}
	cancelled := 0
	for _, o := range allRecords[output](t, filepath.Join(dir, "fills")) {
		if o.Kind == shapes.Cancel {
			cancelled++
		}
	}
	if cancelled == 0 {
		t.Fatal("the day has no self-trade to prevent")
	}
	for _, trade := range allRecords[shapes.Trade](t, filepath.Join(dir, "trades")) {
		if trade.TakerAcct == trade.MakerAcct {
			t.Fatalf("a self-trade: %+v", trade)
		}
	}
	db, err := local.Open(dir, local.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	orders, err := db.Open(t.Context(), "orders", store.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	type level struct{ BidOrders, AskOrders *int64 }
	levels, err := store.Query[level](t.Context(), orders, "book", queries.Args{"fills": "fills", "levels": "0"})
	if err != nil {
		t.Fatal(err)
	}
	resting := int64(0)
	for _, l := range levels {
		for _, n := range []*int64{l.BidOrders, l.AskOrders} {
			if n != nil {
				resting += *n
			}
		}
	}
	want := strings.ReplaceAll(regexp.MustCompile(`([\d,]+) resting`).FindStringSubmatch(end)[1], ",", "")
	if got := strconv.FormatInt(resting, 10); got != want {
		t.Errorf("the book has %s orders, and the engine %s", got, want)
	}
}
