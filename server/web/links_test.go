//go:build browser

package web

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/ledger/shapes"
)

// figures is an expression for all that a screen shows, without what differs between two looks at the same data.
const figures = `(() => {
	const main = document.querySelector('main').cloneNode(true);
	const passing = '[data-label="Records/s"], form[aria-label=Query] [role=status], .u-legend, #pause';
	for (const e of main.querySelectorAll(passing)) e.remove();
	for (const e of main.querySelectorAll('dt')) if (e.textContent === 'Open snapshots') e.parentNode.remove();
	for (const e of main.querySelectorAll('select, textarea')) e.remove();
	const choices = [...document.querySelectorAll('select, #before')].map((e) => e.id + '=' + e.value);
	return choices.join() + '\n' + main.textContent;
})()`

const isLoaded = `!document.querySelector('[aria-busy=true], progress') &&
	!/Loading…|Running…|Searching…/.test(document.querySelector('main').textContent)`

// exchange serves two days of orders and trades in two symbols, which are enough for several pages.
func exchange(t *testing.T) *site {
	t.Helper()
	var orders []shapes.Order
	var trades []shapes.Trade
	for i := range uint32(900) {
		ts, sym := begin+int64(i)*int64(2*time.Minute), 1+i%3/2
		orders = append(orders, shapes.Order{TS: ts, Kind: shapes.Limit, Order: i + 1, Client: 5000 + i,
			Sym: uint16(sym), Px: int32(100 + i%17), Qty: 10, Account: i % 250})
		trades = append(trades, shapes.Trade{TS: ts + 1, Trade: uint64(i + 1), MakerOrder: uint64(i + 1), Sym: sym,
			Px: int64(100 + i%17), Qty: int64(1 + i%10), Side: shapes.Side(i % 7 % 2), TakerAcct: 900,
			MakerAcct: 1 + i%250})
	}
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", orders, "ACME", "BOLT")
	create(t, filepath.Join(root, "trades"), "trade", trades, "ACME", "BOLT")
	return serve(t, root)
}

// A step changes controls, given as pairs of an ID and a value. A button has no value. A selector stands for a link.
type step []string

// take does a step as a user would: a text needs its form's button, and other controls apply at once.
func (b *tab) take(s step) {
	b.t.Helper()
	const change = `const [id, value, isLast] = [%q, %q, %t];
		const e = document.getElementById(id) ?? document.querySelector(id);
		if (e.matches('a, button')) e.click();
		else e.value = value;
		if (e.matches('select, [type=range], [type=number]')) e.dispatchEvent(new Event('change'));
		else if (e.matches('input, textarea') && isLast) e.form.requestSubmit()`
	for i := 0; i < len(s); i += 2 {
		b.eval(change, s[i], s[i+1], i == len(s)-2)
	}
}

// sameAs waits until another tab shows the figures of this one, and returns them.
func (b *tab) sameAs(other *tab) string {
	b.t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		b.wait(isLoaded)
		other.wait(isLoaded)
		own, others := value(b, chromedp.Evaluate[string](figures)), value(other, chromedp.Evaluate[string](figures))
		if own == others {
			return own
		}
		if time.Now().After(deadline) {
			b.t.Fatalf("%s shows\n%.2000s\nand its link shows\n%.2000s", b.link(), own, others)
		}
	}
}

func (b *tab) link() string { return value(b, chromedp.Evaluate[string]("location.href")) }

// load opens a link in a new page.
func (b *tab) load(link string) {
	b.t.Helper()
	b.do(chromedp.Navigate(b.site.URL+"/icon.svg"), chromedp.Navigate(link))
}

// newProfile opens a tab that shares no storage with the others.
func newProfile(t *testing.T, s *site) *tab {
	t.Helper()
	return open(t, browser(t), s, 1280, chromedp.WithNewBrowserContext())
}

