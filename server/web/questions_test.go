//go:build browser

package web

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

const holdings = ".rows td:is([data-label=Account], [data-label=Symbol], [data-label=Quantity])"

// ownNames opens the stream fills, in which alice buys 7 ACME and bob sells 2 BOLT. The names are those of the account,
// the symbol, the side, the price and the quantity.
func ownNames(t *testing.T, names ...string) *tab {
	t.Helper()
	root := t.TempDir()
	createWith(t, filepath.Join(root, "fills"), nil, names, map[string][]string{
		names[0]: {"alice", "bob"}, names[1]: {"ACME", "BOLT"}, names[2]: {"buy", "sell"},
	})
	b := open(t, browser(t), serve(t, root), 1280)
	b.post("fills", fmt.Sprintf("ts,%s,%s,%s,%s,%s\n", names[0], names[1], names[2], names[3], names[4])+
		"2026-10-12T10:00:00Z,alice,ACME,buy,100,7\n2026-10-12T10:00:01Z,bob,BOLT,sell,300,2\n")
	return b
}

// press clicks the button of the question that has a text.
func (b *tab) press(text string) {
	b.t.Helper()
	button := fmt.Sprintf(`[...document.querySelectorAll('#question button')].find((e) => e.textContent === %q)`, text)
	b.wait(button)
	b.eval(`%s.click()`, button)
}

func TestPageAsksForTheAccount(t *testing.T) {
	const question = "Is user_id the account?"
	b := ownNames(t, "user_id", "ticker", "side", "price", "size")
	b.goTo(`#/fills/positions?where=user_id == "alice"`, "true")
	b.shows("#question strong, .rows td", question)
	b.wait(`!/ledgerctl|Go /.test(document.body.innerText)`)
	b.check("question")
	b.press("Yes")
	b.shows(holdings, "alice|ACME|7")
	b.submit("where", "")
	b.do(chromedp.Reload())
	b.shows(holdings, "alice|ACME|7|bob|BOLT|-2")
	b.do(chromedp.Click(".rows a"))
	b.shows(".rows td[data-label=Price]", "100")

	b.goTo("#/fills/positions", "true")
	b.press("No")
	b.shows(holdings, "0|ACME|7|0|BOLT|-2")

	b.goTo("#/fills/positions", "true")
	b.shows("#question strong", question)
	h, err := b.site.registry.Acquire(t.Context(), "fills")
	must(t, err)
	defer h.Release()
	w, err := h.Writer()
	must(t, err)
	_, err = w.Alter(stream.Change{Meanings: &schema.Meanings{Roles: map[string]string{"account": "user_id"}}})
	must(t, err)
	b.shows(holdings, "alice|ACME|7|bob|BOLT|-2")
	b.shows("#question", "")
}

func TestFieldsNamesEveryRole(t *testing.T) {
	b := ownNames(t, "customer", "instr", "direction", "rate", "lots")
	b.goTo("#/fills/positions", "true")
	b.mentions(".notice.bad", "under “Fields”")
	b.goTo("#/fills/fields", `document.querySelector('#role-price')`)
	b.check("fields")
	for _, pair := range [][2]string{{"price", "rate"}, {"quantity", "lots"}, {"side", "direction"}} {
		b.eval(`window.previousScreen = document.querySelector('h1')`)
		b.pick("role-"+pair[0], pair[1])
		b.wait(`!previousScreen.isConnected`)
	}
	b.do(chromedp.Click(`#path a[href^="#/fills?"]`))
	b.shows("#question strong", "Which field is the symbol?")
	b.mentions(".legend", "under “Fields”")
	b.press("instr")
	b.shows("#symbol option", "ACME|BOLT|all")
	b.mentions(".legend", "C 100 ")
	b.do(chromedp.Click(`#path a[href^="#/fills/positions"]`))
	b.shows("#question strong", "Is customer the account?")
	b.press("Yes")
	b.shows(holdings, "alice|ACME|7|bob|BOLT|-2")
}

func TestSymbolsThatAreText(t *testing.T) {
	root := t.TempDir()
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "ticker", Kind: schema.Char8},
		schema.Field{Name: "price", Kind: schema.I64}, schema.Field{Name: "size", Kind: schema.I64})
	must(t, err)
	s, err := stream.Create(filepath.Join(root, "trades"), stream.Options{Schema: fields, Capacity: capacity})
	must(t, err, s.Close())
	b := open(t, browser(t), serve(t, root), 1280)
	b.post("trades", "ts,ticker,price,size\n2026-10-12T10:00:00Z,ACME,100,7\n2026-10-12T10:00:01Z,ACME,100,1\n"+
		"2026-10-12T10:00:02Z,BOLT,300,2\n")
	b.goTo("#/trades?every=1d", tapeReady)
	b.shows("#symbol option", "ACME|BOLT|all")
	b.shows(".legend", "These trades have several symbols. Choose one to see its candles.")
	b.pick("symbol", "BOLT")
	b.charts(flat("12 00:00", 300, 2, 300))
	b.pick("symbol", "ACME")
	b.charts(flat("12 00:00", 100, 8, 100))
	b.goTo("#/trades/query?select=vwap(price,size)&every=1d", formReady)
	b.shows(".u-label", "Time|ACME|BOLT")
}

func TestFirstVisitOfOrders(t *testing.T) {
	const open = "td:is([data-label=Order], [data-label=Open])"
	kept := shortened(t, true)
	kept.goTo("#/orders/open", "true")
	kept.shows(open, "3|2|1|3")
	kept.shows("#fills :checked, .warn", "trades")

	b := market(t)
	b.goTo("#/orders/orders", "true")
	b.shows("main strong, .rows", "Which stream has the fills of these orders?")
	b.check("fills-question")
	b.do(chromedp.Click("main button"))
	b.shows("td[data-label=Filled]", "1|1|0")
	b.goTo("#/orders/orders", "true")
	b.shows("#fills :checked", "fills")
}
