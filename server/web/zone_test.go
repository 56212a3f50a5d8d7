//go:build browser

package web

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"example.com/ledger/shapes"
)

func TestDayFollowsTheZone(t *testing.T) {
	at := func(clock string) int64 {
		ts, err := time.Parse(time.RFC3339, "2026-01-12T"+clock+":00-05:00")
		must(t, err)
		return ts.UnixNano()
	}
	root := t.TempDir()
	create(t, filepath.Join(root, "fills"), "fill", []shapes.Fill{
		{TS: at("15:00"), Px: 10, Qty: 100}, {TS: at("18:30"), Px: 20, Qty: 100}, {TS: at("19:30"), Px: 30, Qty: 100},
	})
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/fills", tapeReady)
	b.mentions(".legend", "Day’s VWAP 30")
	b.choose("zone", "America/New_York")
	b.mentions(".legend", "Day’s VWAP 20")
	b.shows(tapePrices, "30|20|10")
	b.choose("every", "1d")
	b.charts("2026-01-12 00:00 O 10 H 30 L 10 C 30 Vol 300 Day’s VWAP 20")

	// The tape, its tail and the chart read a time in the filter alike.
	b.submit("where", "ts >= 2026-01-12T19:00:00")
	b.shows(tapePrices, "30")
	b.post("fills", fillHeader+"2026-01-12T23:59:00Z,0,99,1,0,0,0,0\n2026-01-13T00:31:00Z,0,30,1,0,0,0,0\n")
	b.shows(tapePrices, "30|30")
	b.charts("2026-01-12 00:00 O 30 H 30 L 30 C 30 Vol 101 Day’s VWAP 30")

	b.goTo("#/fills/query?every=1d", formReady)
	b.shows(".rows td", "2026-01-12 00:00:00|5")
	b.submit("where", "ts > 2026-01-12 && price > 1")
	b.shows(".notice mark", "price")
	b.submit("where", "", "every", "36h")
	b.mentions(".notice", "Enter UTC")
	b.submit("every", "1d", "tz", "UTC")
	b.shows(".rows td", "2026-01-11 19:00:00|3|2026-01-12 19:00:00|2")

	b.goTo("#/fills?every=1h&at=2026-01-12T20:00:00Z&zone=Asia/Kolkata", tapeReady) // whose hours begin at half past
	b.mentions(".legend", "2026-01-13 01:00  O 10 ")
	b.goTo("#/fills?zone=Mars", `document.querySelector('.notice')?.textContent.includes('time zone Mars')`)
	b.choose("zone", "UTC")
	b.wait(tapeReady)
}

// acrossMidnight opens fills of 1, 2 and 4 on both sides of the start of 13 January in UTC and in New York.
func acrossMidnight(t *testing.T) *tab {
	t.Helper()
	b := market(t)
	for i, ts := range []string{"2027-01-12T23:00:00Z", "2027-01-13T01:00:00Z", "2027-01-13T06:00:00Z"} {
		b.fill(ts, "CRUX", 10, 1<<i)
	}
	return b
}

func TestEveryTimeOfAQueryHasItsZone(t *testing.T) {
	b := acrossMidnight(t)
	b.goTo("#/fills/query?zone=America/New_York&select=sum(if(ts >= 2027-01-13, qty, 0))", formReady)
	b.shows(".rows td", "4")
	b.submit("tz", "UTC")
	b.shows(".rows td", "6")
	b.submit("select", "count()", "since", "2027-01-13", "tz", "Asia/Tokyo")
	b.shows(".rows td", "7")
	b.submit("since", "09:30") // of the newest record's day in Tokyo
	b.shows(".rows td", "6")
	b.submit("tz", "")
	b.shows(".rows td", "0")
}

// The charts' library marks the days of UTC, which begin at another hour in the page's zone.
func TestChartNamesDaysInAnyZone(t *testing.T) {
	b := acrossMidnight(t)
	b.eval(`const canvas = CanvasRenderingContext2D.prototype, { fillText } = canvas;
		window.drawn = new Set();
		canvas.fillText = function (text, ...rest) {
			drawn.add(text);
			fillText.call(this, text, ...rest);
		}`)
	b.goTo(`#/fills?zone=America/New_York&symbol=sym == "CRUX"&every=1h`, tapeReady)
	b.wait(`drawn.has('01-12 20:00')`)
}

func TestTypedTimesStayInTheirZone(t *testing.T) {
	const typed = "2026-10-12 05:30:00"
	b := open(t, browser(t), exchange(t), 1280)
	for screen, id := range map[string]string{
		"trades?": "at", "trades/positions?": "since", "orders/orders?fills=-&": "until", "trades/query?": "since",
	} {
		input := `document.getElementById('` + id + `')`
		b.goTo("#/"+screen+"zone=America/New_York", input+" && "+isLoaded)
		b.submit(id, typed)
		b.wait(`decodeURIComponent(location.hash).includes('2026-10-12T09:30:00Z')`)
		b.do(chromedp.Reload())
		b.wait(input + `?.value === '` + typed + `'`)
	}
	// The second 01:30 of that night has no other text.
	b.goTo("#/trades/query?zone=America/New_York&since=2026-11-01T06:30:00Z", formReady)
	b.wait(`document.getElementById('since').value === '2026-11-01T06:30:00Z'`)
}

// The last of many candles begins a day, and so has a label.
func TestChartShowsItsLastTimeWhole(t *testing.T) {
	midnight := evening + int64(3*time.Hour)
	var minutes []shapes.Fill
	for i := range int64(600) {
		minutes = append(minutes, shapes.Fill{TS: midnight - (599-i)*int64(time.Minute), Px: 10, Qty: 1})
	}
	root := t.TempDir()
	create(t, filepath.Join(root, "fills"), "fill", minutes)
	b := open(t, browser(t), serve(t, root), 1280)
	b.eval(`const canvas = CanvasRenderingContext2D.prototype, { fillText } = canvas;
		canvas.fillText = function (text, x, y) {
			if (text === '10-13') window.room = this.canvas.clientWidth - x - this.measureText(text).width / 2;
			fillText.call(this, text, x, y);
		}`)
	b.goTo("#/fills?every=1m", tapeReady)
	b.wait(`window.room >= 0`)
	b.check("chart-last-time")
}
