package query

import (
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/examples/exchange/book"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/marketdata"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// orderRow makes a record of a schema; fields that it doesn't name are 0.
func orderRow(t *testing.T, s *schema.Schema, ts int64, fields map[string]int64) []byte {
	t.Helper()
	rec := make([]byte, s.Width())
	schema.PutTime(rec, ts)
	for name, v := range fields {
		f, ok := s.Index(name)
		if !ok {
			t.Fatalf("no field %s", name)
		}
		if err := s.PutInt(rec, f, v); err != nil {
			t.Fatal(err)
		}
	}
	return rec
}

// TestBookOfRequests: the book made of a journal of requests is that of the exchange
// example's matching engine, after each of them and in all levels at the end.
func TestBookOfRequests(t *testing.T) {
	s := shapes.OrderSchema()
	kinds := []shapes.Kind{
		shapes.Limit, shapes.Limit, shapes.Limit, shapes.IOC, shapes.Reduce, shapes.Cancel,
		shapes.Print, shapes.Halt,
	}
	r := rng(3)
	var engine book.Engine
	var recs []byte
	var want []string // the best quotes, each time that they change
	last := [2]string{"0 x 0 (0)/0 x 0 (0)", "0 x 0 (0)/0 x 0 (0)"}
	for seq := range 6000 {
		o := shapes.Order{
			Seq: uint64(seq), TS: int64(seq), Sym: uint16(r.next() % 2),
			Kind: kinds[r.next()%uint64(len(kinds))],
			Side: shapes.Side(r.next() % 16 % 3), Px: 100 + int32(r.next()%20), Qty: int32(r.next() % 12),
			Order: uint32(r.next() % 3000),
		}
		if o.Kind == shapes.Limit { // the engine takes no ID twice
			o.Order = uint32(seq)
		}
		if o.Kind == shapes.Cancel || o.Kind == shapes.Reduce { // and it refuses these without a side
			o.Side %= 2
		}
		engine.Apply(&o, nil)
		recs = append(recs, orderRow(t, s, o.TS, map[string]int64{
			"sym": int64(o.Sym), "kind": int64(o.Kind), "side": int64(o.Side),
			"px": int64(o.Px), "qty": int64(o.Qty), "order": int64(o.Order),
		})...)
		if now := engineBest(&engine, o.Sym); now != last[o.Sym] {
			last[o.Sym] = now
			want = append(want, fmt.Sprintf("%d %d %s", seq, o.Sym, now))
		}
	}
	v, done := snapshot(t, s, recs, stream.Options{Capacity: 1000}, false)
	defer done()
	at := 0
	for b, err := range From(v).Quotes(t.Context(), BookOptions{}) {
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprintf("%d %d %s/%s", b.Seq, b.Instrument, levelText(b.Bid), levelText(b.Ask))
		if at >= len(want) || got != want[at] {
			t.Fatalf("quote %d is %s, want %v", at, got, want[min(at, len(want)-1)])
		}
		at++
	}
	if at != len(want) || at < 500 {
		t.Fatalf("%d quotes, want %d, and more than five hundred", at, len(want))
	}
	compareLevels(t, v, &engine)
}

// compareLevels holds all levels of a journal's books against an engine's orders.
func compareLevels(t *testing.T, v *stream.Snapshot, engine *book.Engine) {
	t.Helper()
	levels := map[string]*BookLevel{}
	for o := range engine.All() {
		key := fmt.Sprint(o.Sym, o.Side, o.Px)
		if levels[key] == nil {
			levels[key] = &BookLevel{}
		}
		levels[key].Orders++
		levels[key].Quantity.num.AddInt(int64(o.Qty))
	}
	books, err := From(v).Books(t.Context(), BookOptions{})
	if err != nil || len(books) != 2 {
		t.Fatalf("%d books, %v", len(books), err)
	}
	n := 0
	for _, b := range books {
		for side, list := range [][]BookLevel{b.Bids, b.Asks} {
			for _, l := range list {
				px, _ := l.Price.Int64()
				x := levels[fmt.Sprint(b.Instrument, shapes.Side(side), px)]
				if x == nil || x.Orders != l.Orders || x.Quantity.num != l.Quantity.num {
					t.Errorf("symbol %d, side %d, price %v: %v, want %v", b.Instrument, side, l.Price, l, x)
				}
				n++
			}
		}
	}
	if n != len(levels) {
		t.Errorf("%d levels, want %d", n, len(levels))
	}
}

// engineBest prints the best level of each side of an engine's book.
func engineBest(e *book.Engine, sym uint16) string {
	var text [2]string
	for side := range text {
		px, qty, n := int32(0), int32(0), 0
		if best, ok := e.Book(sym).Best(shapes.Side(side)); ok {
			for o := range e.All() {
				if o.Sym == sym && int(o.Side) == side && o.Px == best {
					px, qty, n = o.Px, qty+o.Qty, n+1
				}
			}
		}
		text[side] = fmt.Sprintf("%d x %d (%d)", px, qty, n)
	}
	return text[0] + "/" + text[1]
}

// levelText prints a level as engineBest does.
func levelText(l BookLevel) string {
	px, _ := l.Price.Int64()
	return fmt.Sprintf("%d x %v (%d)", px, l.Quantity, l.Orders)
}

// TestBookOfEvents: what each event does to a book, and what a book can't know.
func TestBookOfEvents(t *testing.T) {
	s := shapes.OrderEventSchema()
	var recs []byte
	add := func(kind shapes.Kind, side, order, px, qty, prior int64) {
		recs = append(recs, orderRow(t, s, int64(len(recs)), map[string]int64{
			"kind": int64(kind), "side": side, "order": order, "px": px, "qty": qty, "prior": prior})...)
	}
	const left = 128
	add(shapes.Limit, 0, 1, 100, 10, 0)
	add(shapes.Limit, 0, 2, 100, 5, 0)
	add(shapes.Limit, 1, 3, 99, 7, 0) // a venue says that it rests: the book is crossed
	add(shapes.Execute, 0, 1, 100, 4, 0)
	add(shapes.Print, 0, 0, 100, 4, 0)
	add(shapes.Replace, 0, 9, 98, 3, 2) // the venue gives a new id
	add(left, 1, 3, 99, 2, 0)
	add(shapes.Cancel, 0, 77, 0, 0, 0) // rested before the journal began
	v, done := snapshot(t, s, recs, stream.Options{}, false)
	defer done()
	for _, c := range []struct {
		to   stream.Seq
		want string
	}{
		{2, "1.5e-07@1e-06x2 /"},
		{8, "6e-08@1e-06x1 3e-08@9.8e-07x1 /2e-08@9.9e-07x1 "},
	} {
		books, err := From(v).Seqs(0, c.to).Books(t.Context(), BookOptions{Left: left})
		if err != nil || len(books) != 1 {
			t.Fatalf("%d books, %v", len(books), err)
		}
		text := ""
		for i, side := range [][]BookLevel{books[0].Bids, books[0].Asks} {
			for _, l := range side {
				text += fmt.Sprintf("%v@%vx%d ", l.Quantity.Float64(), l.Price.Float64(), l.Orders)
			}
			if i == 0 {
				text += "/"
			}
		}
		if text != c.want {
			t.Errorf("before record %d: %s, want %s", c.to, text, c.want)
		}
		if want := int64(c.to / 8); books[0].Unknown != want {
			t.Errorf("before record %d: %d unknown orders, want %d", c.to, books[0].Unknown, want)
		}
	}
	if _, err := From(v).Books(t.Context(), BookOptions{Order: "nosuch"}); !errors.Is(err, ErrInvalid) {
		t.Errorf("unknown field: %v", err)
	}
}

// A lobsterBook is a book kept as LOBSTER describes its messages: all that it has is
// looked at each time.
type lobsterBook struct {
	orders map[int64]*lobsterOrder
	levels [2]map[int64]int64 // quantities by price, of buys and sells
}

type lobsterOrder struct{ side, px, qty int64 }

// apply carries out a message: its type, order id, size, price and side.
func (b *lobsterBook) apply(kind string, id, size, px, side int64) {
	switch kind {
	case "1":
		b.orders[id] = &lobsterOrder{side, px, size}
		b.levels[side][px] += size
		return
	case "3":
		size = 1 << 40
	case "2", "4":
	default:
		return
	}
	o := b.orders[id]
	if o == nil {
		return // it rested before the file began
	}
	size = min(size, o.qty)
	o.qty -= size
	if b.levels[o.side][o.px] -= size; b.levels[o.side][o.px] == 0 {
		delete(b.levels[o.side], o.px)
	}
	if o.qty == 0 {
		delete(b.orders, id)
	}
}

// best prints the best level of each side.
func (b *lobsterBook) best() string {
	var text [2]string
	for side, sign := range []int64{1, -1} {
		best, found := int64(0), false
		for px := range b.levels[side] {
			if !found || sign*px > sign*best {
				best, found = px, true
			}
		}
		text[side] = fmt.Sprintf("%d x %d", best, b.levels[side][best])
	}
	return text[0] + "/" + text[1]
}

// lobster reads a real hour: its records, the book at its end, and the best quotes at
// each change, after the number of the message, of those messages that were compared.
func lobster(t *testing.T, s *schema.Schema) (recs []byte, model lobsterBook, quotes []string) {
	t.Helper()
	f, err := os.Open(marketdata.File(t, "lobster_AAPL_2012-06-21_message_50.csv"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	rows, err := csv.NewReader(f).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	kinds := map[string]shapes.Kind{
		"1": shapes.Limit, "2": shapes.Reduce, "3": shapes.Cancel, "4": shapes.Execute,
		"5": shapes.Print, "7": shapes.Halt,
	}
	fields := [5]int{}
	for i, name := range []string{"kind", "side", "order", "qty", "px"} {
		fields[i], _ = s.Index(name)
	}
	model = lobsterBook{orders: map[int64]*lobsterOrder{}, levels: [2]map[int64]int64{{}, {}}}
	recs = make([]byte, len(rows)*s.Width())
	last := model.best()
	for i, row := range rows {
		var x [6]int64
		for c := 1; c < 6; c++ {
			if x[c], err = strconv.ParseInt(row[c], 10, 64); err != nil {
				t.Fatal(err)
			}
		}
		id, size, px, side := x[2], x[3], x[4], (1-x[5])/2
		for k, v := range []int64{int64(kinds[row[1]]), side, id, size, px} {
			if err := s.PutInt(recs[i*s.Width():][:s.Width()], fields[k], v); err != nil {
				t.Fatal(err)
			}
		}
		model.apply(row[1], id, size, px, side)
		if i%16 == 0 || i > len(rows)-1000 { // each costs a walk over all levels
			if now := model.best(); now != last {
				quotes, last = append(quotes, fmt.Sprintf("%d %s", i, now)), now
			}
		}
	}
	return recs, model, quotes
}

// TestBookOfLobster: the best bid and offer after each message of a real hour, and all
// levels at its end, are those that LOBSTER's description of its messages gives.
func TestBookOfLobster(t *testing.T) {
	longtest.Sequential(t)
	s, err := shapes.Scaled("mbo", 4, 0)
	if err != nil {
		t.Fatal(err)
	}
	recs, model, want := lobster(t, s)
	v, done := snapshot(t, s, recs, stream.Options{}, false)
	defer done()
	text := func(l BookLevel) string {
		px, _ := l.Price.Int64()
		return fmt.Sprintf("%d x %v", px, l.Quantity)
	}
	at, now := 0, ""
	check := func(next int) { // of the messages before next, those that were compared
		for ; at < len(want); at++ {
			i, quote, _ := strings.Cut(want[at], " ")
			if seq, _ := strconv.Atoi(i); seq >= next {
				return
			}
			if quote != now {
				t.Fatalf("after message %s: %s, want %s", i, now, quote)
			}
		}
	}
	for b, err := range From(v).Quotes(t.Context(), BookOptions{}) {
		if err != nil {
			t.Fatal(err)
		}
		check(int(b.Seq))
		now = text(b.Bid) + "/" + text(b.Ask)
	}
	check(len(recs) / s.Width())
	if at != len(want) || at < 1000 {
		t.Fatalf("%d quotes compared of %d", at, len(want))
	}
	books, err := From(v).Books(t.Context(), BookOptions{})
	if err != nil || len(books) != 1 {
		t.Fatal(err)
	}
	for side, list := range [][]BookLevel{books[0].Bids, books[0].Asks} {
		if len(list) != len(model.levels[side]) {
			t.Errorf("side %d: %d levels, want %d", side, len(list), len(model.levels[side]))
		}
		for _, l := range list {
			px, _ := l.Price.Int64()
			if qty, _ := l.Quantity.Int64(); qty != model.levels[side][px] {
				t.Errorf("side %d at %d: %d, want %d", side, px, qty, model.levels[side][px])
			}
		}
		if !slices.IsSortedFunc(list, func(a, b BookLevel) int { return (1 - 2*side) * b.Price.Cmp(a.Price) }) {
			t.Errorf("side %d is not sorted from the best price on", side)
		}
	}
}
