//go:build browser

package web

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/ledger/server"
)

func TestPastedLinkSignsIn(t *testing.T) {
	const renewed = "renewed-secret"
	root := t.TempDir()
	newStream(t, root, 10)
	b := open(t, browser(t), serve(t, root), 1280)
	var leaked atomic.Bool
	b.site.intercept.Store(new(func(w http.ResponseWriter, r *http.Request, view http.Handler) {
		if strings.Contains(r.RequestURI, "-secret") {
			leaked.Store(true)
		}
		view.ServeHTTP(w, r)
	}))
	const isHidden = `![location.href, document.title, document.body.textContent, ...Object.values(sessionStorage)]
		.join().includes('-secret')`
	b.goTo("#/fills", tapeReady)
	b.site.start(server.TokenAccess(renewed), renewed)
	b.mentions("main [role=alert]", "Your sign-in has ended")
	b.goTo("#token=wrong-secret", isHidden)
	b.shows("main [role=alert]", "The server does not accept this token.")
	b.submit("token", "€")
	b.wait(`document.querySelector('#token').value === ''`)
	b.goTo("#token="+renewed, isHidden)
	b.shows("tbody a", "fills")
	b.goTo("#/fills/storage?token="+renewed, isHidden+` && document.querySelector('.facts')`)
	b.eval(`history.back()`)
	b.wait(isHidden + ` && document.querySelector('tbody a')`)
	if leaked.Load() {
		t.Error("a request has a token in its address")
	}
}

func TestRestartKeepsTheWatch(t *testing.T) {
	b := market(t)
	b.goTo("#/fills", tapeReady)
	b.do(chromedp.Reload())
	b.shows(tapePrices, "10")
	b.site.cut()
	b.shows("#state", noConnection)
	b.site.start(server.TokenAccess(token), token)
	b.site.away.Store(false)
	b.fill("2026-10-12T21:00:30Z", "ACME", 12, 1)
	b.shows(tapePrices, "12|10")
	b.mentions(".legend", "C 12 ")
	b.shows("#state", "")
}

// Each screen says why it asks for the token, and continues afterwards. TestTradingScreensOverTLS has Positions.
func TestExpiredSignIn(t *testing.T) {
	b := market(t)
	for screen, ready := range map[string]string{
		"#/": "tbody a", "#/fills": ".tape td", "#/fills/storage": ".facts", "#/fills/consumers": ".empty pre",
		"#/orders/orders?fills=fills": ".rows td", "#/orders/book": ".link", "#/orders/order?id=2": ".answer",
		"#/fills/query?select=count()": ".rows td", "#/fills/fields": "#role-price",
	} {
		isReady := `document.querySelector('` + ready + `')`
		b.goTo(screen, isReady)
		b.site.late.Add(int64(13 * time.Hour))
		b.mentions("main [role=alert]", "Your sign-in has ended")
		b.check("expired")
		b.submit("token", token)
		b.wait(isReady)
	}
}

func TestTabsShareTheSignIn(t *testing.T) {
	const signedOut = "You have signed out."
	first := market(t)
	second := open(t, browser(t), first.site, 1280)
	second.do(chromedp.Navigate(first.site.URL + "/icon.svg"))
	second.eval(`sessionStorage.clear()`) // as in a new tab
	second.do(chromedp.Navigate(first.site.URL + "/#/orders/book"))
	second.shows(bookBids, "10|9")
	second.check("signed-in")

	second.do(chromedp.Click("#sign-out"))
	for _, b := range []*tab{first, second} {
		b.shows("main [role=alert]", signedOut)
		b.wait(`!sessionStorage.length && document.querySelector('#sign-out').hidden`)
	}
	second.do(chromedp.Reload())
	second.shows("h1", "Sign in")
	second.submit("token", token)
	second.shows(bookBids, "10|9")
	first.wait(`document.querySelector('h1').textContent !== 'Sign in' || document.hidden && sessionStorage.length`)
}

// A tab that shows another page, or that the browser has unloaded, gets no message.
func TestSignOutReachesAnAbsentTab(t *testing.T) {
	absent := market(t)
	absent.do(chromedp.Navigate(absent.site.URL + "/icon.svg"))
	b := open(t, browser(t), absent.site, 1280)
	b.do(chromedp.Click("#sign-out"))
	b.shows("h1", "Sign in")
	absent.do(chromedp.Navigate(absent.site.URL + "/#/orders/book"))
	absent.shows("h1", "Sign in")
	absent.wait(`!sessionStorage.length`)
}

func TestTabWithAnEndedSignInTakesANewerOne(t *testing.T) {
	first := market(t)
	second := open(t, browser(t), first.site, 1280)
	second.eval(`sessionStorage.setItem('ledger.token', 'ended'); location.hash = '#/orders/book'`)
	second.shows(bookBids, "10|9")
}

// Each tab has signed in by a link, and so has its own session.
func TestSignOutEndsTheTokensOnTheServer(t *testing.T) {
	first := market(t)
	second := open(t, browser(t), first.site, 1280)
	for _, b := range []*tab{first, second} {
		b.eval(`const headers = { Authorization: 'Bearer ' + sessionStorage.getItem('ledger.token') };
			setInterval(async () => (window.answer = (await fetch('api/v1/streams', { headers })).status), 100)`)
		b.wait(`window.answer === 200`)
	}
	second.do(chromedp.Click("#sign-out"))
	first.wait(`window.answer === 401`)
	second.wait(`window.answer === 401`)

	second.submit("token", token)
	second.shows("h1", "Streams")
	second.site.cut()
	second.do(chromedp.Click("#sign-out"))
	second.mentions("main [role=alert]", "the server may accept your sign-in")
}
