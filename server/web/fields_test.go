//go:build browser

package web

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// clippedCells counts the cells among the first three of a tape's newest row that need scrolling to be read.
const clippedCells = `[...document.querySelector('.tape tbody tr').cells].slice(0, 3).filter((cell) =>
	cell.getBoundingClientRect().right > document.querySelector('.tape').getBoundingClientRect().right).length`

// TestTapeShowsEveryField checks the columns of each kind of tape, and that long prices fit a phone.
func TestTapeShowsEveryField(t *testing.T) {
	const ts, px = begin + 123_456_789, 6_412_350_000_001
	root := t.TempDir()
	report := shapes.Execution{TS: ts, Px: px, Qty: 1_000_000_001, Account: 4711, Kind: shapes.Execute}
	copy(report.Order[:], "ORDER-20261012-00000001")
	create(t, filepath.Join(root, "reports"), "execution", []shapes.Execution{report})
	create(t, filepath.Join(root, "trades"), "trade", []shapes.Trade{{TS: ts, Px: px, Qty: 1, TakerAcct: 4712}})
	create(t, filepath.Join(root, "quotes"), "quote", []shapes.Quote{{TS: ts, BidPx: px, AskPx: px + 1}})
	b := open(t, browser(t), serve(t, root), 390)
	for _, c := range []struct{ name, columns, value string }{
		{"reports", "Time|Price|Quantity|Symbol|Side|Kind|Order|ExecID|Ref|Client|Prior|Account|Session|Day|Flags|" +
			"Record", "ORDER-20261012-00000001"},
		{"trades", "Time|Price|Quantity|Symbol|Side|Trade|Taker order|Maker order|Taker account|Maker account|" +
			"Venue|Flags|Venue seq|Venue time", "4712"},
		{"quotes", "Time|Bid price|Ask price|Bid quantity|Ask quantity|Symbol|Bid orders|Ask orders|Venue|Level|" +
			"Flags|Venue seq|Venue time|Record", fmt.Sprint(px + 1)},
	} {
		b.goTo("#/"+c.name, "true")
		b.shows(".tape th", c.columns)
		b.mentions(".tape tbody", c.value)
		if n := value(b, chromedp.Evaluate[int](clippedCells)); n > 0 {
			t.Errorf("%s: %d cells are clipped", c.name, n)
		}
		b.check("fields-" + c.name)
	}
}

// TestWarningsOfBookAndTape checks that each screen shows the notes of its requests, each one once.
func TestWarningsOfBookAndTape(t *testing.T) {
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "mbo", []shapes.OrderEvent{
		{TS: begin, Kind: shapes.Limit, Order: 1, Px: 100, Qty: 5},
		{TS: begin + 1, Kind: shapes.Cancel, Order: 9},
	})
	create(t, filepath.Join(root, "events"), "mbo", []shapes.OrderEvent{
		{TS: begin, Kind: shapes.Execute, Order: 1, Qty: 30, Flags: shapes.FlagBust, Trade: 7},
	})
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/events", tapeReady)
	b.mentions(".warnings", "the bust of trade 7 in record 0 finds no trade")
	b.goTo("#/orders/book", `document.querySelector('.link')`)
	b.mentions(".warnings", "the book lacks orders")
	b.check("book-warnings")
	b.eval(`const at = document.querySelector('#at'); at.value = 1; at.dispatchEvent(new Event('change'))`)
	b.shows(".warn", "")

	b.site.note.Store("a note")
	b.do(chromedp.Click(".link"))
	b.shows("[aria-live] .warn", "a note")
	b.goTo("#/orders?at=09:00", tapeReady)
	b.shows(".warn", "a note")
}

func TestOwnFieldNames(t *testing.T) {
	type fill struct {
		Seq                                uint64
		TS, Price, Size, Ticker, Direction int64
	}
	var fields []schema.Field
	for _, name := range []string{"price", "size", "ticker", "direction"} {
		fields = append(fields, schema.Field{Name: name, Kind: schema.I64})
	}
	own, err := schema.New(schema.Nanosecond, fields...)
	must(t, err)
	root := t.TempDir()
	s, err := stream.Create(filepath.Join(root, "own"), stream.Options{Schema: own, Capacity: capacity,
		Meanings: &schema.Meanings{Values: map[string]map[string]string{"direction": {"0": "buy", "1": "sell"}}}})
	must(t, err)
	typed, err := stream.Bind[fill](s)
	must(t, err)
	_, _, err = typed.Append([]fill{{0, begin, 10, 5, 1, 0}, {0, begin + 1, 99, 2, 2, 1}})
	must(t, err)
	must(t, s.Close())

	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/own", `document.querySelector('.market canvas')`)
	b.shows(".tape th", "Time|Price|Size|Ticker|Direction")
	b.mentions("#path", "Positions")
	b.goTo("#/own/positions", "true")
	b.shows(".rows td", "0|1|5|50|0|5|0|1|10|0|2|-2|-198|0|0|2|1|99")
	b.do(chromedp.Click(".rows tr:last-child a"))
	b.shows(".rows td:nth-child(2)", "99")
}

// TestOwnMeanings has sides, kinds and a null that Ledger's codes would misread.
func TestOwnMeanings(t *testing.T) {
	type event struct {
		Seq                      uint64
		TS, Paid, Qty, Way, What int64
	}
	var fields []schema.Field
	for _, name := range []string{"paid", "qty", "way", "what"} {
		fields = append(fields, schema.Field{Name: name, Kind: schema.I64})
	}
	own, err := schema.New(schema.Nanosecond, fields...)
	must(t, err)
	meanings := &schema.Meanings{Roles: map[string]string{"px": "paid"}, Null: map[string]int64{"paid": -1},
		Values: map[string]map[string]string{"way": {"1": "buy", "0": "sell"}, "what": {"12": "new", "1": "execute"}}}
	root := t.TempDir()
	options := stream.Options{Schema: own, Capacity: capacity, Meanings: meanings}
	s, err := stream.Create(filepath.Join(root, "own"), options)
	must(t, err)
	typed, err := stream.Bind[event](s)
	must(t, err)
	events := []event{{0, begin, -1, 100, 1, 12}, {0, begin + 1, 10, 100, 1, 1}, {0, begin + 2, 12, 30, 0, 1}}
	_, _, err = typed.Append(events)
	must(t, err)
	must(t, s.Close())

	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/own", `document.querySelector('.market canvas')`)
	b.shows(".tape td:nth-child(2)", "12|10|")
	b.shows(".tape td:nth-child(4)", "sell|buy|buy")
	b.shows(".tape td:nth-child(5)", "execute|execute|new")
	b.mentions("#path", "Positions")
	b.goTo("#/own/positions", `document.querySelector('.rows a')`)
	b.do(chromedp.Click(".rows a"))
	b.shows(".rows td:nth-child(4)", "buy|sell")
	b.goTo("#/own/query?select=sum(qty)&by=way&where=what==execute", "true")
	b.shows(".rows td", "sell|30|buy|100")
}
