//go:build browser

package web

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/ledger/importer"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store/local"
)

// desk serves the demo's FIX log, an empty stream and some trades, to a token that can only read.
func desk(t *testing.T) *site {
	t.Helper()
	root := t.TempDir()
	db, err := local.Open(root, local.Options{})
	must(t, err)
	_, err = importer.Import(t.Context(), db, "executions",
		importer.Options{Files: []string{"../../examples/fix/broker.log"}, Preset: "fix"})
	must(t, err, db.Close())
	create(t, filepath.Join(root, "empty"), "execution", []shapes.Execution{})
	create(t, filepath.Join(root, "trades"), "trade", []shapes.Trade{
		{TS: begin, Px: 5, Qty: 2, Trade: 1234567890123456789, TakerAcct: 7, MakerAcct: 8},
	})
	file := filepath.Join(t.TempDir(), "access")
	must(t, os.WriteFile(file, fmt.Appendf(nil, "desk sha256:%x read *\n", sha256.Sum256([]byte(token))), 0o600))
	access, err := server.OpenAccess(file)
	must(t, err)
	return serveTo(t, root, server.RegistryOptions{}, access)
}

func (b *tab) search(id string) {
	b.t.Helper()
	b.eval(`const box = document.querySelector('#find'); box.value = %q; box.form.requestSubmit()`, id)
	b.shows("h1", "ID "+strings.TrimSpace(id))
}

// downloads checks that the screen's table is saved with some texts.
func (b *tab) downloads(name string, texts ...string) {
	b.t.Helper()
	file := b.download(name)
	for _, text := range texts {
		if !strings.Contains(file, text) {
			b.t.Errorf("%s lacks %s:\n%s", name, text, file)
		}
	}
}

// cutsNothing checks that no table scrolls sideways, where its edge could cut a number.
func (b *tab) cutsNothing() {
	b.t.Helper()
	b.wait(`[...document.querySelectorAll('.scroll')].every((box) => box.scrollWidth <= box.clientWidth)`)
}

func TestOrderStory(t *testing.T) {
	const story = "Accepted for 300 at 10.4|Filled 100 at 10.4|DESK-1 replaced by DESK-3: 300 at 10.5|" +
		"Filled 150 at 10.5|Filled 50 at 10.5|Fill E7 busted|Fill E6 corrected to 150 at 10.48"
	b := open(t, browser(t), desk(t), 1280)
	b.mentions("main", "executions")
	for _, id := range []string{"B-7001", " DESK-1 ", "DESK-3", "E9"} {
		b.search(id)
		b.shows(".story td:nth-child(2)", story)
	}
	b.do(chromedp.Reload())
	b.shows(".answer, .party",
		"Partly filled · ordered 300 · filled 250 · open 50 · average price 10.448|buy ACME for account A1")
	b.shows(".story tr:first-child [data-label=Price]", "10.40")
	b.check("story")
	b.downloads("Order.csv", `"2026-10-12T14:35:00.000000000Z","Fill E7 busted",10.5,50,250,"ACME","buy","A1",`)
	for _, id := range []string{`<b>"'/?`, "..", strings.Repeat("x", 100)} {
		b.search(id)
		b.shows("#found", "No record has this ID.")
	}
	b.search("1234567890123456789")
	b.shows("h2", "trades")
	b.downloads("Records.csv", `"'1234567890123456789"`)

	b.goTo("#/executions", tapeReady)
	b.shows(".tape .badge", "correction|bust")
	b.check("tape-amended")
	b.submit("where", `client == "DESK-4"`) // of another symbol than the first page has
	b.shows(".tape td:nth-child(6)", "cancel")
	b.do(chromedp.Click(".tape a"))
	b.shows(".story td:nth-child(2)", "Accepted for 500 at 52.1|Filled 200 at 52.1|Cancelled")
}

func TestPositionsScreen(t *testing.T) {
	for _, width := range []int{1280, 375} {
		b := open(t, browser(t), desk(t), width)
		b.goTo("#/executions/positions", "true")
		b.shows(".rows td", "A1|ACME|250|2,612.00|0.00|250|0|2|10.448|A2|BOLT|-200|-10,420.00|0.00|0|200|1|52.1\u2007\u2007")
		b.shows(".totals td", "Unknown currency|-7,808.00|0.00")
		b.cutsNothing()
		b.check(fmt.Sprint("positions-", width))
		b.downloads("Positions.csv", `"A2","BOLT",-200,-10420.0,0.0,0,200,1`)
		b.submit("since", "14:31")
		b.shows(".rows tr:first-child td:is(:nth-child(3), :nth-child(6))", "250|150")
		b.do(chromedp.Click(".rows a"))
		b.shows(".rows td:nth-child(2)", "10.48")
		b.submit("since", "")
		b.shows(".rows td:nth-child(2)", "10.40|10.48")
		b.check(fmt.Sprint("fills-", width))

		b.goTo("#/trades/positions", "true")
		b.shows(".rows td:nth-child(3)", "2|-2")
		b.do(chromedp.Click(".rows tr:last-child a"))
		b.shows(".rows td:is([data-label=Price], [data-label=Side], [data-label=Role])", "5|sell|maker")
		b.goTo("#/empty/positions", "true")
		b.shows(".notice", "There are no fills.")
	}
}

