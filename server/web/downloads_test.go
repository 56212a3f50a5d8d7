//go:build browser

package web

import (
	"encoding/csv"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"

	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// column downloads the screen's first table, and returns one of its columns.
func (b *tab) column(file, name string) (values []string) {
	b.t.Helper()
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(b.download(file), "\ufeff"))).ReadAll()
	must(b.t, err)
	at := slices.Index(rows[0], name)
	if at < 0 {
		b.t.Fatalf("%s has the columns %q", file, rows[0])
	}
	for _, row := range rows[1:] {
		values = append(values, row[at])
	}
	return values
}

// countsFrom checks that a downloaded column has n numbers, which begin at first and differ by step.
func (b *tab) countsFrom(file, name string, first, step, n int) {
	b.t.Helper()
	want := make([]string, n)
	for i := range want {
		want[i] = strconv.Itoa(first + i*step)
	}
	if got := b.column(file, name); !slices.Equal(got, want) {
		b.t.Errorf("%s has %d rows from %q, want %d from %d", file, len(got), got[:min(3, len(got))], n, first)
	}
}

func TestDownloadsOfFillsAreWhole(t *testing.T) {
	const n = 10_050
	var trades []shapes.Trade
	for i := range int64(n) {
		trades = append(trades,
			shapes.Trade{TS: begin + i*1e9, Trade: uint64(i + 1), Px: i + 1, Qty: 1, TakerAcct: 7, TakerOrder: 99_999})
	}
	trades = append(trades, shapes.Trade{TS: begin + n*1e9, Trade: n, Flags: shapes.FlagBust})
	root := t.TempDir()
	create(t, filepath.Join(root, "trades"), "trade", trades)
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/trades?where=px>50", tapeReady)
	b.countsFrom("Records.csv", "Price", n, -1, n-50)
	b.shows(".saved", "Records saved: 10,000")
	b.choose("every", "1s")
	b.mentions(".warnings", "The chart begins at")
	b.goTo("#/trades?where=px>9700&at=09:31", tapeReady)
	b.countsFrom("Records.csv", "Price", n, -1, 350)

	b.goTo("#/trades/positions?fills=taker_acct==7", "true")
	b.mentions(".part", "the first 10,000 fills")
	b.countsFrom("Fills.csv", "Price", 1, 1, n-1)
	b.goTo("#/trades/order?id=99999", "true")
	b.mentions(".part", "the first 1,000 records")
	b.countsFrom("Records.csv", "Price", 1, 1, n)
}

func TestDownloadOfASet(t *testing.T) {
	b := open(t, browser(t), twins(t), 1280)
	b.goTo("#/fills?symbol=", tapeReady)
	want := b.column("Records.csv", "Time")
	b.goTo("#/set?symbol=", tapeReady)
	if got := b.column("Records.csv", "Time"); len(got) != 6000 || !slices.Equal(got, want) {
		t.Errorf("the set's %d rows differ from the stream's %d", len(got), len(want))
	}
	b.eval(`const button = document.querySelector('caption button'); button.click(); button.click()`)
	b.shows(".saved", "Nothing was saved: the download was cancelled")
	_, err := chromedp.Call(b.ctx, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{Behavior: "deny"})
	must(t, err)
	b.site.away.Store(true)
	b.do(chromedp.Click("caption button"))
	b.shows("#state, caption button", noConnection+"|Cancel the download")
	b.site.away.Store(false)
	b.shows(".saved", "Records saved: 6,000")
}

func TestDownloadsOfTheBookAreWhole(t *testing.T) {
	const n = 5100
	var orders []shapes.Order
	for i := range int32(n + 10) {
		orders = append(orders, shapes.Order{TS: begin, Kind: shapes.Limit, Order: uint32(i + 1), Px: i + 1, Qty: 1})
	}
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", orders)
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/orders/book", `document.querySelector('.link')`)
	b.choose("at", strconv.Itoa(n))
	b.mentions(".link", strconv.Itoa(n))
	b.mentions(".depth .part", "the best 15 levels")
	b.countsFrom("Levels.csv", "Bid", n, -1, n)
	b.downloads("Levels.csv", `"Bid orders","Bid quantity","Bid","Ask","Ask quantity","Ask orders"`)
	b.eval(`document.querySelector('.depth').remove()`)
	b.countsFrom("Last records.csv", "Order", n, -1, n)
}

func TestDownloadsAfterRetention(t *testing.T) {
	const segments, dropped = 210, 5
	root := t.TempDir()
	s, err := stream.Create(filepath.Join(root, "fills"),
		stream.Options{Schema: shapes.FillSchema(), Capacity: capacity, Durability: stream.Os})
	must(t, err)
	for i := range segments {
		_, _, err = s.Append(fills(t, i, 1))
		must(t, err, s.Seal())
	}
	_, err = s.Retain(retention.Policy{BeforeSeq: dropped}, false)
	must(t, err, s.Close())
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/fills?symbol=", tapeReady)
	b.download("Records.csv")
	b.mentions(".saved", "Records saved: 205")

	b.goTo("#/fills/storage", "true")
	b.mentions(".part", "the newest 200 of")
	file := b.downloadWith("[aria-label=Segments] button", "Segments.csv")
	if n := strings.Count(file, `"sealed"`); n != segments-dropped {
		t.Errorf("the file has %d sealed segments, want %d", n, segments-dropped)
	}
}

func TestResultsOfAStaleNodeWarn(t *testing.T) {
	root := t.TempDir()
	newStream(t, root, 10)
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/fills?symbol=", tapeReady)
	b.download("Records.csv")
	b.shows(".saved", "Records saved: 10")
	b.site.stale.Store(true)
	b.download("Records.csv")
	b.mentions(".saved", "behind its cluster")
	b.goTo("#/fills/query?select=count()", formReady)
	b.mentions("main", "behind its cluster")
}
