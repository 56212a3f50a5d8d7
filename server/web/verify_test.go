//go:build browser

package web

import (
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/ledger/server"
)

func TestVerificationIsKept(t *testing.T) {
	root := t.TempDir()
	newStream(t, root, 8*capacity)
	spoil(t, root)
	s := serve(t, root)
	b := open(t, browser(t), s, 1280)
	b.shows("tbody .badge", "not verified")
	b.goTo("#/fills/verify", `document.querySelector('#verify')`)
	b.do(chromedp.Click("#verify"))
	b.shows(".notice .badge", "1 problem")
	b.eval(`history.back()`)
	b.shows("tbody .badge", "failed verification")
	b.check("streams-corrupt")
	b.eval(`document.querySelector('tbody .badge').click()`)
	b.shows(".notice .badge", "1 problem")
	b.mentions("[aria-label=Problems]", ".seg")

	b.goTo("#/", `document.querySelector('tbody .badge')`)
	s.start(server.TokenAccess(token), token)
	b.shows("tbody .badge", "not verified")
}

func TestOnlyAVerifiedStreamIsOK(t *testing.T) {
	b := market(t)
	b.goTo("#/fills/verify", `document.querySelector('#verify')`)
	b.do(chromedp.Click("#verify"))
	b.shows(".notice .badge", "ok")
	b.goTo("#/", "true")
	b.shows("tbody .badge", "ok|not verified")
	b.check("streams-verified")
}

func TestVerifyNeedsARole(t *testing.T) {
	b := open(t, browser(t), desk(t), 1280)
	b.goTo("#/executions/verify", "true")
	b.mentions("main", "needs the role admin")
	b.shows("main button", "")
	b.check("verify-reader")
}
