package main

import (
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"example.com/ledger/shapes"
)

// Each fill is at the quote before it, so a taker pays about half a spread. The price then follows the takers.
func TestQuotesFitFills(t *testing.T) {
	dir := t.TempDir()
	program(t, exitFine, "--dir", dir, "--orders", "60000", "--batch", "2048", "--keep", "0", "--quotes", "--names", "A,B")
	bySym := make(map[uint16][]shapes.Quote)
	for _, q := range allRecords[shapes.Quote](t, filepath.Join(dir, "quotes")) {
		if q.BidQty < 1 || q.AskQty < 1 || q.BidPx >= q.AskPx || q.VenueSeq != q.Seq+1 {
			t.Fatalf("quote %+v", q)
		}
		bySym[uint16(q.Sym)] = append(bySym[uint16(q.Sym)], q)
	}
	asOf := func(f shapes.Fill, offset time.Duration) shapes.Quote {
		quotes := bySym[f.Sym]
		return quotes[sort.Search(len(quotes), func(i int) bool { return quotes[i].TS > f.TS+int64(offset) })-1]
	}
	var spreads, slippage, drift int64 // each of the latter twice
	var previous shapes.Fill
	for _, f := range allRecords[shapes.Fill](t, filepath.Join(dir, "fills")) {
		q, later := asOf(f, 0), asOf(f, 30*time.Second)
		px, qty, sign := q.AskPx, q.AskQty, int64(1)
		if f.Side == shapes.Sell {
			px, qty, sign = q.BidPx, q.BidQty, -1
		}
		if f.Flags&shapes.FlagHidden != 0 {
			if int64(f.Px) < q.BidPx || int64(f.Px) > q.AskPx {
				t.Fatalf("print %+v is outside %+v", f, q)
			}
		} else if f.Taker != previous.Taker && (int64(f.Px) != px || int64(f.Qty) > qty) {
			t.Fatalf("fill %+v is not at %+v", f, q)
		}
		previous = f
		spreads += q.AskPx - q.BidPx
		slippage += sign * (2*int64(f.Px) - q.BidPx - q.AskPx)
		drift += sign * (later.BidPx + later.AskPx - q.BidPx - q.AskPx)
	}
	if slippage < spreads*8/10 || slippage > spreads*11/10 || drift < slippage/4 || drift > slippage*3/2 {
		t.Errorf("half spreads of %d, slippage of %d, and a drift of %d", spreads, slippage, drift)
	}
}

// A kill while trading, or a stream of quotes that ends early, changes no quote.
func TestQuotesAfterKill(t *testing.T) {
	whole, broken := t.TempDir(), t.TempDir()
	program(t, exitFine, small(whole, "--quotes")...)
	program(t, exitFine, small(broken, "--quotes", "--orders", "1000")...)
	killed(t, small(broken, "--quotes", "--kill-after", "1500")...)
	want := allRecords[shapes.Quote](t, filepath.Join(whole, "quotes"))
	for range 2 {
		program(t, exitFine, small(broken, "--quotes")...)
		if got := allRecords[shapes.Quote](t, filepath.Join(broken, "quotes")); len(got) == 0 || !slices.Equal(got, want) {
			t.Errorf("%d quotes differ from the %d of a day without a kill", len(got), len(want))
		}
	}
}

// A day of an older release has the steady flow and no note of it.
func TestDayKeepsItsFlow(t *testing.T) {
	whole, old := t.TempDir(), t.TempDir()
	want := endState(t, program(t, exitFine, small(whole, "--flow", "steady")...))
	program(t, exitFine, small(old, "--flow", "steady", "--orders", "1000")...)
	if err := os.Remove(filepath.Join(old, "flow")); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{whole, old} {
		if out := program(t, exitFailed, small(dir, "--flow", "market")...); !strings.Contains(out, "another input") {
			t.Error(out)
		}
		if got := endState(t, program(t, exitFine, small(dir)...)); got != want {
			t.Errorf("it comes to %s, want %s", got, want)
		}
	}
}
