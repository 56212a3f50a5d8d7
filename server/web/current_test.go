//go:build browser

package web

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/ledger/report"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
)

// restart cuts the connections, and serves with a new API after during has run.
func (s *site) restart(during func()) {
	s.cut()
	during()
	s.start(server.TokenAccess(token), token)
	s.away.Store(false)
}

func TestTapeKeepsEachFillOfItsSymbol(t *testing.T) {
	b := market(t)
	b.goTo(`#/fills?symbol=sym == "ACME"&every=1m`, tapeReady)
	b.post("fills", fillHeader+"2026-10-12T21:00:01Z,ACME,11,1,0,0,0,0\n"+
		strings.Repeat("2026-10-12T21:00:01Z,BOLT,50,1,0,0,0,0\n", 120))
	want := "11|10"
	b.shows(tapePrices, want)

	var burst []shapes.Fill
	for i := range int32(160) {
		burst = append(burst, shapes.Fill{TS: evening + 2e9, Sym: 2, Px: 100 + i, Qty: 1})
		if i%8 == 0 {
			burst[i].Sym, want = 1, fmt.Sprint(100+i, "|", want)
		}
	}
	b.site.restart(func() { appendTo(t, b.site, "fills", burst...) })
	b.shows(tapePrices, want)
}

// accounts opens trades in which account 7 buys ACME twice and sells once, and account 8 buys ACME and BOLT.
func accounts(t *testing.T) *tab {
	t.Helper()
	root := t.TempDir()
	create(t, filepath.Join(root, "trades"), "trade", []shapes.Trade{
		{TS: begin, Trade: 1, Sym: 1, Px: 10, Qty: 1, TakerAcct: 7, MakerAcct: 9},
		{TS: begin, Trade: 2, Sym: 1, Px: 20, Qty: 1, TakerAcct: 7, MakerAcct: 9},
		{TS: begin, Trade: 3, Sym: 1, Px: 30, Qty: 1, TakerAcct: 7, MakerAcct: 8, Side: shapes.Sell},
		{TS: begin, Trade: 4, Sym: 2, Px: 40, Qty: 1, TakerAcct: 8, MakerAcct: 9},
	}, "ACME", "BOLT")
	return open(t, browser(t), serve(t, root), 1280)
}

func TestPositionsFollowRecordsAndChoices(t *testing.T) {
	const (
		figures = ".rows td:is([data-label=Quantity], [data-label=Realised])"
		prices  = ".rows td[data-label=Price]"
	)
	b := accounts(t)
	b.goTo("#/trades/positions?where=account == 7", "true")
	b.shows(figures, "1|20")
	b.choose("method", "average")
	b.shows(figures, "1|15")
	b.eval(`document.querySelector('#sort-cost').focus()`)
	purchase := shapes.Trade{TS: begin + 1, Trade: 5, Sym: 1, Px: 50, Qty: 4, TakerAcct: 7, MakerAcct: 9}
	b.site.appendTrades(t, purchase)
	b.shows(figures, "5|15")
	b.wait(`document.activeElement.id === 'sort-cost'`)

	b.do(chromedp.Click(".rows a"))
	b.shows(prices, "10|20|30|50")
	purchase.Trade, purchase.Px = 6, 60
	b.site.appendTrades(t, purchase)
	b.shows(prices, "10|20|30|50|60")
	b.submit("where", "account == 8")
	b.shows(prices, "30")
	b.submit("where", `account == 8 && sym == "BOLT"`)
	b.shows(prices, "40")
	b.submit("where", `account != 8 && sym == "ACME"`)
	b.shows("h1, .rows td[data-label=Account]", "Positions|7|9")
}

func TestBookStoryAndQueryFollowRecords(t *testing.T) {
	b := market(t)
	b.goTo("#/orders/book?order=1", "true")
	b.shows(bookBids, "10|9")
	b.post("orders", orderHeader+"2026-10-12T16:00:00Z,1,cancel,0,0,0,0,ACME,0\n")
	b.shows(bookBids, "9")
	b.shows("[aria-live] td[data-label=Event]", "limit|cancel")
	b.check("book-live")

	b.answers("orders", "2", "Open · ordered 5 · filled 0 · open 5")
	b.post("fills", fillHeader+"2026-10-12T21:01:00Z,ACME,9,5,0,2,1,0\n")
	b.shows(".answer", "Filled · ordered 5 · filled 5 · open 0 · average price 9")

	b.goTo("#/fills/query?select=count()", formReady)
	b.shows(".rows td", "3")
	b.fill("2026-10-12T21:02:00Z", "ACME", 10, 2)
	b.shows(".rows td", "5")
}

func TestRefreshKeepsAnUnchangedStory(t *testing.T) {
	const searches = `performance.getEntriesByType('resource').filter((e) => e.name.includes('state=1')).length`
	b := market(t)
	b.answers("orders", "2", "Open · ordered 5 · filled 0 · open 5")
	b.eval(`getSelection().selectAllChildren(document.querySelector('.answer .status'))`)
	for range 2 { // the second search begins after the first has been drawn
		b.eval(`performance.clearResourceTimings()`)
		b.fill("2026-10-12T21:02:00Z", "BOLT", 10, 1)
		b.wait(searches)
	}
	b.wait(`getSelection().toString() === 'Open'`)
}

