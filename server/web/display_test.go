//go:build browser

package web

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/ledger/shapes"
)

// The screen names flags and omits a cancel's price. The file keeps the numbers.
func TestFlagsAndCancels(t *testing.T) {
	root := t.TempDir()
	create(t, filepath.Join(root, "events"), "mbo", []shapes.OrderEvent{
		{TS: begin, Kind: shapes.Execute, Px: 100, Qty: 1, Flags: shapes.FlagMakerDone | shapes.FlagOddLot},
		{TS: begin, Kind: shapes.Cancel},
		{TS: begin, Kind: shapes.Execute, Px: 99, Qty: 2, Flags: shapes.FlagAuction | 1<<31},
		{TS: begin, Kind: shapes.Limit, Qty: 1},
	})
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/events", tapeReady)
	b.shows("[data-label=Flags]", "|auction, bit 31||maker done, odd lot")
	b.shows("[data-label=Price]", "0|99||100")
	b.shows(".tape .down", "99")
	b.wait(`document.querySelector('.legend').textContent.endsWith('VWAP 99.33')`)
	for name, want := range map[string][]string{
		"flags": {"0", "2147483656", "0", "32772"}, "Price": {"0", "99", "0", "100"},
	} {
		if got := b.column("Records.csv", name); !slices.Equal(got, want) {
			t.Errorf("%s is saved as %q, want %q", name, got, want)
		}
	}
	b.goTo("#/events/query?by=flags&select=count()", formReady)
	b.shows(".rows td", "none|2|maker done, odd lot|1|auction, bit 31|1")
	b.submit("select", "avg(px)") // an average price takes only the fills
	b.shows(".rows td", "maker done, odd lot|100.00|auction, bit 31|99.00")
	b.downloads("events.csv", "32772,100.0000")
}

func TestPositionsBeginOnAPhonesFirstScreen(t *testing.T) {
	b := open(t, browser(t), desk(t), 375)
	b.goTo("#/executions/positions", `document.querySelector('.rows td')`)
	const bottom = `document.querySelector('.rows td').getBoundingClientRect().bottom`
	if got := value(b, chromedp.Evaluate[float64](bottom)); got > 667 {
		t.Errorf("the first position is %v pixels down", got)
	}
}

func TestListedFunctionsRun(t *testing.T) {
	const ready = `document.querySelector('.rows td')`
	root := t.TempDir()
	create(t, filepath.Join(root, "quotes"), "quote", []shapes.Quote{{TS: begin}})
	create(t, filepath.Join(root, "reports"), "execution",
		[]shapes.Execution{{TS: begin, Kind: shapes.Execute, Qty: 1}})
	newStream(t, root, 10)
	b := open(t, browser(t), serve(t, root), 1280)
	for _, name := range []string{"quotes", "reports", "fills"} {
		b.goTo("#/"+name+"/query", formReady)
		b.do(chromedp.Click("#functions a"))
		b.wait(ready)
	}
	const listed = `[...document.querySelectorAll('#functions dt')].map((e) => e.textContent).join()`
	b.submit("select", value(b, chromedp.Evaluate[string](listed)))
	b.shows(".rows th:last-child", "spread")
}

func TestCommandsNameThisServer(t *testing.T) {
	root := t.TempDir()
	create(t, filepath.Join(root, "events"), "mbo", []shapes.OrderEvent{})
	b := open(t, browser(t), serve(t, root), 1280)
	for screen, arguments := range map[string]string{
		"": "< records.csv", "/book": "< orders.csv", "/consumers": "--name",
	} {
		b.goTo("#/events"+screen, "true")
		b.mentions(".empty pre", b.site.URL+"/events "+arguments)
	}
	b = open(t, browser(t), twins(t), 1280)
	b.goTo("#/set/consumers", "true")
	b.mentions(".empty pre", b.site.URL+"/set --name")
}
