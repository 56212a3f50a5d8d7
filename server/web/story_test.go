//go:build browser

package web

import (
	"path/filepath"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// answers searches a stream for an ID, and waits for the first lines of its orders.
func (b *tab) answers(stream, id, want string) {
	b.t.Helper()
	b.goTo("#/"+stream+"/order?id="+id, "true")
	b.shows(".answer", want)
}

func TestStoryWithFillsInAnotherStream(t *testing.T) {
	orders := []shapes.Order{
		{TS: begin, Order: 7, Account: 1, Kind: shapes.Limit, Side: shapes.Buy, Px: 10, Qty: 1500},
		{TS: begin, Order: 8, Account: 1, Kind: shapes.Limit, Side: shapes.Buy, Px: 9, Qty: 100},
		{TS: begin + 1, Order: 9, Account: 2, Kind: shapes.IOC, Side: shapes.Sell, Px: 9, Qty: 2000},
		{TS: begin + 2, Order: 8, Account: 1, Kind: shapes.Replace, Side: shapes.Buy, Px: 8, Qty: 30},
		{TS: begin + 2, Order: 10, Account: 1, Kind: shapes.Limit, Side: shapes.Buy, Px: 1, Qty: 5},
	}
	root, alone := t.TempDir(), t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", orders)
	create(t, filepath.Join(alone, "orders"), "order", orders)
	create(t, filepath.Join(root, "fills"), "fill", []shapes.Fill{
		{TS: begin + 1, Taker: 9, Maker: 7, Side: shapes.Sell, Px: 10, Qty: 1500},
		{TS: begin + 1, Taker: 9, Maker: 8, Side: shapes.Sell, Px: 9, Qty: 60},
	})
	b := open(t, browser(t), serve(t, root), 375)
	b.answers("orders", "7", "Filled · ordered 1,500 · filled 1,500 · open 0 · average price 10")
	b.shows(".story td:is([data-label=Side], [data-label=Account])", "buy|1|buy|1")
	b.cutsNothing()
	b.check("story-375")
	b.answers("orders", "8", "Partly filled · ordered 90 · filled 60 · open 30 · average price 9")
	b.answers("", "9",
		"Partly filled, then cancelled · ordered 2,000 · filled 1,560 · open 0 · average price 9.9615")
	b.answers("orders", "10", "Open · ordered 5 · filled 0 · open 5")
	b.goTo("#/orders/orders?fills=fills", "true")
	b.shows("td:is([data-label=Order], [data-label=Status], [data-label=Open])", "10|open|5|8|partial|30")
	b.shows("td a[href='#/orders/order?id=8&fills=fills']", "8")
	b.check("orders-375")
	b.goTo("#/fills/order?id=7", "true")
	b.shows("td:is([data-label=Side], [data-label=Role])", "buy|maker")

	b = open(t, browser(t), serve(t, alone), 1280)
	b.answers("orders", "7", "Status unknown · ordered 1,500 · filled unknown · open unknown")
	b.mentions(".warn", "The fills are missing")
	b.shows(".story [data-label='Filled so far']", "")
}

func TestStoryInAFeed(t *testing.T) {
	root := t.TempDir()
	create(t, filepath.Join(root, "feed"), "mbo", []shapes.OrderEvent{
		{TS: begin, Order: 1, Kind: shapes.Limit, Px: 10, Qty: 100},
		{TS: begin + 1, Order: 1, Kind: shapes.Execute, Px: 10, Qty: 30, Trade: 50},
		{TS: begin + 2, Order: 2, Prior: 1, Kind: shapes.Replace, Px: 11, Qty: 70},
		{TS: begin + 3, Order: 2, Kind: shapes.Reduce, Qty: 20},
	})
	b := open(t, browser(t), serve(t, root), 1280)
	for _, id := range []string{"1", "2"} {
		b.answers("feed", id, "Partly filled · ordered 80 · filled 30 · open 50 · average price 10")
	}
}

func TestStoriesOfExecutions(t *testing.T) {
	var reports []shapes.Execution
	add := func(order, client string, day uint32, e shapes.Execution) {
		e.TS, e.Day = begin+int64(len(reports)), 20261012+day
		e.Exec[0] = byte('A' + len(reports))
		copy(e.Order[:], order)
		copy(e.Client[:], client)
		reports = append(reports, e)
	}
	const acme, bolt, spread = 1, 2, 3
	add("O1", "reused", 0, shapes.Execution{Kind: shapes.Execute, Sym: acme, Account: 1, Px: 5, Qty: 10})
	add("O2", "busted", 0, shapes.Execution{Kind: shapes.New, Sym: acme, Px: 5, Qty: 10})
	add("O2", "busted", 0, shapes.Execution{Kind: shapes.Execute, Sym: acme, Px: 5, Qty: 10})
	add("O2", "busted", 0, shapes.Execution{Kind: shapes.Execute, Flags: shapes.FlagBust, Ref: [40]byte{'C'}})
	add("O2", "busted", 0, shapes.Execution{Kind: shapes.Memo, Sym: acme, Px: 5, Qty: 10})
	add("O3", "legs", 0, shapes.Execution{Kind: shapes.New, Sym: spread, Px: 1, Qty: 5})
	add("O3", "legs", 0, shapes.Execution{Kind: shapes.Execute, Sym: acme, Px: 7, Qty: 5})
	add("O3", "legs", 0, shapes.Execution{Kind: shapes.Execute, Sym: bolt, Side: shapes.Sell, Px: 6, Qty: 5})
	add("O4", "refused", 0, shapes.Execution{Kind: shapes.Reject, Sym: acme, Px: 5, Qty: 10})
	add("O5", "reused", 1,
		shapes.Execution{Kind: shapes.Execute, Sym: bolt, Account: 2, Side: shapes.Sell, Px: 9, Qty: 7})
	add("O7", "moved", 1, shapes.Execution{Kind: shapes.New, Session: 1, Sym: acme, Px: 5, Qty: 10})
	add("O7", "moved", 1, shapes.Execution{Kind: shapes.Execute, Session: 2, Sym: acme, Px: 5, Qty: 10})
	add("O6", "apart", 1, shapes.Execution{Kind: shapes.New, Sym: acme, Px: 5, Qty: 10})
	add("O6", "apart", 1, shapes.Execution{Kind: shapes.Execute, Sym: acme, Px: 5, Qty: 10})
	root, last := t.TempDir(), len(reports)-1
	create(t, filepath.Join(root, "reports"), "execution", reports[:last], "ACME", "BOLT", "SPREAD")
	create(t, filepath.Join(root, "dropcopy"), "execution", reports[last:], "ACME")
	b := open(t, browser(t), serve(t, root), 1280)

	b.goTo("#/reports/orders?show=all&sort=none", "true")
	b.shows("td[data-label=Status]", "open|unknown|open|unknown|rejected|unknown|open|unknown")
	b.check("orders")
	b.answers("reports", "reused", "Status unknown · ordered unknown · filled 10 · open unknown · average price 5|"+
		"Status unknown · ordered unknown · filled 7 · open unknown · average price 9")
	b.shows(".story td:is([data-label=Symbol], [data-label=Side], [data-label=Account])", "ACME|buy|1|BOLT|sell|2")
	b.mentions(".warn", "not complete")
	b.answers("reports", "busted", "Open · ordered 10 · filled 0 · open 10")
	b.shows(".story td:nth-child(2)",
		"Accepted for 10 at 5|Filled 10 at 5|Fill C busted|Status report, not counted as a fill")
	b.answers("reports", "legs", "Filled in legs · ordered 5 · open unknown|"+
		"buy ACME · filled 5 · average price 7|sell BOLT · filled 5 · average price 6")
	b.check("story-legs")
	b.answers("reports", "moved", "Open, unless order 2 is the same order · ordered 10 · filled 0 · open 10|"+
		"Status unknown, unless order 1 is the same order · ordered unknown · filled 10 · open unknown · "+
		"average price 5")
	b.answers("reports", "refused", "Rejected · ordered 10 · filled 0 · open 0")
	b.answers("reports", "apart", "Status unknown · ordered 10 · filled unknown · open unknown")
	b.mentions(".warn", "in dropcopy are not counted")
}

// executions has IDs that are text, so the server cannot join it with orders that are numbered.
func TestStoryBesideExecutions(t *testing.T) {
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", []shapes.Order{
		{TS: begin, Order: 7, Kind: shapes.Limit, Px: 10, Qty: 300},
		{TS: begin, Order: 8, Kind: shapes.Limit, Px: 10, Qty: 300},
	})
	create(t, filepath.Join(root, "fills"), "fill", []shapes.Fill{})
	create(t, filepath.Join(root, "executions"), "execution",
		[]shapes.Execution{{TS: begin, Kind: shapes.Execute, Order: [40]byte{'8'}, Px: 10, Qty: 1}})
	b := open(t, browser(t), serve(t, root), 1280)
	const unfilled = "Open · ordered 300 · filled 0 · open 300"
	b.answers("orders", "7", unfilled)
	b.shows(".warn", "")
	b.answers("orders", "8", "Status unknown · ordered 300 · filled unknown · open unknown")
	b.mentions(".warn", "those in executions could not be matched")

	b.goTo("#/orders/orders?fills=fills", "true")
	b.shows("td:is([data-label=Order], [data-label=Status])", "8|open|7|open")
	b.eval(`document.querySelector('td a').click()`)
	b.shows(".answer", unfilled)
}

