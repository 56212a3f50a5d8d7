//go:build browser

package web

import (
	"path/filepath"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// createWith makes an empty stream with some integer fields. Those in texts hold strings.
func createWith(t *testing.T, dir string, m *schema.Meanings, names []string, texts map[string][]string) {
	t.Helper()
	var fields []schema.Field
	for _, name := range names {
		fields = append(fields, schema.Field{Name: name, Kind: schema.U32})
	}
	own, err := schema.New(schema.Nanosecond, fields...)
	must(t, err)
	s, err := stream.Create(dir, stream.Options{Schema: own, Capacity: capacity, Meanings: m})
	must(t, err)
	learn(t, s, dir, texts)
	must(t, s.Close())
}

func learn(t *testing.T, s *stream.Stream, dir string, texts map[string][]string) {
	t.Helper()
	d, err := dictionary.Of(s)
	must(t, err)
	for field, list := range texts {
		for _, text := range list {
			_, err = d.Learn(dir, field, text)
			must(t, err)
		}
	}
}

// In each stream, alice buys 5 from bob and sells 2 to carol, who then sells 1 to bob. The fields of the two parties
// have different codes for a name, and one of them lacks bob.
func TestPositionsOfEitherParty(t *testing.T) {
	root := t.TempDir()
	dir := filepath.Join(root, "trades")
	create(t, dir, "trade", []shapes.Trade{})
	s, err := stream.Open(dir, stream.OpenOptions{})
	must(t, err)
	learn(t, s, dir, map[string][]string{"taker_acct": {"alice", "carol"}, "maker_acct": {"bob", "alice"}})
	must(t, s.Close())
	names := []string{"bob", "alice", "carol"}
	createWith(t, filepath.Join(root, "usual"), nil, []string{"px", "qty", "buyer", "seller"},
		map[string][]string{"buyer": {"alice", "carol", "bob"}, "seller": names})
	stated := &schema.Meanings{Roles: map[string]string{"buyer": "gets", "seller": "gives"}}
	createWith(t, filepath.Join(root, "stated"), stated, []string{"px", "qty", "gets", "gives"},
		map[string][]string{"gets": names, "gives": names})
	b := open(t, browser(t), serve(t, root), 1280)
	b.site.appendTrades(t,
		shapes.Trade{TS: begin, Trade: 1, Px: 10, Qty: 5, Side: shapes.Buy, TakerAcct: 1, MakerAcct: 1},
		shapes.Trade{TS: begin, Trade: 2, Px: 11, Qty: 2, Side: shapes.Buy, TakerAcct: 2, MakerAcct: 2},
		shapes.Trade{TS: begin, Trade: 3, Px: 12, Qty: 1, Side: shapes.Sell, TakerAcct: 2, MakerAcct: 1})
	const deals = "1,10,5,alice,bob\n2,11,2,carol,alice\n3,12,1,bob,carol\n"
	b.post("usual", "ts,px,qty,buyer,seller\n"+deals)
	b.post("stated", "ts,px,qty,gets,gives\n"+deals)

	const (
		positions = ".rows td:is([data-label=Account], [data-label=Quantity])"
		fills     = ".rows td:is([data-label=Price], [data-label=Side])"
	)
	rolesIn := map[string]string{"trades": "taker|maker", "usual": "buyer|seller", "stated": "buyer|seller"}
	for name, roles := range rolesIn {
		b.goTo("#/"+name+"/positions", `document.querySelector('.rows')`)
		b.shows("#path [aria-current]", "Positions")
		b.submit("where", `account == "alice"`)
		b.shows(positions, "alice|3")
		b.shows(".totals td", "Unknown currency|30|2")
		b.eval(`document.querySelector('.rows a').click()`)
		b.shows(fills, "10|buy|11|sell")
		b.shows("td[data-label=Role]", roles)
		b.shows(".warn", "")
		b.check("fills-of-" + name)
		b.submit("where", `px between 11 and 20 and (account != "bob" || account == "carol") && qty > 0`)
		b.shows(fills, "11|sell")

		b.goTo("#/"+name+`/positions?where=account == "bob"`, "true")
		b.shows(positions, "bob|-4")
		b.eval(`document.querySelector('.rows a').click()`)
		b.shows(fills, "10|sell|12|buy")
		b.shows(".warn", "")
	}
}

func TestStoryWithABuyerAndASeller(t *testing.T) {
	root := t.TempDir()
	create(t, filepath.Join(root, "orders"), "order", []shapes.Order{
		{TS: begin, Order: 7, Account: 1, Kind: shapes.Limit, Side: shapes.Buy, Px: 10, Qty: 5},
		{TS: begin, Order: 8, Account: 2, Kind: shapes.Limit, Side: shapes.Sell, Px: 10, Qty: 9},
	})
	createWith(t, filepath.Join(root, "trades"), nil,
		[]string{"px", "qty", "buyer", "seller", "buy_order_id", "sell_order_id"}, nil)
	b := open(t, browser(t), serve(t, root), 1280)
	b.post("trades", "ts,px,qty,buyer,seller,buy_order_id,sell_order_id\n2026-10-12T10:00:00Z,10,5,1,2,7,8\n")
	b.goTo("#/orders/orders?show=all&fills=-", `document.querySelector('.rows')`)
	b.pick("fills", "trades")
	b.shows("td[data-label=Status]", "partial|filled")
	b.answers("orders", "8", "Partly filled · ordered 9 · filled 5 · open 4 · average price 10")
	b.shows(".story td:is([data-label=Side], [data-label=Account])", "sell|2|sell|2")
	b.goTo("#/trades/order?id=8", "true")
	b.shows("td:is([data-label=Side], [data-label=Role])", "sell|seller")
}