func TestBlotterKeepsItsDefaultAfterAReload(t *testing.T) {
	b := market(t)
	b.post("orders", orderHeader+"2026-10-12T16:00:00Z,1,cancel,0,0,0,0,ACME,0\n")
	b.goTo("#/orders/orders?fills=fills", `document.querySelector('.rows')`)
	b.choose("status", "open")
	b.do(chromedp.Reload())
	b.shows("#show :checked, #status :checked", "open|open (1)")
	b.shows("#status option:first-child", "any (2)")
}

// trade appends orders to the streams of exchange, from the number first on, and a trade for each. Only the first of
// them is in ACME, unless isMixed.
func (s *site) trade(t *testing.T, first, n uint32, isMixed bool) {
	t.Helper()
	var orders []shapes.Order
	var trades []shapes.Trade
	for i := first; i < first+n; i++ {
		ts, sym := begin+int64(30*time.Hour)+int64(i-900)*int64(10*time.Second), uint32(2)
		if i == first || (isMixed && i%2 == 0) {
			sym = 1
		}
		orders = append(orders, shapes.Order{TS: ts, Kind: shapes.Limit, Order: i + 1, Sym: uint16(sym),
			Px: int32(100 + i%23), Qty: 10, Account: i % 250})
		trades = append(trades, shapes.Trade{TS: ts + 1, Trade: uint64(i + 1), MakerOrder: uint64(i + 1), Sym: sym,
			Px: int64(100 + i%23), Qty: int64(1 + i%10), Side: shapes.Sell, TakerAcct: 900, MakerAcct: 1 + i%250})
	}
	appendTo(t, s, "orders", orders...)
	appendTo(t, s, "trades", trades...)
}

// showsColumn waits until a table shows the first rows of a query's column.
func (b *tab) showsColumn(cells string, result *report.Table, name string, rows int) {
	b.t.Helper()
	at := slices.IndexFunc(result.Columns, func(c report.Column) bool { return c.Name == name })
	var want []string
	for _, row := range result.Rows[:min(rows, len(result.Rows))] {
		want = append(want, row[at])
	}
	if len(want) == 0 {
		b.t.Fatalf("the query has no rows for %s", cells)
	}
	b.wait(fmt.Sprintf(`[...document.querySelectorAll(%q)].map((e) => e.textContent.replaceAll(',', '')).join() === %q`,
		cells, strings.Join(want, ",")))
}

// TestOpenScreensStayCurrent keeps every screen open through bursts, a restart and a retention. Each then shows what
// its link shows in another browser, and what the queries return.
func TestOpenScreensStayCurrent(t *testing.T) {
	const acme = `sym == "ACME"`
	s := exchange(t)
	s.keepOrders(t)
	tabs := map[string]*tab{}
	for name, screen := range map[string]string{
		"streams": "", "tape": "trades?every=1h&symbol=" + acme, "book": "orders/book?symbol=" + acme,
		"orders": "orders/orders?fills=trades&sort=order", "positions": "trades/positions?method=average",
		"fills": "trades/positions?account=900&fills=" + acme, "query": "trades/query?select=sum(qty)&by=sym",
		"story": "orders/order?id=1301&fills=trades", "old order": "orders/order?id=1&fills=trades",
		"storage": "trades/storage", "consumers": "trades/consumers", "verify": "trades/verify",
	} {
		tabs[name] = newProfile(t, s)
		tabs[name].goTo("#/"+screen, isLoaded)
	}
	s.seal(t, "orders", "trades")
	s.trade(t, 900, 400, true)
	s.trade(t, 1300, 150, false)
	tabs["story"].mentions(".answer", "Partly filled")
	s.restart(func() { s.trade(t, 1450, 160, true) })
	s.drop(t, 900, "orders", "trades")
	s.trade(t, 1610, 150, false)

	tabs["positions"].showsColumn(".rows td[data-label=Quantity]",
		s.query(t, "trades", "positions", report.Args{"method": "average"}), "quantity", 200)
	orders := s.query(t, "orders", "orders", report.Args{"fills": "trades", "open": "true"})
	tabs["orders"].showsColumn(".rows td[data-label=Open]", orders, "open", 200)
	tabs["orders"].mentions("#position", fmt.Sprintf("of 1,%03d", len(orders.Rows)-1000))
	tabs["book"].showsColumn(".depth td:nth-child(2)",
		s.query(t, "orders", "book", report.Args{"where": acme, "levels": "15"}), "bid_qty", 15)
	tabs["query"].showsColumn(".rows td:last-child",
		s.query(t, "trades", "query", report.Args{"select": "sum(qty) as n", "by": "sym"}), "n", 2)
	newest := s.query(t, "trades", "query", report.Args{"select": "max(trade) as n", "by": "seq", "where": acme})
	slices.Reverse(newest.Rows)
	tabs["tape"].showsColumn(".tape td[data-label=Trade]", newest, "n", 100)
	candles := s.query(t, "trades", "candles", report.Args{"every": "1h", "where": acme})
	volume := slices.IndexFunc(candles.Columns, func(c report.Column) bool { return c.Name == "volume" })
	tabs["tape"].mentions(".legend", " Vol "+candles.Rows[len(candles.Rows)-1][volume]+" ")
	tabs["old order"].mentions(".answer", "Partly filled · ordered 10 · filled 1 · open 9")

	reloaded := newProfile(t, s)
	for name, b := range tabs {
		reloaded.load(b.link())
		b.sameAs(reloaded)
		b.shows(".notice.bad", "")
		b.check("current-" + name)
		b.do(chromedp.Navigate(s.URL + "/icon.svg")) // so that its screen stops refreshing
	}
}