func TestSearchForAClientsNumber(t *testing.T) {
	orders := []shapes.Order{
		{TS: begin, Order: 46082, Client: 1, Kind: shapes.Limit, Px: 10, Qty: 1},
		{TS: begin, Order: 9, Client: 46082, Kind: shapes.Limit, Px: 10, Qty: 2},
	}
	for i := range uint32(5) {
		orders = append(orders, shapes.Order{TS: begin, Order: 20 + i, Client: 5, Kind: shapes.Limit, Px: 10, Qty: 3})
	}
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", orders)
	create(t, filepath.Join(root, "fills"), "fill", []shapes.Fill{})
	b := open(t, browser(t), serve(t, root), 1280)
	for _, stream := range []string{"orders", ""} {
		b.answers(stream, "46082", "Open · ordered 1 · filled 0 · open 1|Open · ordered 2 · filled 0 · open 2")
		b.shows("h2", "Order 46082|Order 9, which has the client order ID 46082")
	}
	b.answers("orders", "1", "Open · ordered 1 · filled 0 · open 1")
	b.search("5") // of more orders than the page tells
	b.mentions("h2", "Order 24,")
	b.shows("[aria-label=Records] a", "20|21|22|23|24")
	b.check("search-client")
}

// A program's reports are states, each with the fill that has caused it.
func TestStoryOfAProgramsReports(t *testing.T) {
	root := t.TempDir()
	createWith(t, filepath.Join(root, "reports"), nil,
		[]string{"order_id", "side", "status", "order_price", "order_qty", "cum_qty", "last_px", "last_qty"},
		map[string][]string{"side": {"buy"}, "status": {"NEW", "PARTIALLY_FILLED", "CANCELED"}})
	b := open(t, browser(t), serve(t, root), 1280)
	b.post("reports", "ts,order_id,side,status,order_price,order_qty,cum_qty,last_px,last_qty\n"+
		"1,7,buy,NEW,11,100,0,0,0\n2,7,buy,PARTIALLY_FILLED,11,100,60,10,60\n3,7,buy,CANCELED,11,100,60,0,0\n")
	b.answers("reports", "7", "Partly filled, then cancelled · ordered 100 · filled 60 · open 0 · average price 10")
	b.shows(".story td:nth-child(2)", "Accepted for 100 at 11|Filled 60 at 10|Cancelled")
	b.shows(".story td[data-label='Filled so far']", "0|60|60")
}

