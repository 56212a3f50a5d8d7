package query

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/trading/book"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A listBook is a naive order book: a list in the order of arrival.
type listBook struct {
	match   bool
	orders  []shapes.OrderEvent
	unknown int64
}

// side returns a side's orders by priority.
func (b *listBook) side(side shapes.Side) (list []*shapes.OrderEvent) {
	for i, o := range b.orders {
		if o.Side == side && o.Qty > 0 {
			list = append(list, &b.orders[i])
		}
	}
	slices.SortStableFunc(list, func(x, y *shapes.OrderEvent) int { return int(x.Px-y.Px) * (2*int(side) - 1) })
	return list
}

func (b *listBook) apply(o shapes.OrderEvent) {
	b.orders = slices.DeleteFunc(b.orders, func(x shapes.OrderEvent) bool { return x.Qty <= 0 })
	id := cmp.Or(o.Prior, o.Order)
	switch i := slices.IndexFunc(b.orders, func(x shapes.OrderEvent) bool { return x.Order == id }); {
	case o.Kind == shapes.Clear:
		b.orders = nil
	case o.Kind != shapes.Cancel && o.Kind != shapes.Execute && o.Kind != shapes.Replace:
		b.enter(o)
	case i < 0 && !b.match && (o.Qty > 0 || o.Kind != shapes.Execute):
		b.unknown++
	case i < 0:
	case o.Kind == shapes.Execute:
		b.orders[i].Qty -= o.Qty
	case o.Kind == shapes.Cancel:
		b.orders[i].Qty = 0
	default:
		b.orders[i].Qty, o.Side, o.Kind = 0, b.orders[i].Side, shapes.Limit
		b.enter(o)
	}
}

func (b *listBook) enter(o shapes.OrderEvent) {
	rests := o.Kind == shapes.Limit || o.Kind == shapes.PostOnly
	isInUse := slices.ContainsFunc(b.orders, func(x shapes.OrderEvent) bool { return x.Order == o.Order && x.Qty > 0 })
	if o.Qty == 0 || (rests && b.match && isInUse) {
		return
	}
	var meets []*shapes.OrderEvent
	total := int64(0)
	for _, x := range b.side(o.Side.Opposite()) {
		if b.match && (o.Kind == shapes.Market || (x.Px-o.Px)*(2*int64(o.Side)-1) >= 0) {
			meets, total = append(meets, x), total+x.Qty
		}
	}
	if o.Kind == shapes.PostOnly && total > 0 || o.Kind == shapes.FOK && total < o.Qty {
		o.Qty = 0
	}
	for _, x := range meets {
		x.Qty, o.Qty = x.Qty-min(x.Qty, o.Qty), o.Qty-min(x.Qty, o.Qty)
	}
	if rests {
		b.orders = append(slices.DeleteFunc(b.orders, func(x shapes.OrderEvent) bool { return x.Order == o.Order }), o)
	}
}

// levels returns a side's levels, followed by an empty one.
func (b *listBook) levels(side shapes.Side) (out []BookLevel) {
	empty := BookLevel{Price: Value{scale: 8, digits: 8}, Quantity: intValue(exact.Int{}, 8)}
	for _, o := range b.side(side) {
		if px := intValue(exact.Of(o.Px), 8); len(out) == 0 || out[len(out)-1].Price != px {
			out = append(out, BookLevel{Price: px, Quantity: empty.Quantity})
		}
		out[len(out)-1].Orders++
		out[len(out)-1].Quantity.num.AddInt(o.Qty)
	}
	return append(out, empty)
}

func randomOrderEvents(r rng, n int) []shapes.OrderEvent {
	kinds := []shapes.Kind{shapes.Limit, shapes.Limit, shapes.Limit, shapes.PostOnly, shapes.IOC, shapes.FOK,
		shapes.Market, shapes.Cancel, shapes.Execute, shapes.Replace, shapes.Replace}
	events := make([]shapes.OrderEvent, n)
	for i := range events {
		o := shapes.OrderEvent{TS: int64(i), Kind: kinds[r.next()%11], Side: shapes.Side(r.next() % 2),
			Qty: 2 * int64(r.next()%9), Order: 9 * (uint64(i/3) + r.next()%12)}
		if o.Px = 5 * (int64(r.next()%12) + 7*int64(o.Side) - 9); o.Kind == shapes.Replace {
			o.Prior = r.next() % 2 * (o.Order + 9)
		}
		events[i] = o
	}
	events[n/5] = shapes.OrderEvent{Kind: shapes.Clear}
	return events
}

