//go:build browser

package web

import (
	"net/http/httptest"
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

// Over TLS, the browser speaks HTTP/2.
func TestScreensOverTLS(t *testing.T) {
	s, _ := tiered(t)
	s.Close()
	s.Server = httptest.NewUnstartedServer(s.Config.Handler)
	s.EnableHTTP2 = true
	s.StartTLS()
	b := open(t, browser(t), s, 1280)
	b.wait(`performance.getEntriesByType('navigation')[0].nextHopProtocol === 'h2'`)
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
