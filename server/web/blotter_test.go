//go:build browser

package web

import (
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const orderHeader = "ts,order,kind,px,qty,account,client,sym,side\n"

// post appends CSV to a stream.
func (b *tab) post(name, csv string) {
	b.t.Helper()
	url := b.site.URL + "/api/v1/streams/" + name + "/records"
	r, err := http.NewRequestWithContext(b.t.Context(), http.MethodPost, url, strings.NewReader(csv))
	must(b.t, err)
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "text/csv")
	response, err := b.site.Client().Do(r)
	must(b.t, err)
	answer, err := io.ReadAll(response.Body)
	must(b.t, err, response.Body.Close())
	if response.StatusCode >= http.StatusMultipleChoices {
		b.t.Fatalf("%s", answer)
	}
}

func TestBlotterSortsFiltersAndRefreshes(t *testing.T) {
	const listed = "td[data-label=Order]"
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", []shapes.Order{
		{TS: begin, Order: 1, Kind: shapes.Limit, Px: 9, Qty: 5},
		{TS: begin + 1, Order: 2, Kind: shapes.Limit, Px: 100, Qty: 5},
		{TS: begin + 2, Order: 3, Kind: shapes.Limit, Px: 20, Qty: 5},
		{TS: begin + 3, Order: 3, Kind: shapes.Cancel},
	})
	create(t, filepath.Join(root, "fills"), "fill", []shapes.Fill{})
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/orders/orders?show=all&fills=-", "true")
	b.shows("td[data-label=Status]", "unknown|unknown|unknown")
	b.choose("fills", "fills")
	b.shows("td .badge.faint, td .badge.live", "cancelled|open|open")
	b.shows(listed, "3|2|1")
	b.shows("td[data-label=Side] .up", "buy|buy|buy")
	b.wait(`/:\d\d\.000$/.test(document.querySelector('td[data-label="Last event"]').textContent)`)
	b.wait(`document.querySelector('footer').offsetTop -
		document.querySelector('.rows').getBoundingClientRect().bottom < 20`)
	b.do(chromedp.Click("#sort-px"))
	b.shows(listed, "1|3|2")
	b.do(chromedp.Click("#sort-px"))
	b.shows(listed, "2|3|1")
	b.shows("#status option", "any (3)|cancelled (1)|open (2)")
	b.choose("status", "open")
	b.shows(listed, "2|1")
	b.check("blotter")

	b.post("orders", orderHeader+"2026-10-12T16:00:00Z,4,limit,50,5,0,0,0,0\n")
	b.shows(listed, "2|4|1")
	b.wait(`document.activeElement.id === 'sort-px'`)
	b.post("fills", "ts,maker,px,qty,taker,sym,side,flags\n2026-10-12T16:01:00Z,2,100,5,0,0,1,0\n")
	b.shows(listed, "4|1")
	b.countsFrom("Orders.csv", "Price", 50, -41, 2)
	b.do(chromedp.Reload())
	b.shows(listed, "4|1")

	b.site.away.Store(true)
	b.mentions(".warnings", "cannot be refreshed")
	b.site.away.Store(false)
	b.shows(".warn", "")
	b.goTo("#/orders/orders?status=filled", "true")
	b.shows(listed, "2")
	b.submit("where", "order > 4")
	b.shows(".notice", "No order matches.")
	b.post("orders", orderHeader+"2026-10-12T16:02:00Z,5,limit,50,5,0,0,0,0\n")
	b.shows(".notice", "None of these orders has that status.")
}

func TestBlotterOfOrderStates(t *testing.T) {
	root := t.TempDir()
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "order", Kind: schema.U32},
		schema.Field{Name: "px", Kind: schema.I32}, schema.Field{Name: "qty", Kind: schema.I32},
		schema.Field{Name: "status", Kind: schema.U8})
	must(t, err)
	s, err := stream.Create(filepath.Join(root, "states"), stream.Options{Schema: fields, Durability: stream.Os,
		Meanings: &schema.Meanings{Roles: map[string]string{"filled": ""}}})
	must(t, err)
	d, err := dictionary.Of(s)
	must(t, err)
	for _, status := range []string{"new", "filled"} {
		_, err = d.Learn(filepath.Join(root, "states"), "status", status)
		must(t, err)
	}
	must(t, s.Close())
	b := open(t, browser(t), serve(t, root), 1280)
	b.post("states", "ts,order,px,qty,status\n1,1,5,10,new\n2,2,5,10,new\n3,1,5,10,filled\n")
	b.do(chromedp.Click("td a"))
	b.shows("#path [aria-current]", "Orders")
	b.shows("td[data-label=Order]", "2")
	b.choose("show", "all")
	b.shows("td[data-label=Status]", "filled|open")
}