// savedBooks returns the checkpoint at the end of a query, after a round trip through JSON.
func savedBooks(t *testing.T, q *Query, o BookOptions) (c *BookCheckpoint) {
	t.Helper()
	var final *BookCheckpoint
	o.OnEnd = func(c *BookCheckpoint) { final = c }
	_, err := q.Books(t.Context(), o)
	text, textErr := json.Marshal(final)
	if err = errors.Join(err, textErr, json.Unmarshal(text, &c)); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSavedBooksAgainstList(t *testing.T) {
	events := randomOrderEvents(7, 2000)
	v := typedSnapshot(t, shapes.OrderEventSchema(), events)
	for _, o := range []BookOptions{{Records: Requests}, {Records: Events}} {
		model := listBook{match: o.Records == Requests}
		bids, asks, seq := model.levels(shapes.Buy), model.levels(shapes.Sell), stream.Seq(0)
		for _, end := range []stream.Seq{0, 3, 300, 401, 1500, 1500, 1700, 2000} {
			var got, want []BestQuote
			for ; seq < end; seq++ {
				model.apply(events[seq])
				bid, ask := bids[0], asks[0]
				if bids, asks = model.levels(shapes.Buy), model.levels(shapes.Sell); bid != bids[0] || ask != asks[0] {
					want = append(want, BestQuote{Seq: seq, Time: events[seq].TS, Bid: bids[0], Ask: asks[0]})
				}
			}
			q := From(v).Seqs(0, end).OnMissing(func(*stream.DroppedError) {}) // some requests have an ID that is in use
			for quote, err := range q.Quotes(t.Context(), o) {
				if got = append(got, quote); err != nil {
					t.Fatal(err)
				}
			}
			if !slices.Equal(got, want) {
				t.Fatalf("records %d up to %d: %d quotes differ from %d", o.Records, end, len(got), len(want))
			}
			o.From = savedBooks(t, q, o)
			o.Depth = 2
			if top, err := q.Books(t.Context(), o); err != nil ||
				len(asks) > 2 && !slices.Equal(top[0].Asks, asks[:2]) {
				t.Fatalf("two levels: %v, %v; want %v", top, err, asks)
			}
			o.Depth = 0
			books, err := q.Books(t.Context(), o)
			if err != nil || end > 0 && (books[0].Unknown != model.unknown ||
				!slices.Equal(books[0].Bids, bids[:len(bids)-1]) || !slices.Equal(books[0].Asks, asks[:len(asks)-1])) {
				t.Fatalf("records %d up to %d: %v, %v; want %v, %v", o.Records, end, books, err, bids, asks)
			}
		}
	}
}

func TestCheckpointMustFit(t *testing.T) {
	events := randomOrderEvents(1, 100)
	v, other := typedSnapshot(t, shapes.OrderEventSchema(), events), typedSnapshot(t, shapes.OrderEventSchema(), events)
	c := savedBooks(t, From(v).Seqs(0, 50), BookOptions{})
	rewound := savedBooks(t, From(v), BookOptions{})
	rewound.next[0].Lineage = 2
	diverged := savedBooks(t, From(typedSnapshot(t, shapes.OrderEventSchema(), events[1:])), BookOptions{})
	diverged.next[0] = v.Position(99)
	for want, x := range map[string]struct {
		q *Query
		o BookOptions
	}{
		"another stream":    {From(other), BookOptions{From: c}},
		"another condition": {From(v).Where(Eq("flags", 0)), BookOptions{From: c}},
		"other options":     {From(v), BookOptions{From: c, Records: Requests}},
		"ends at 49":        {From(v).Seqs(0, 49), BookOptions{From: c}},
		"query at 5":        {From(v).Seqs(5, 99), BookOptions{From: c}},
		"ends at ts 48":     {From(v).Where(Lt("ts", 49)), BookOptions{From: c}},
		"after ts 8":        {From(v), BookOptions{From: savedBooks(t, From(v).Where(Lt("ts", 9)), BookOptions{})}},
		"covers 2":          {From(v), BookOptions{From: savedBooks(t, From(v, other), BookOptions{})}},
		"98 has changed":    {From(v), BookOptions{From: diverged}},
		"rewound":           {From(v), BookOptions{From: rewound}},
	} {
		_, err := x.q.Books(t.Context(), x.o)
		if !errors.Is(err, ErrCheckpoint) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	for i := range events {
		events[i].Sym = 1
	}
	q := From(v, typedSnapshot(t, shapes.OrderEventSchema(), events)).Where(Lt("ts", 70))
	got, err := q.Books(t.Context(), BookOptions{From: c})
	if want, _ := q.Books(t.Context(), BookOptions{}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("with a new partition and a time limit: %v, %v; want %v", got, err, want)
	}
}

// checkpointV1 has two bids at 1.00 and an offer at 1.05. Every later release must read it.
const checkpointV1 = `{"format":"ledger-book","version":1,
"streams":[{"id":"8e7e6815fe3a07d75fcd283a043baeba","lineage":0,"seq":3}],
"options":"fields=px,qty,order,kind,side,ts,sym requests=true left=0 amendments=false",
"where":"sym in [0..0]","from":0,"through":9223372036854775807,"latest":3000000000,
"books":"AAACgLzBlgsABQoDAwEBAQIoAgIABAICBw==","checksum":3345315272}`

func TestCheckpointVersion1(t *testing.T) {
	c, err := ParseBookCheckpoint([]byte(checkpointV1), nil)
	if err != nil {
		t.Fatal(err)
	}
	v := typedSnapshot(t, shapes.OrderSchema(), []shapes.Order{3: {Kind: shapes.Market, Side: shapes.Sell, Qty: 10}})
	c.next[0] = v.Position(c.Seq())
	books, err := From(v).Where(Eq("sym", 0)).Books(t.Context(), BookOptions{From: c})
	if err != nil || fmt.Sprint(books[0].Bids, books[0].Asks) != "[{1.00 20 1}] [{1.05 30 1}]" {
		t.Errorf("%v, %v", books, err)
	}
	for _, change := range [][2]string{{`"version":1`, `"version":2`}, {`"seq":3`, `"seq":4`}, {`:"AA`, `:"AQ`},
		{`"id":"`, `"id":"00`}, {"ledger-book", "other"}, {"}]", ""}} {
		text := strings.Replace(checkpointV1, change[0], change[1], 1)
		if _, err := ParseBookCheckpoint([]byte(text), nil); !errors.Is(err, ErrCheckpoint) {
			t.Errorf("%v: %v", change, err)
		}
	}
}

// The input is tried as a whole file, and as the books of a file with the right checksum.
func FuzzBookCheckpoint(f *testing.F) {
	var file checkpointFile
	if err := json.Unmarshal([]byte(checkpointV1), &file); err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(checkpointV1))
	f.Add(file.Books)
	events := randomOrderEvents(1, 100)[21:]
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := ParseBookCheckpoint(data, nil)
		if err != nil {
			file.Books = data
			file.Checksum = file.checksum()
			data, _ = json.Marshal(file)
			c, err = ParseBookCheckpoint(data, nil)
		}
		if errors.Is(err, ErrCheckpoint) {
			return
		} else if err != nil {
			t.Fatal(err)
		}
		for _, s := range c.books {
			s.Use(book.Rules{Match: true, Quotes: true}, NewBudget(nil, MemoryDefault))
			for _, o := range events {
				if err := s.MakeRoom(1); err != nil {
					t.Fatal(err)
				}
				*s.Next() = book.Record{Kind: o.Kind, Side: o.Side, ID: o.Order, Prior: o.Prior, Px: o.Px, Qty: o.Qty}
				if err := s.Flush(); err != nil {
					t.Fatal(err)
				}
				s.Requote()
			}
			s.Unknown = 0
		}
		first, _ := json.Marshal(c)
		c, err = ParseBookCheckpoint(first, nil)
		if second, _ := json.Marshal(c); err != nil || !bytes.Equal(first, second) {
			t.Fatalf("%s became %s: %v", first, second, err)
		}
	})
}