func TestPositionsSortedAndInCurrencies(t *testing.T) {
	b := open(t, browser(t), desk(t), 1280)
	b.goTo("#/executions/positions", "true")
	b.do(chromedp.Click("#sort-cost"))
	b.shows(".rows td:nth-child(2)", "BOLT|ACME")
	b.submit("instruments", "symbol,multiplier,currency\nACME,1000,USD\nBOLT,1,EUR")
	b.shows(".totals td:nth-child(-n+2)", "EUR|-10,420.00|USD|2,612,000.00")
	b.shows(".rows td:nth-child(2)", "BOLT|ACME")
	b.check("positions-currencies")
	b.do(chromedp.Click("#sort-cost"))
	b.shows(".rows td:nth-child(2)", "ACME|BOLT")
	b.wait(`document.activeElement.id === 'sort-cost'`)
	b.submit("where", "seq > 1")
	// The filter begins a period in which 150 are bought, and the earlier 100 are carried into it.
	b.wait(`['150', '250'].every((n) => [...document.querySelectorAll('.rows td')].some((c) => c.textContent === n))`)
}

// A table that scrolls sideways shows a column's values whole or not at all.
func TestCutColumnsAreHidden(t *testing.T) {
	b := open(t, browser(t), desk(t), 375)
	b.goTo("#/executions", tapeReady)
	b.eval(`window.box = document.querySelector('.tape');
		box.scrollIntoView();
		window.shown = (cell) => {
			const edges = cell.getBoundingClientRect();
			const x = Math.max(edges.left, box.getBoundingClientRect().left) + 3;
			return cell.contains(document.elementFromPoint(x, edges.top + edges.height / 2));
		};
		window.price = box.querySelector('td[data-label=Price]')`)
	b.wait(`shown(price)`)
	b.eval(`box.scrollLeft = price.offsetLeft + price.offsetWidth / 2`)
	b.wait(`!shown(price) && shown(price.nextElementSibling)`)
}

func TestFocusStays(t *testing.T) {
	b := open(t, browser(t), desk(t), 1280)
	b.goTo("#/executions/positions", `document.querySelector('.rows')`)
	for _, id := range []string{"apply", "where"} {
		b.eval(`window.before = document.getElementById(%q); before.focus(); before.form.requestSubmit()`, id)
		b.wait(fmt.Sprintf(`!before.isConnected && document.activeElement.id === %q`, id))
	}
	b.eval(`document.querySelector('.skip').click()`)
	b.wait(`document.activeElement.id === 'main' && location.hash.startsWith('#/executions/positions')`)
}

// One fill has no symbol, which is listed much like the string "0".
func TestFillsOfPositionsWithoutAString(t *testing.T) {
	var trades []shapes.Trade
	for sym := range uint32(2) {
		trades = append(trades, shapes.Trade{TS: begin, Px: int64(sym + 1), Qty: 1, Sym: sym, TakerAcct: 7})
	}
	root := t.TempDir()
	create(t, filepath.Join(root, "plain"), "trade", trades, "ACME")
	create(t, filepath.Join(root, "zero"), "trade", trades, "0")
	b := open(t, browser(t), serve(t, root), 1280)
	const links = `[...document.querySelectorAll('.rows td:nth-child(2) a')]`
	for _, c := range [][3]string{{"plain", "0", "1"}, {"zero", "0", "2"}, {"zero", "(code 0)", "1"}} {
		link := fmt.Sprintf(`%s.find((a) => a.text === %q)`, links, c[1])
		b.goTo("#/"+c[0]+"/positions", link)
		b.eval("%s.click()", link)
		b.shows(".rows td:nth-child(2)", c[2])
	}
}

// TestAnySymbol has a symbol of yesterday, and more of today than a tape has lines.
func TestAnySymbol(t *testing.T) {
	symbols := []string{"OLD", `12" A\B`, `'"?`, "1234.10", "MAR-26"}
	for i := range 150 {
		symbols = append(symbols, fmt.Sprint("S", i))
	}
	trades := make([]shapes.Trade, len(symbols))
	for i := range trades {
		trades[i] = shapes.Trade{TS: begin, Px: int64(i + 1), Qty: 1, Sym: uint32(i + 1)}
	}
	trades[0].TS -= int64(24 * time.Hour)
	root := t.TempDir()
	create(t, filepath.Join(root, "trades"), "trade", trades, symbols...)
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/trades", tapeReady)
	b.mentions("main form", "Since 2026-10-12 00:00:00")
	b.wait(`!document.querySelector('#symbol').textContent.includes('OLD')`)
	for _, c := range [][2]string{{symbols[2], "3"}, {symbols[1], "2"}, {"S149", "155"}, {"another…", "1"}} {
		b.eval(`window.prompt = () => 'OLD'; const s = document.querySelector('#symbol');
			[...s.options].find((o) => o.text === %q).selected = true; s.dispatchEvent(new Event('change'))`, c[0])
		b.shows(".tape td:nth-child(2)", c[1])
	}
	b.goTo("#/trades/query?by=px&select=first(sym)+as+name", `document.querySelector('#csv')`)
	b.downloads("trades.csv", `4,"'1234.10"`, `5,"'MAR-26"`, `6,"S0"`)
}
