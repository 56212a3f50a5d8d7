//go:build browser

package web

import (
	"path/filepath"
	"testing"
	"time"

	"example.com/ledger/shapes"
)

// A correction of ACME finds no trade, which leaves ACME undecided. BOLT is known.
func TestIncompleteResults(t *testing.T) {
	const cause = "finds no trade"
	root := t.TempDir()
	create(t, filepath.Join(root, "trades"), "trade", []shapes.Trade{
		{TS: begin - int64(72*time.Hour), Trade: 1, Sym: 1, Px: 9, Qty: 1, TakerAcct: 7, MakerAcct: 8},
		{TS: begin, Trade: 2, Sym: 1, Px: 10, Qty: 5, TakerAcct: 7, MakerAcct: 8, TakerOrder: 4},
		{TS: begin, Trade: 3, Sym: 2, Px: 20, Qty: 2, TakerAcct: 7, MakerAcct: 8},
	}, "ACME", "BOLT")
	create(t, filepath.Join(root, "orders"), "order",
		[]shapes.Order{{TS: begin - 1, Order: 4, Sym: 1, Kind: shapes.Limit, Px: 10, Qty: 9}}, "ACME")
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo(`#/trades?symbol=sym == "ACME"&every=1d`, tapeReady)
	b.charts(flat("09 00:00", 9, 1, 9), flat("12 00:00", 10, 5, 10))
	b.site.appendTrades(t, shapes.Trade{TS: begin + 1, Trade: 99, Sym: 1, Px: 11, Qty: 5, Flags: shapes.FlagCorrect})
	b.mentions(".legend", "2026-10-12 00:00  Incomplete: ")
	b.mentions(".legend", cause)
	b.check("incomplete-tape")

	b.goTo("#/trades/positions", "true")
	b.shows(".rows td[data-label=Cost]", "|40||-40")
	b.mentions(".rows td.note", cause)
	b.shows(".totals td", "Unknown currency|unknown|unknown")
	b.downloads("Positions.csv", `"Note"`, cause)
	b.check("incomplete-positions")

	b.goTo("#/trades/query?select=sum(qty)&by=sym", "true")
	b.shows(".rows td:not(.note)", "ACME||BOLT|2")
	b.mentions(".rows td.note", cause)
	b.shows(".bars .num", "incomplete|2")
	b.check("incomplete-query")
	b.submit("every", "1d")
	b.wait(`document.querySelector('.u-wrap')`)
	b.submit("every", "", "by", "")
	b.shows(".rows td:not(.note)", "")

	b.goTo("#/orders/orders?fills=trades&show=all", "true")
	b.shows("td:is([data-label=Status], [data-label=Filled])", "unknown|")
	b.mentions(".rows td.note", cause)
}

// Two trades of an order have the same ID, and a correction fits both.
func TestIncompleteStory(t *testing.T) {
	const cause = "fits several trades"
	root := t.TempDir()
	create(t, filepath.Join(root, "trades"), "trade", []shapes.Trade{
		{TS: begin + 1, Trade: 2, Px: 10, Qty: 5, TakerOrder: 4},
		{TS: begin + 2, Trade: 2, Px: 10, Qty: 1, TakerOrder: 4},
		{TS: begin + 3, Trade: 2, Px: 11, Qty: 2, TakerOrder: 4, Flags: shapes.FlagCorrect},
	})
	create(t, filepath.Join(root, "orders"), "order",
		[]shapes.Order{{TS: begin, Order: 4, Kind: shapes.Limit, Px: 10, Qty: 9}})
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/orders/order?id=4", "true")
	b.shows(".story td[data-label=Quantity]", "9|||2")
	b.shows(".answer", "Status unknown · ordered 9 · filled unknown · open unknown")
	b.mentions(".story tr:last-child td.note", cause)
	b.check("incomplete-story")
}

func TestIncompleteBook(t *testing.T) {
	root := t.TempDir()
	create(t, filepath.Join(root, "feed"), "mbo", []shapes.OrderEvent{
		{TS: begin, Kind: shapes.Limit, Order: 1, Px: 100, Qty: 5}, {TS: begin + 1, Kind: shapes.Cancel, Order: 9},
	})
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/feed/book", "true")
	b.shows(bookBids, "100|")
	b.mentions(".depth tr:last-child td.note", "the book lacks orders")
	b.downloads("Levels.csv", `"Note"`, "the book lacks orders")
}
