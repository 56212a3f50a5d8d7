//go:build browser

package web

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/ledger/shapes"
)

const (
	noConnection = "No connection: trying again"
	tapePrices   = ".tape td[data-label=Price]"
	bookBids     = ".depth td[data-label=Bid]"
	fillHeader   = "ts,sym,px,qty,taker,maker,side,flags\n"
	evening      = begin + int64(11*time.Hour+30*time.Minute) // 2026-10-12T21:00:00Z
)

// market opens the streams fills and orders, which have the symbols ACME and BOLT. CRUX has no record yet.
func market(t *testing.T) *tab {
	t.Helper()
	root := t.TempDir()
	create(t, filepath.Join(root, "fills"), "fill", []shapes.Fill{
		{TS: evening, Sym: 1, Px: 10, Qty: 1, Maker: 1}, {TS: evening, Sym: 2, Px: 50, Qty: 1, Maker: 3},
	}, "ACME", "BOLT", "CRUX")
	create(t, filepath.Join(root, "orders"), "order", []shapes.Order{
		{TS: begin, Kind: shapes.Limit, Order: 1, Sym: 1, Px: 10, Qty: 5},
		{TS: begin, Kind: shapes.Limit, Order: 2, Sym: 1, Px: 9, Qty: 5},
		{TS: begin, Kind: shapes.Limit, Order: 3, Sym: 2, Px: 50, Qty: 5},
	}, "ACME", "BOLT")
	return open(t, browser(t), serve(t, root), 1280)
}

// fill appends n fills with the quantity 1.
func (b *tab) fill(ts, symbol string, px, n int) {
	b.t.Helper()
	b.post("fills", fillHeader+strings.Repeat(fmt.Sprintf("%s,%s,%d,1,0,0,0,0\n", ts, symbol, px), n))
}

// pick selects the option with a text, once a drop-down list offers it.
func (b *tab) pick(id, text string) {
	b.t.Helper()
	option := fmt.Sprintf(`[...document.querySelectorAll('#%s option')].find((o) => o.text === %q)`, id, text)
	b.wait(option)
	b.eval(`const o = %s; o.selected = true; o.parentNode.dispatchEvent(new Event('change'))`, option)
}

// charts waits until the chart has exactly some candles, which it reads from the legend by moving the pointer.
func (b *tab) charts(want ...string) {
	b.t.Helper()
	const candles = `(() => {
		const canvas = document.querySelectorAll('.chart canvas')[1];
		if (!canvas) return '';
		const { left, right, top } = canvas.getBoundingClientRect();
		const point = (type, clientX) => canvas.dispatchEvent(new MouseEvent(type, { clientX, clientY: top + 99 }));
		const seen = new Set();
		point('mouseenter', left);
		for (let x = left; x < right; x += 10) {
			point('mousemove', x);
			seen.add(document.querySelector('.legend').textContent.replace(/ +/g, ' '));
		}
		point('mouseleave', right);
		return [...seen].sort().join('|');
	})()`
	b.wait(fmt.Sprintf("%s === %q", candles, strings.Join(want, "|")))
}

// flat returns the legend of a candle with one price.
func flat(time string, px, volume, vwap int) string {
	return fmt.Sprintf("2026-10-%s O %d H %[2]d L %[2]d C %[2]d Vol %d Day’s VWAP %d", time, px, volume, vwap)
}

func TestLiveChartAfterABurst(t *testing.T) {
	b := market(t)
	b.goTo(`#/fills?symbol=sym == "ACME"&every=1m`, tapeReady)
	b.fill("2026-10-12T21:01:00Z", "ACME", 20, 1)
	b.charts(flat("12 21:00", 10, 1, 10), flat("12 21:01", 20, 1, 15))
	b.fill("2026-10-12T21:00:59Z", "ACME", 10, 5000)
	b.charts(flat("12 21:00", 10, 5001, 10), flat("12 21:01", 20, 1, 10))
}

// The earlier days stay while only the last one is read again, until one of them changes.
func TestLiveChartOfSeveralDays(t *testing.T) {
	b := market(t)
	b.goTo(`#/fills?symbol=sym == "ACME"&every=1d`, tapeReady)
	b.fill("2026-10-13T09:00:00Z", "ACME", 20, 1)
	b.charts(flat("12 00:00", 10, 1, 10), flat("13 00:00", 20, 1, 20))
	b.fill("2026-10-12T09:00:00Z", "ACME", 10, 2)
	b.charts(flat("12 00:00", 10, 3, 10), flat("13 00:00", 20, 1, 20))
}

