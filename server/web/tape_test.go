//go:build browser

package web

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net/http"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/ledger/shapes"
)

const (
	tapeReady  = `document.querySelector('.tape td')`
	markedTime = "tr[aria-current] td:first-child"
)

func (s *site) append(t *testing.T, name string, records []byte) {
	t.Helper()
	r, err := http.NewRequest(http.MethodPost, s.URL+"/api/v1/streams/"+name+"/records", bytes.NewReader(records))
	must(t, err)
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/vnd.ledger.records")
	response, err := s.Client().Do(r)
	must(t, err)
	must(t, response.Body.Close())
	if response.StatusCode >= 300 {
		t.Fatal(response.Status)
	}
}

func (s *site) appendTrades(t *testing.T, trades ...shapes.Trade) {
	t.Helper()
	records, err := binary.Append(nil, binary.LittleEndian, trades)
	must(t, err)
	s.append(t, "trades", records)
}

func TestTapeFilterAndJump(t *testing.T) {
	s, chrome := twins(t), browser(t)
	for name, width := range map[string]int{"set": 1280, "fills": 390} {
		b := open(t, chrome, s, width)
		b.goTo("#/"+name, tapeReady)
		b.submit("at", "09:35:00.000000001") // of symbol 1, which has every third fill
		b.shows(markedTime, "09:35:00.300")
		b.mentions(".legend", "09:35 ")
		b.check(fmt.Sprint("tape-jump-", width))
		b.do(chromedp.Click("#later"))
		b.shows(markedTime, "09:35:30")
		b.do(chromedp.Click("#earlier"))
		b.shows(markedTime, "09:35:00")
		b.do(chromedp.Reload())
		b.shows(markedTime, "09:35:00")
		b.submit("at", "23:00")
		b.mentions("main form", "No records at or after this time")
		b.submit("at", "noon")
		b.mentions(".notice", "noon")
		b.do(chromedp.Click("#live"))
		b.shows(".tape tr:first-child td:first-child", "09:39:59.700")

		b.submit("where", "qty > 1 && price < 5")
		b.shows(".notice mark", "price")
		b.submit("where", "qty == 1 && ts >= 2026-10-12T09:39:30Z || qty < 0")
		b.shows(".tape td:first-child", "09:39:45|09:39:30")
		s.append(t, name, fills(t, 6000, 300))
		b.shows(".tape td:first-child", "09:40:15|09:40:00|09:39:45|09:39:30")
		b.check(fmt.Sprint("tape-filter-", width))
	}
}

// TestTapeOfOrderEvents checks the names of kinds, and that candles include hidden executions.
func TestTapeOfOrderEvents(t *testing.T) {
	root := t.TempDir()
	create(t, filepath.Join(root, "events"), "mbo", []shapes.OrderEvent{
		{TS: begin, Kind: shapes.Limit, Order: 1, Px: 100, Qty: 500},
		{TS: begin + 1, Kind: shapes.Execute, Order: 1, Px: 100, Qty: 30},
		{TS: begin + 2, Kind: shapes.Print, Flags: shapes.FlagHidden, Px: 101, Qty: 7},
		{TS: begin + 3, Kind: 200, Px: 999, Qty: 1},
	})
	s, chrome := serve(t, root), browser(t)
	for _, width := range []int{1280, 390} {
		b := open(t, chrome, s, width)
		b.goTo("#/events", tapeReady)
		b.shows(".tape td:nth-child(6)", "200|print|execute|limit")
		b.mentions(".legend", "O 100  H 101  L 100  C 101  Vol 37 ")
		b.check(fmt.Sprint("tape-events-", width))
		b.goTo("#/events/query?by=kind", formReady)
		b.shows(".rows td:first-child", "limit|print|execute|200")
	}
}

func TestTimeInput(t *testing.T) {
	b := open(t, browser(t), serve(t, t.TempDir()), 1280)
	b.choose("zone", "America/New_York")
	for text, want := range map[string]string{
		"9:30":                          "2026-10-11T13:30:00Z",
		"2026-01-05":                    "2026-01-05T05:00:00Z",
		"2026-03-08 03:00:00.000000001": "2026-03-08T07:00:00.000000001Z",
		"2026-11-01 01:30":              "2026-11-01T05:30:00Z",
		"2026-11-01T01:30:00-05:00":     "2026-11-01T01:30:00-05:00",
		"10m":                           "10m",
		"2026-03-08 02:30":              "RangeError",
		"2026-02-30":                    "RangeError",
		"25:00":                         "RangeError",
	} {
		const script = `import('./time.js').then((m) => m.toUTC(%q, '2026-10-12T01:00:00Z')).catch((e) => e.name)`
		got := value(b, chromedp.Evaluate[string](fmt.Sprintf(script, text), chromedp.EvalAwaitPromise))
		if got != want {
			t.Errorf("%s is %s, want %s", text, got, want)
		}
	}
}

// TestTapeAfterBust checks that a live chart removes a trade from a candle before the last one.
func TestTapeAfterBust(t *testing.T) {
	root := t.TempDir()
	trades := []shapes.Trade{
		{TS: begin, Trade: 1, Px: 100, Qty: 3}, {TS: begin, Trade: 2, Px: 100, Qty: 4},
		{TS: begin + 5e9, Trade: 3, Px: 101, Qty: 9},
	}
	create(t, filepath.Join(root, "trades"), "trade", trades)
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/trades", tapeReady)
	b.mentions(".legend", "Vol 9 ")
	for i := range trades {
		trades[i].TS, trades[i].Flags = begin+9e9, shapes.FlagBust
	}
	b.site.appendTrades(t, trades[1:]...)
	b.mentions(".legend", "Vol 3 ")
}