func TestBlotterHasAllOrders(t *testing.T) {
	const n = 10_050
	var orders []shapes.Order
	for i := range int32(n) {
		orders = append(orders, shapes.Order{TS: begin, Kind: shapes.Limit, Order: uint32(i + 1), Px: i + 1, Qty: 1})
	}
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", orders)
	create(t, filepath.Join(root, "fills"), "fill", []shapes.Fill{})
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/orders/orders?sort=-px&fills=fills", "true")
	b.shows("tr:first-child td[data-label=Order]", "10050")
	b.countsFrom("Orders.csv", "Price", n, -1, n)
	b.do(chromedp.Click("#next"))
	b.post("orders", orderHeader+"2026-10-12T16:00:00Z,1,cancel,0,0,0,0,0,0\n")
	b.shows("#position", "Rows 201–400 of 10,049")
}

func TestPositionsShowUnrealisedProfit(t *testing.T) {
	const profits = ".rows td[data-label=Unrealised]"
	root := t.TempDir()
	create(t, filepath.Join(root, "desk"), "execution", []shapes.Execution{
		{TS: begin, Kind: shapes.Execute, Account: 7, Sym: 1, Side: shapes.Buy, Px: 10, Qty: 5},
		{TS: begin, Kind: shapes.Execute, Account: 7, Sym: 2, Side: shapes.Sell, Px: 20, Qty: 2},
	}, "ACME", "BOLT")
	create(t, filepath.Join(root, "abroad"), "fill", []shapes.Fill{{TS: begin, Sym: 1, Px: 3, Qty: 1}}, "CRUX")
	create(t, filepath.Join(root, "tape"), "fill", []shapes.Fill{
		{TS: begin + 1e9, Sym: 1, Px: 21, Qty: 1}, {TS: begin - 24*3600e9, Sym: 2, Px: 13, Qty: 1},
	}, "BOLT", "ACME")
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/desk/positions", "true")
	b.shows(".totals th", "Total in|Cost|Realised")
	b.choose("marks_stream", "tape")
	b.shows(profits, "15|-2")
	b.goTo("#/desk/positions", "true") // the choice is remembered
	b.shows(profits+" .down", "-2")
	b.shows("td[data-label='Average price']", "10|20")
	b.shows(".totals td[data-label=Unrealised]", "13")
	b.mentions("#result", "Marks are the last prices in tape.")
	b.mentions(".warn", "earlier trading day")
	b.mentions("td[data-label='Time of the mark']", "2026-10-11")
	b.check("positions-marks")
	b.countsFrom("Positions.csv", "Unrealised", 15, -17, 2)
	b.submit("marks", "symbol,price\nACME,11")
	b.shows(profits, "5|")
	b.shows(".totals td[data-label=Unrealised]", "unknown")
	b.submit("marks", "", "marks_stream", "-")
	b.shows(".totals th", "Total in|Cost|Realised")
}

func TestMarksHaveOneSource(t *testing.T) {
	const marks = ".rows td[data-label=Mark]"
	root := t.TempDir()
	create(t, filepath.Join(root, "trades"), "trade",
		[]shapes.Trade{{TS: begin, Sym: 1, Px: 10, Qty: 1, TakerAcct: 7, MakerAcct: 8}}, "ACME")
	b := open(t, browser(t), serve(t, root), 1280)
	b.goTo("#/trades/positions", `document.querySelector('.rows')`)
	b.submit("marks", "symbol,price\nACME,11")
	b.shows(marks, "11|11")
	b.choose("marks_stream", "trades")
	b.shows(marks, "10|10")
	b.wait(`document.querySelector('#marks').value === ''`)
	b.submit("marks", "symbol,price\nACME,12")
	b.shows(marks, "12|12")
	b.shows("#marks_stream :checked", "none")
}