func TestLiveChartOfASet(t *testing.T) {
	b := open(t, browser(t), twins(t), 1280)
	b.goTo("#/set?symbol=sym == 1&every=1d", tapeReady)
	b.mentions(".legend", "2026-10-12")
	b.post("set", fillHeader+"2026-10-13T09:00:00Z,1,20,7,0,0,0,0\n2026-10-13T09:00:00Z,9,20,1,0,0,0,0\n")
	b.mentions(".legend", "Vol 7 ")
	b.mentions("#symbol", "9")
}

// A fill arrives between the server's answer and its delivery, at the first load and at a refresh.
func TestLiveChartDuringARequest(t *testing.T) {
	b := market(t)
	answered, delivery := make(chan struct{}), make(chan struct{})
	deliverAll := sync.OnceFunc(func() { close(delivery) })
	defer deliverAll()
	b.site.intercept.Store(new(func(w http.ResponseWriter, r *http.Request, view http.Handler) {
		if !strings.HasSuffix(r.URL.Path, "/candles") {
			view.ServeHTTP(w, r)
			return
		}
		held := httptest.NewRecorder()
		view.ServeHTTP(held, r)
		select {
		case answered <- struct{}{}:
			<-delivery
		case <-delivery:
		}
		_, _ = held.Body.WriteTo(w)
	}))
	b.goTo(`#/fills?symbol=sym == "ACME"&every=1m`, tapeReady)
	for _, want := range []string{"10|10", "10|10|10"} {
		select {
		case <-answered:
		case <-time.After(patience):
			t.Fatal("the page asks for no candles")
		}
		b.fill("2026-10-12T21:00:01Z", "ACME", 10, 1)
		b.shows(tapePrices, want)
		delivery <- struct{}{}
	}
	deliverAll()
	b.charts(flat("12 21:00", 10, 3, 10))
}

// The bust has no quantity, so the tape's filter rejects it. Its trade is of an earlier day.
func TestLiveChartAfterAFilteredBust(t *testing.T) {
	root := t.TempDir()
	create(t, filepath.Join(root, "trades"), "trade", []shapes.Trade{
		{TS: begin, Trade: 1, Px: 10, Qty: 3}, {TS: begin, Trade: 2, Px: 10, Qty: 4},
		{TS: begin + int64(24*time.Hour), Trade: 3, Px: 20, Qty: 9},
	})
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/trades?where=qty>0&every=1d", tapeReady)
	b.charts(flat("12 00:00", 10, 7, 10), flat("13 00:00", 20, 9, 20))
	b.site.appendTrades(t, shapes.Trade{TS: begin + int64(25*time.Hour), Trade: 2, Flags: shapes.FlagBust})
	b.charts(flat("12 00:00", 10, 3, 10), flat("13 00:00", 20, 9, 20))
}

func TestChangesDuringANetworkCut(t *testing.T) {
	b := market(t)
	during := func(change func(), gone string) {
		t.Helper()
		b.site.cut()
		change()
		b.shows("#state", noConnection)
		b.shows(gone, "")
		b.site.away.Store(false)
		b.shows("#state", "")
	}
	// The charts' library is not loaded yet.
	during(func() { b.goTo(`#/fills?symbol=sym == "ACME"&every=1m`, "true") }, "tbody")
	b.charts(flat("12 21:00", 10, 1, 10))
	during(func() { b.pick("symbol", "BOLT"); b.shows(".legend", "Loading…") }, tapePrices)
	b.fill("2026-10-12T21:01:00Z", "BOLT", 52, 1)
	b.charts(flat("12 21:00", 50, 1, 50), flat("12 21:01", 52, 1, 51))
	during(func() { b.submit("where", "px > 50") }, tapePrices)
	b.shows(tapePrices, "52")

	during(func() { b.goTo("#/orders/book", "true") }, ".tape")
	b.shows(bookBids, "10|9")
	during(func() { b.choose("before", "1") }, "tbody")
	b.shows(bookBids, "10")
	b.choose("before", "")
	b.shows(bookBids, "10|9")
	during(func() { b.pick("symbol", "BOLT") }, "tbody")
	b.shows(bookBids+", .link", "50|3")

	b.goTo("#/fills/query", formReady)
	during(func() { b.submit("every", "1h") }, ".rows")
	b.shows(".u-value", "2026-10-12 21:00:00|3")
	b.goTo("#/orders/orders?fills=-", `document.querySelector('.rows')`)
	during(func() { b.choose("fills", "fills") }, ".rows")
	b.shows("td[data-label=Filled]", "1|1|0")
	during(func() { b.goTo("#/orders/order?id=2", "true") }, ".answer")
	b.mentions(".answer", "Open")
	b.check("after-cuts")
}