// The fills name their orders by sequence number, and the ID 1 is also the number of another order's record.
func TestSearchKeepsIDsAndSequenceNumbersApart(t *testing.T) {
	const listed = "[aria-label=Records] td:is([data-label=Price], [data-label=Side], [data-label=Role])"
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", []shapes.Order{
		{TS: begin, Order: 50, Kind: shapes.Limit, Side: shapes.Buy, Px: 1, Qty: 5},
		{TS: begin, Order: 60, Kind: shapes.Limit, Side: shapes.Buy, Px: 12, Qty: 5},
		{TS: begin, Order: 1, Kind: shapes.Limit, Side: shapes.Buy, Px: 11, Qty: 5},
		{TS: begin, Order: 70, Kind: shapes.Limit, Side: shapes.Sell, Px: 11, Qty: 7},
	})
	dir := filepath.Join(root, "fills")
	create(t, dir, "fill", []shapes.Fill{
		{TS: begin, Taker: 3, Maker: 1, Side: shapes.Sell, Px: 12, Qty: 5},
		{TS: begin, Taker: 3, Maker: 2, Side: shapes.Sell, Px: 11, Qty: 2},
	})
	s, err := stream.Open(dir, stream.OpenOptions{})
	must(t, err)
	_, err = s.Alter(stream.Change{
		Meanings: &schema.Meanings{Roles: map[string]string{"taker_seq": "taker", "maker_seq": "maker"}}})
	must(t, err, s.Close())
	b := open(t, browser(t), serve(t, root), 1280)
	for _, name := range []string{"", "fills"} {
		b.goTo("#/"+name+"/order?id=1", "true")
		b.shows(listed, "11|buy|maker")
		b.search("70")
		b.shows(listed, "12|sell|taker|11|sell|taker")
		b.search("3")
		b.shows("#found", "No record has this ID.")
	}
}
