package query

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Venues that reuse each other's order ids and clear their own books add up to separate replays.
func TestBooksOfVenues(t *testing.T) {
	events, random := randomOrderEvents(3, 600), rng(9)
	for i := range events {
		if events[i].Venue = uint16(random.next() % 3); i%50 == 49 {
			events[i].Kind = shapes.Clear
		}
	}
	v := typedSnapshot(t, shapes.OrderEventSchema(), events)
	models, sum := [3]listBook{}, listBook{}
	o, seq := BookOptions{Depth: 2}, stream.Seq(0)
	for _, end := range []stream.Seq{1, 40, 333, 334, 600} {
		var got, want []BestQuote
		for ; seq < end; seq++ {
			bid, ask := sum.levels(shapes.Buy)[0], sum.levels(shapes.Sell)[0]
			models[events[seq].Venue].apply(events[seq])
			sum.orders = slices.Concat(models[0].orders, models[1].orders, models[2].orders)
			if b, a := sum.levels(shapes.Buy)[0], sum.levels(shapes.Sell)[0]; b != bid || a != ask {
				want = append(want, BestQuote{Seq: seq, Time: events[seq].TS, Bid: b, Ask: a})
			}
		}
		q := From(v).Seqs(0, end)
		for quote, err := range q.Quotes(t.Context(), o) {
			got = append(got, orPanic(quote, err))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("up to %d: quotes %v, want %v", end, got, want)
		}
		o.From = savedBooks(t, q, o)
		books, bids := orPanic(q.Books(t.Context(), o)), sum.levels(shapes.Buy)
		if len(books) != 1 || books[0].Seq != end-1 || end > 1 && books[0].Venues != 3 ||
			!slices.Equal(books[0].Bids, bids[:min(2, len(bids)-1)]) {
			t.Fatalf("up to %d: %v, want the bids %v", end, books, bids)
		}
	}
}

// Earlier releases saved one book for each instrument, without its venue.
func TestCheckpointWithoutVenues(t *testing.T) {
	for venues, want := range map[[3]uint16]string{
		{0, 0, 0}: "1 1", {2, 2, 2}: "1 1", {2, 2, 0}: "2 2", {2, 3, 2}: "one book for the venues 2 and 3",
	} {
		events := []shapes.OrderEvent{{Kind: shapes.Limit, Order: 1, Px: 5, Qty: 1},
			{Kind: shapes.Limit, Order: 2, Px: 4, Qty: 1}, {Kind: shapes.Cancel, Order: 1}}
		old := savedBooks(t, From(typedSnapshot(t, shapes.OrderEventSchema(), events)).Seqs(0, 2), BookOptions{})
		text := strings.Replace(string(orPanic(json.Marshal(old))), `"by_venue":true,`, "", 1)
		if !strings.Contains(text, `"version":1`) {
			t.Fatalf("without venues, earlier releases must be able to read %s", text)
		}
		for i := range events {
			events[i].Venue = venues[i]
		}
		v := typedSnapshot(t, shapes.OrderEventSchema(), events)
		c := orPanic(ParseBookCheckpoint([]byte(text), nil))
		c.next[0], c.last[0] = v.Position(2), 0
		got, err := From(v).Books(t.Context(), BookOptions{From: c})
		if err != nil {
			if !errors.Is(err, ErrCheckpoint) || !strings.Contains(err.Error(), want) {
				t.Errorf("%v: %v", venues, err)
			}
		} else if fmt.Sprint(len(got[0].Bids), got[0].Venues) != want ||
			!reflect.DeepEqual(got, orPanic(From(v).Books(t.Context(), BookOptions{}))) {
			t.Errorf("%v: %v, want %s", venues, got, want)
		}
	}
}