func TestLibrariesAreLoadedAgain(t *testing.T) {
	b := market(t)
	for screen, ready := range map[string]string{"#/fills": ".chart canvas", "#/fills/query?every=1h": ".u-wrap"} {
		b.site.intercept.Store(new(func(w http.ResponseWriter, r *http.Request, view http.Handler) {
			if strings.HasPrefix(r.URL.Path, "/vendor/") {
				panic(http.ErrAbortHandler)
			}
			view.ServeHTTP(w, r)
		}))
		b.goTo(screen, "true")
		b.shows("#state", noConnection)
		b.site.intercept.Store(nil)
		b.wait(fmt.Sprintf(`document.querySelector(%q)`, ready))
		b.shows("#state", "")
	}
}

func TestChartsKeepSymbolsApart(t *testing.T) {
	const several = "These trades have several symbols. Choose one to see its candles."
	b := market(t)
	b.goTo("#/fills?symbol=&every=1d", tapeReady)
	b.shows(".legend", several)
	b.submit("where", "px < 20")
	b.charts(flat("12 00:00", 10, 1, 10))
	b.fill("2026-10-13T09:00:00Z", "BOLT", 19, 1)
	b.shows(".legend", several)
	b.goTo("#/fills/query?select=vwap(px,qty)&every=1d", formReady)
	b.shows(".u-label", "Time|ACME|BOLT")
}

func TestLengthKeepsThePause(t *testing.T) {
	b := market(t)
	b.goTo(`#/fills?symbol=sym == "ACME"&every=1m`, tapeReady)
	b.charts(flat("12 21:00", 10, 1, 10))
	b.eval(`document.querySelector('#pause').click()`)
	b.choose("every", "1d")
	b.charts(flat("12 00:00", 10, 1, 10))
	b.wait(`location.hash.includes('every=1d')`)
	b.shows("#pause", "Resume")
	b.fill("2026-10-12T21:01:00Z", "ACME", 10, 1)
	b.eval(`document.querySelector('#pause').click()`)
	b.charts(flat("12 00:00", 10, 2, 10))
}

func TestNewSymbolIsOffered(t *testing.T) {
	b := market(t)
	b.goTo("#/fills", tapeReady)
	b.fill("2026-10-12T21:01:00Z", "CRUX", 77, 1)
	b.shows("#symbol option", "ACME|BOLT|CRUX|all")
	b.pick("symbol", "CRUX")
	b.shows(tapePrices, "77")
}

func TestRefreshKeepsFocusAndScrolling(t *testing.T) {
	root := t.TempDir()
	newStream(t, root, 1000)
	b := open(t, browser(t), serve(t, root), 390)
	for i, c := range []struct{ screen, label, refreshed string }{
		{"consumers", "Consumers", "501"}, {"storage", "Segments", "1,002"}, {"storage", "Journals", "1,003"},
	} {
		box := fmt.Sprintf(`document.querySelector('[aria-label=%s]')`, c.label)
		b.goTo("#/fills/"+c.screen, box)
		b.eval(`%s.querySelector('button').focus(); %[1]s.scrollLeft = 20;
			window.position = () => [%[1]s.scrollLeft, scrollY].join();
			window.focused = document.activeElement; window.was = position()`, box)
		b.site.append(t, "fills", fills(t, 1000+i, 1))
		b.mentions("main", c.refreshed)
		b.wait(`focused.tagName === 'BUTTON' && focused === document.activeElement && position() === was`)
	}
}
