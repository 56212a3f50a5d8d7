//go:build browser

package web

import (
	"net/http"
	"sync"
	"testing"

	"example.com/ledger/shapes"
)

// A browser has six connections to a server for all its tabs.
func TestSevenTabsStayCurrent(t *testing.T) {
	const quantity = ".rows td[data-label=Quantity]"
	b := accounts(t)
	var tape *tab
	for range 6 {
		tape = open(t, browser(t), b.site, 1280)
		tape.goTo(`#/trades?symbol=sym == "ACME"`, tapeReady)
	}
	b.goTo("#/trades/positions?where=account == 7", "true")
	b.shows(quantity, "1")
	b.site.appendTrades(t, shapes.Trade{TS: begin + 1, Trade: 5, Sym: 1, Px: 50, Qty: 99, TakerAcct: 7, MakerAcct: 9})
	b.shows(quantity, "100")
	tape.shows(tapePrices, "50|30|20|10")
}

// freeze makes the server take requests and answer none, like a stopped process, until thaw is called.
func (s *site) freeze() (thaw func()) {
	thawed := make(chan struct{})
	s.intercept.Store(new(func(w http.ResponseWriter, r *http.Request, view http.Handler) {
		select {
		case <-thawed:
			view.ServeHTTP(w, r)
		case <-r.Context().Done():
		}
	}))
	return sync.OnceFunc(func() { close(thawed) })
}

func TestScreensShowTheirAgeWhileTheServerIsStopped(t *testing.T) {
	// The page's clock jumps by a minute, so the test need not wait that long. Any refresh would reset the age.
	const age = `/^Last refreshed at .*\d, (\d+) seconds ago$/.exec(document.querySelector('#age').textContent)?.[1]`
	showsAge := func(b *tab, screen, figures string) {
		b.goTo("#/"+screen, `document.querySelector('`+figures+`')`)
		thaw := b.site.freeze()
		defer thaw()
		b.eval(`const now = Date.now; Date.now = () => now() + 60_000`)
		b.wait(age + ` > 63`)
		thaw()
		b.shows("#age", "")
	}
	showsAge(accounts(t), "trades/positions", ".rows td")
	b := market(t)
	for screen, figures := range map[string]string{
		"": "tbody a", "fills": ".tape td", "fills/query?select=count()": ".rows td",
		"orders/book": ".depth td", "orders/orders?fills=fills": ".rows td", "orders/order?id=2": ".answer",
		"orders/storage": ".facts", "orders/consumers": ".empty pre",
	} {
		showsAge(b, screen, figures)
	}
	thaw := b.site.freeze()
	t.Cleanup(thaw)
	b.goTo("#/orders/verify", "true")
	b.shows("main", "Waiting for the server…")
	b.check("stopped")
	thaw()
	b.shows("#path [aria-current]", "Verify")
}
