//go:build browser

package web

import (
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/ledger/cluster"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
)

// followsFills checks that each screen of the stream fills shows a purchase that arrives while the screen is open. The
// stream has only purchases of one symbol, whose quantities add up to total. writer appends to it.
func (b *tab) followsFills(writer *tab, symbol string, total int) {
	b.t.Helper()
	buy := func(px int) {
		writer.fill("2026-10-14T11:00:00Z", symbol, px, 1)
		total++
	}
	b.goTo("#/fills/query?select=sum(qty)", "true")
	b.shows(".rows td", strconv.Itoa(total))
	buy(20)
	b.shows(".rows td", strconv.Itoa(total))
	b.goTo("#/fills?every=1d", tapeReady)
	buy(77)
	b.mentions(tapePrices, "77")
	b.mentions(".legend", "C 77")
	for screen, ready := range map[string]string{"storage": ".facts", "consumers": ".empty pre", "fields": "select"} {
		b.goTo("#/fills/"+screen, `document.querySelector('main `+ready+`')`)
		b.shows(".notice.bad, .warn", "")
	}
}

// In the first records of the streams orders and trades, account 7 has bought 2 of the 5 that it wants.
const (
	tradeHeader = "ts,px,qty,trade,taker_order,maker_order,venue_seq,venue_ts,taker_acct,maker_acct,flags,sym,venue,side\n"
	firstOrder  = orderHeader + "2026-10-12T09:30:00Z,1,limit,10,5,7,0,1,buy\n"
	firstTrade  = tradeHeader + "2026-10-12T09:30:01Z,10,2,1,0,1,0,0,8,7,0,1,0,sell\n"
)

// followsTrading checks that Positions, Orders and Book show the records firstOrder and firstTrade, and those that
// writer appends while each screen is open.
func (b *tab) followsTrading(writer *tab) {
	b.t.Helper()
	const quantities, orders = ".rows td[data-label=Quantity]", "td:is([data-label=Order], [data-label=Open])"
	b.goTo("#/trades/positions", "true")
	b.shows(quantities, "2|-2")
	writer.post("trades", tradeHeader+"2026-10-14T11:00:00Z,10,1,2,0,1,0,0,8,7,0,1,0,sell\n")
	b.shows(quantities, "3|-3")
	b.shows(".notice.bad, .warn", "")

	b.goTo("#/orders/orders?fills=trades", "true")
	b.shows(orders, "1|2")
	writer.post("orders", orderHeader+"2026-10-14T11:00:01Z,2,limit,9,4,7,0,1,buy\n")
	b.shows(orders, "2|4|1|2")
	b.shows(".notice.bad, .warn", "")

	b.goTo("#/orders/book", "true")
	b.shows(bookBids, "10|9")
	writer.post("orders", orderHeader+"2026-10-14T11:00:02Z,3,limit,8,4,7,0,1,buy\n")
	b.shows(bookBids, "10|9|8")
	b.shows(".notice.bad, .warn", "")
}

// tieredTrading serves the streams orders and trades, whose first records are only in a bucket.
func tieredTrading(t *testing.T) *site {
	t.Helper()
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", []shapes.Order{})
	create(t, filepath.Join(root, "trades"), "trade", []shapes.Trade{})
	order := shapes.Order{TS: begin, Order: 1, Kind: shapes.Limit, Px: 10, Qty: 5, Account: 7, Sym: 1}
	moveToBucket(t, filepath.Join(root, "orders"), 1, order)
	trade := shapes.Trade{TS: begin + 1, Px: 10, Qty: 2, Trade: 1, MakerOrder: 1, TakerAcct: 8, MakerAcct: 7, Sym: 1,
		Side: shapes.Sell}
	moveToBucket(t, filepath.Join(root, "trades"), 1, trade)
	return serve(t, root)
}

func TestTradingScreensOfAFollower(t *testing.T) {
	nodes, roots := startNodes(t)
	for name, shape := range map[string]string{"orders": "order", "trades": "trade"} {
		fields, err := shapes.Scaled(shape, 0, 0)
		must(t, err)
		must(t, nodes[0].Create(t.Context(), name, cluster.StreamOptions{Schema: fields}))
	}
	leader := &tab{t: t, site: serveWith(t, roots[0], server.RegistryOptions{Node: nodes[0]})}
	leader.post("orders", firstOrder)
	leader.post("trades", firstTrade)
	must(t, nodes[1].Barrier(t.Context()))
	b := open(t, browser(t), serveWith(t, roots[1], server.RegistryOptions{Node: nodes[1]}), 1280)
	b.followsTrading(leader)
	b.check("follower-book")
}

func TestTradingScreensOfStreamsInABucket(t *testing.T) {
	b := open(t, browser(t), tieredTrading(t), 1280)
	b.followsTrading(b)
	b.check("bucket-book")
}

func TestTradingScreensOverTLS(t *testing.T) {
	b := openOverTLS(t, tieredTrading(t))
	b.followsTrading(b)
	b.goTo("#/trades/positions", `document.querySelector('.rows td')`)
	b.site.late.Add(int64(13 * time.Hour))
	b.mentions("main [role=alert]", "Your sign-in has ended")
	b.submit("token", token)
	b.shows(".rows td[data-label=Quantity]", "3|-3")
	b.check("tls-positions")
}

func TestScreensOfAFollower(t *testing.T) {
	nodes, roots := startNodes(t)
	must(t, nodes[0].Create(t.Context(), "fills", cluster.StreamOptions{Schema: shapes.FillSchema()}))
	leader := &tab{t: t, site: serveWith(t, roots[0], server.RegistryOptions{Node: nodes[0]})}
	leader.fill("2026-10-14T10:00:00Z", "1", 10, 1)
	must(t, nodes[1].Barrier(t.Context()))
	b := open(t, browser(t), serveWith(t, roots[1], server.RegistryOptions{Node: nodes[1]}), 1280)
	b.followsFills(leader, "1", 1)
	b.check("follower")
}

func TestScreensOfAStreamInABucket(t *testing.T) {
	s, _ := tiered(t)
	b := open(t, browser(t), s, 1280)
	b.followsFills(b, "ACME", 3)
	b.check("bucket")
}

// openOverTLS starts a site again with TLS, over which the browser speaks HTTP/2.
func openOverTLS(t *testing.T, s *site) *tab {
	t.Helper()
	s.Close()
	s.Server = httptest.NewUnstartedServer(s.Config.Handler)
	s.EnableHTTP2 = true
	s.StartTLS()
	b := open(t, browser(t), s, 1280)
	b.wait(`performance.getEntriesByType('navigation')[0].nextHopProtocol === 'h2'`)
	return b
}

func TestScreensOverTLS(t *testing.T) {
	s, _ := tiered(t)
	b := openOverTLS(t, s)
	b.followsFills(b, "ACME", 3)
	b.goTo("#/fills/query?select=sum(qty)", `document.querySelector('.rows td')`)
	s.late.Add(int64(13 * time.Hour))
	b.mentions("main [role=alert]", "Your sign-in has ended")
	b.submit("token", token)
	b.shows(".rows td", "5")
	b.do(chromedp.Click("#sign-out"))
	b.shows("main [role=alert]", "You have signed out.")
	b.check("tls")
}
