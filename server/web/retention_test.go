//go:build browser

package web

import (
	"bytes"
	"encoding/binary"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// with calls do with a stream of the server. It also works while the site is away.
func (s *site) with(t *testing.T, name string, do func(*store.Stream) error) {
	t.Helper()
	admin, _ := server.TokenAccess(token).Token(token)
	db := s.registry.Store(admin)
	opened, err := db.Open(t.Context(), name, store.OpenOptions{})
	must(t, err)
	must(t, do(opened), db.Close())
}

func appendTo[T any](t *testing.T, s *site, name string, records ...T) {
	t.Helper()
	h, err := s.registry.Acquire(t.Context(), name)
	must(t, err)
	defer h.Release()
	w, err := h.Writer()
	must(t, err)
	rows, err := binary.Append(nil, binary.LittleEndian, records)
	must(t, err)
	_, _, err = w.Append(rows)
	must(t, err, w.Sync())
}

func (s *site) query(t *testing.T, name, query string, args report.Args) (result *report.Table) {
	t.Helper()
	s.with(t, name, func(opened *store.Stream) (err error) {
		result, err = opened.Query(t.Context(), query, args)
		return err
	})
	return result
}

// keepOrders carries the open orders and the book past retention, which is no default for requests.
func (s *site) keepOrders(t *testing.T) {
	t.Helper()
	s.query(t, "orders", "orders", report.Args{"fills": "trades", "open": "true", "keep": "true"})
	s.query(t, "orders", "book", report.Args{"keep": "true"})
}

func (s *site) seal(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		s.with(t, name, func(opened *store.Stream) error {
			_, err := opened.Seal(t.Context())
			return err
		})
	}
}

// drop drops the sealed records before a sequence number.
func (s *site) drop(t *testing.T, before uint64, names ...string) {
	t.Helper()
	for _, name := range names {
		s.with(t, name, func(opened *store.Stream) error {
			_, err := opened.Retain(t.Context(), retention.Policy{BeforeSeq: before}, false)
			return err
		})
	}
}

// shortened opens orders and trades from which retention has dropped the open order 1, the cancelled order 2 and a
// trade. The next trade is in the same hour, and the last one on the next day.
func shortened(t *testing.T, keepsOrders bool) *tab {
	t.Helper()
	const later = begin + int64(time.Minute)
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", []shapes.Order{
		{TS: begin, Order: 1, Client: 91, Sym: 1, Account: 7, Kind: shapes.Limit, Px: 10, Qty: 5},
		{TS: begin, Order: 2, Sym: 1, Kind: shapes.Limit, Px: 8, Qty: 5},
		{TS: begin, Order: 2, Sym: 1, Kind: shapes.Cancel},
	}, "ACME")
	sale := shapes.Trade{TS: begin + 1, Trade: 1, Sym: 1, Px: 10, Qty: 2, Side: shapes.Sell, MakerOrder: 1,
		TakerAcct: 8, MakerAcct: 7}
	create(t, filepath.Join(root, "trades"), "trade", []shapes.Trade{sale}, "ACME")
	s := serve(t, root)
	if keepsOrders {
		s.keepOrders(t)
	} else {
		s.with(t, "orders", func(opened *store.Stream) error {
			_, err := opened.Alter(t.Context(), stream.Change{NoState: true})
			return err
		})
	}
	s.seal(t, "orders", "trades")
	appendTo(t, s, "orders", shapes.Order{TS: later, Order: 3, Sym: 1, Kind: shapes.Limit, Px: 9, Qty: 5})
	sale.MakerOrder, sale.Px, sale.Qty = 3, 9, 1
	for _, ts := range []int64{later + 1, later + int64(time.Hour), later + int64(24*time.Hour)} {
		sale.TS, sale.Trade = ts, sale.Trade+1
		appendTo(t, s, "trades", sale)
	}
	s.drop(t, 3, "orders")
	s.drop(t, 1, "trades")
	return open(t, browser(t), s, 1280)
}

func TestKeptStateOnEveryScreen(t *testing.T) {
	const old = "Partly filled · ordered 5 · filled 2 · open 3 · average price 10"
	b := shortened(t, true)
	b.goTo("#/trades/positions", "true")
	b.shows(".rows td[data-label=Quantity]", "5|-5")
	b.goTo("#/orders/orders?fills=trades", "true")
	b.shows("td:is([data-label=Order], [data-label=Open])", "3|2|1|3")
	b.shows(".warn", "")
	b.goTo("#/orders/book", "true")
	b.shows(bookBids, "10|9")
	for _, name := range []string{"orders", ""} {
		b.answers(name, "1", old)
		b.answers(name, "91", old)
	}
	b.shows(".party", "buy ACME for account 7")
	b.check("kept-order")
	b.search("2000")
	b.mentions("#found", "No remaining record has this ID. Records 0 to 2 of orders are missing")
}