var tour = []struct {
	screen, ready string
	steps         []step
}{
	{"", "tbody a", []step{{"zone", "Asia/Tokyo"}, {"find", "5007"}}},
	{"trades", ".tape td", []step{
		{"zone", "America/New_York"}, {"symbol", `sym == "BOLT"`}, {"every", "1h"}, {"where", "qty > 2"},
		{"at", "2026-10-12 20:00"}, {"later", ""}, {"earlier", ""}, {"live", ""},
	}},
	{"orders/book", ".link", []step{
		{"symbol", `sym == "BOLT"`}, {"before", "450"}, {"at", "300"}, {".link", ""},
	}},
	{"orders/orders?fills=-", ".rows td", []step{
		{"fills", "trades"}, {"show", "all"}, {"status", "partial"}, {"sort-px", ""}, {"next", ""}, {"next", ""},
		{"previous", ""}, {"where", "px > 101", "since", "2026-10-12 06:00", "until", "2026-10-13 09:00"},
		{"td a", ""},
	}},
	{"trades/positions", ".rows td", []step{
		{"marks_stream", "trades"}, {"sort-cost", ""}, {"next", ""}, {"previous", ""},
		{"method", "average"}, {"where", "qty > 1", "since", "2026-10-12 06:00", "until", "2026-10-13 09:00"},
		{"instruments", "symbol,multiplier,currency\n*,50,USD", "marks", "symbol,price\nACME,99\nBOLT,98"},
		{"sort-trades", ""}, {"sort-trades", ""}, {".rows a", ""}, {"next", ""},
	}},
	{"trades/query?select=count()", ".rows td", []step{
		{"select", "count(), sum(qty)", "by", "sym", "every", "5m", "where", "qty > 1", "having", "count() > 0"},
		{"chart", "sum(qty)"}, {"next", ""}, {"previous", ""},
		{"since", "2026-10-12 06:00", "until", "2026-10-13 09:00", "from", "30", "to", "800", "top", "9"},
		{"tz", "Europe/London", "every", "1d", "offset", "17h", "partial", "true", "amendments", "ignore"},
		{"offset", "", "session", "09:30-16:00", "null", "qty=2"},
		{"select", "max(q.px)", "asof", "q=orders", "on", "sym", "tolerance", "1h", "asof_offset", "5s",
			"asof_where", "qty > 0", "asof_partial", "true"},
	}},
	{"orders/fields", "#role-price", []step{
		{"role-price", "px"}, {"role-quantity", "qty"}, {"role-side", "side"}, {"role-symbol", "sym"},
		{"role-account", "no field"}, {"role-order", "order"}, {"role-kind", "kind"}, {"role-tif", "no field"},
	}},
	{"trades/storage", ".facts", []step{{"zone", "Europe/Berlin"}}},
	{"trades/consumers", ".empty", []step{{"zone", "UTC"}}},
	{"trades/verify", "#verify", []step{{"verify", ""}}},
}

// TestLinksHoldTheState visits every screen and changes every control. After each change, the address shows the same
// figures in a browser profile that has seen nothing of this one.
func TestLinksHoldTheState(t *testing.T) {
	// These repeat a request, or act on what is shown. The heads of a table are one control.
	const stateless = `#apply, #run, #cancel, #pause, #csv, #share, caption button, [type=file], th button, .link`
	const controls = `[...document.querySelectorAll('main :is(input, select, textarea, button)')]
		.filter((e) => !e.matches('` + stateless + `')).map((e) => e.id || e.outerHTML)`
	s := exchange(t)
	b := open(t, browser(t), s, 1280)
	for _, stop := range tour {
		colleague := newProfile(t, s)
		b.goTo("#/"+stop.screen, fmt.Sprintf(`document.querySelector(%q)`, stop.ready))
		var shown string
		for _, change := range append([]step{nil}, stop.steps...) {
			b.take(change)
			b.wait(fmt.Sprintf("%s && %s !== %s", isLoaded, figures, quoted(t, shown)))
			colleague.load(b.link())
			shown = b.sameAs(colleague)
			if value(b, chromedp.Evaluate[bool](`Boolean(document.querySelector('.notice.bad'))`)) {
				t.Errorf("%s fails after %q: %.500s", stop.screen, change, shown)
			}
			for _, id := range value(b, chromedp.Evaluate[[]string](controls)) {
				if !slices.Contains(slices.Concat(stop.steps...), id) {
					t.Fatalf("the tour does not change %s of %s", id, stop.screen)
				}
			}
		}
		colleague.do(chromedp.Navigate(s.URL + "/icon.svg")) // so that its screen stops refreshing
	}
	b.goTo("#/orders", tapeReady)
	for _, href := range value(b, chromedp.Evaluate[[]string](`[...path.querySelectorAll('a')].map((a) => a.hash)`)) {
		screen := strings.TrimPrefix(href, "#/orders")
		isVisited := screen == ""
		for _, stop := range tour {
			isVisited = isVisited || strings.Contains(stop.screen, screen)
		}
		if !isVisited {
			t.Errorf("the tour lacks %s", href)
		}
	}
}