func TestCandleThatRetentionHasCut(t *testing.T) {
	b := shortened(t, false)
	b.goTo(`#/trades?symbol=sym == "ACME"&every=1h`, tapeReady)
	b.charts("2026-10-12 09:00 Incomplete: retention has dropped some trades",
		"2026-10-12 10:00 O 9 H 9 L 9 C 9 Vol 1 Day’s VWAP –", flat("13 09:00", 9, 1, 9))
	b.check("cut-candle")
}

// The page believes the answer to each request, even if the stream's statistics suggest that all records are dropped.
func TestOnlyTheServerCallsAResultIncomplete(t *testing.T) {
	b := shortened(t, true)
	const member = `"dropped_until":"`
	b.site.intercept.Store(new(func(w http.ResponseWriter, r *http.Request, view http.Handler) {
		r.Header.Del("Accept-Encoding")
		answer := httptest.NewRecorder()
		view.ServeHTTP(answer, r)
		maps.Copy(w.Header(), answer.Header())
		w.WriteHeader(answer.Code)
		_, _ = w.Write(bytes.ReplaceAll(answer.Body.Bytes(), []byte(member+"2026"), []byte(member+"2036")))
	}))
	b.goTo(`#/trades?symbol=sym == "ACME"&every=1d`, tapeReady)
	b.charts("2026-10-12 00:00 Incomplete: retention has dropped some trades", flat("13 00:00", 9, 1, 9))
	b.answers("orders", "3", "Partly filled · ordered 5 · filled 3 · open 2 · average price 9")
	b.shows(".warn", "")
	b.goTo("#/trades/positions?account=7&fills=&since=2026-10-13", "true")
	b.shows(".rows td[data-label=Price], .warn", "9")
}

func TestListsAndFilesSayWhatTheyLack(t *testing.T) {
	const dropped = "The list does not have the missing records"
	b := shortened(t, false)
	for _, c := range []struct{ screen, file, sentence string }{
		{"orders/orders?fills=trades", "Orders.csv", "The list may lack any order that was entered in the missing"},
		{"orders/book", "Levels.csv", "The book lacks the orders of the missing records"},
		{"trades/positions?account=7&fills=", "Fills.csv", dropped},
		{"trades/order?id=3", "Records.csv", dropped},
		{"trades/query?by=sym&since=2026-10-12&partial=true", "trades.csv", "The result does not count them"},
	} {
		b.goTo("#/"+c.screen, "true")
		b.mentions("main", c.sentence)
		b.downloads(c.file, `"Incomplete: `+c.sentence)
	}
}

func TestCompleteResultsHaveNoWarning(t *testing.T) {
	const story = "Partly filled · ordered 5 · filled 3 · open 2 · average price 9"
	b := shortened(t, false)
	b.goTo("#/trades/query?select=sum(qty)&since=2026-10-13", "true")
	b.shows(".rows td, .warn", "1")
	if file := b.download("trades.csv"); strings.Contains(file, "Incomplete") {
		t.Errorf("the file of a complete result is\n%s", file)
	}
	for _, name := range []string{"orders", ""} {
		b.answers(name, "3", story)
		b.shows(".warn", "")
	}
	b.goTo("#/orders/book?order=3", "true")
	b.shows("[aria-live] :is(.warn, td[data-label=Event])", "limit")
}

// Order 1 was entered in the dropped records.
func TestIncompleteStoryNamesItsStreams(t *testing.T) {
	b := shortened(t, false)
	appendTo(t, b.site, "orders", shapes.Order{TS: begin + int64(time.Hour), Order: 1, Sym: 1, Kind: shapes.Cancel})
	b.goTo("#/orders/order?id=1", `document.querySelector('.answer')`)
	b.wait(`[...document.querySelectorAll('.warn')].flatMap((e) => e.textContent.match(/^Records .* missing/) ?? [])
		.join('|') === 'Records 0 to 2 of orders are missing|Records 0 to 0 of trades are missing'`)
}

func TestNotesNameNoFlags(t *testing.T) {
	b := shortened(t, false)
	b.goTo("#/trades/positions?marks=symbol,price%0ABOLT,1", "true")
	b.mentions("td.note", "“Marks” has no price for the symbol")
	b.goTo("#/trades/positions?where=qty>0", "true")
	b.mentions(".notice.bad", "“Filter” can select only accounts and symbols")
	b.wait(`!/partial|opening|--/.test(document.querySelector('main').textContent)`)
	b.goTo("#/trades/query?every=1h", formReady)
	b.mentions("#result", "“Accept missing records” includes them")
}