func TestBookKeepsItsPlace(t *testing.T) {
	const (
		place = `[document.querySelector('#symbol :checked')?.text, document.querySelector('#before')?.value,
			document.querySelector('.short td[data-label=Record]')?.textContent].join() === %q`
		chosen = "BOLT,450,449"
	)
	b := open(t, browser(t), exchange(t), 1280)
	is := func(want string) {
		t.Helper()
		b.wait(fmt.Sprintf(place, want))
	}
	b.goTo("#/orders/book", fmt.Sprintf(place, "ACME,900,898"))
	b.pick("symbol", "BOLT")
	b.choose("before", "450")
	is(chosen)
	b.do(chromedp.Reload())
	is(chosen)
	b.goTo("#/orders/storage", `document.querySelector('.facts')`)
	b.eval(`history.back()`)
	is(chosen)

	// The box always names the book that is shown.
	for typed, want := range map[string]string{"": "BOLT,900,899", "5000": "BOLT,900,899", "-3": "BOLT,1,"} {
		b.choose("before", typed)
		is(want)
		b.choose("before", "450.5")
		is(chosen)
	}
	b.post("orders", orderHeader+"2026-10-13T16:00:00Z,901,limit,50,5,0,0,BOLT,0\n")
	b.choose("before", "902")
	is("BOLT,901,900")
	b.mentions(".warnings", "There is no book before record 902")
	b.check("book-nearest")
}

// A link names what its sender's browser remembers, and overrides what the receiver's does.
func TestLinksHoldRememberedChoices(t *testing.T) {
	const ready = `document.querySelector('.rows td')`
	s := exchange(t)
	remembers, other := open(t, browser(t), s, 1280), newProfile(t, s)
	remembers.choose("zone", "Asia/Tokyo")
	for _, c := range []struct{ screen, id, effect string }{
		{"#/orders/orders", "fills", "partial"}, {"#/trades/positions", "marks_stream", "Unrealised"},
	} {
		remembers.goTo(c.screen+"?"+c.id+"=-", ready)
		remembers.choose(c.id, "trades")
		remembers.mentions(".rows", c.effect)
		remembers.goTo("#/", "true")
		remembers.goTo(c.screen, ready)
		other.load(remembers.link())
		other.mentions(".rows", c.effect)
		remembers.sameAs(other)

		other.load(s.URL + "/" + c.screen)
		if c.id == "fills" { // which has no default
			other.do(chromedp.Click("main button:last-child"))
		}
		other.wait(ready)
		remembers.load(other.link())
		if shown := remembers.sameAs(other); strings.Contains(shown, c.id+"=trades") {
			t.Errorf("%s has the receiver's choice: %.200s", c.screen, shown)
		}
	}
}

// quoted returns a text as a literal of JavaScript.
func quoted(t *testing.T, text string) string {
	t.Helper()
	literal, err := json.Marshal(text)
	must(t, err)
	return string(literal)
}
