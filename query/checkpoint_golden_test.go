package query

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// The file holds the books after the first four events. It is a stored format: never regenerate it.
func TestSavedBookVersion2(t *testing.T) {
	v := typedSnapshot(t, shapes.OrderEventSchema(), []shapes.OrderEvent{
		{TS: 1, Sym: 7, Venue: 2, Kind: shapes.Limit, Order: 1, Px: 100, Qty: 10},
		{TS: 2, Sym: 7, Venue: 300, Kind: shapes.Limit, Order: 1, Px: 100, Qty: 5},
		{TS: 3, Sym: 7, Kind: shapes.Limit, Order: shapes.TopAsk, Side: shapes.Sell, Px: 103, Qty: 4},
		{TS: 4, Sym: 8, Venue: 2, Kind: shapes.Limit, Order: 2, Px: -6, Qty: 1},
		{TS: 5, Sym: 7, Venue: 300, Kind: shapes.Reduce, Order: 1, Qty: 2},
		{TS: 6, Sym: 7, Venue: 2, Kind: shapes.Cancel, Order: 1},
	})
	golden := bytes.TrimSpace(orPanic(os.ReadFile("testdata/book-v2.json")))
	c := orPanic(ParseBookCheckpoint(golden, nil))
	written := savedBooks(t, From(v).Seqs(0, 4), BookOptions{})
	position := written.next[0]
	written.next[0] = c.next[0] // each run has another stream
	if text := orPanic(json.Marshal(written)); !bytes.Equal(text, golden) {
		t.Errorf("wrote %s, want %s", text, golden)
	}
	c.next[0] = position
	got := ""
	for _, b := range orPanic(From(v).Books(t.Context(), BookOptions{From: c})) {
		got += fmt.Sprintln(b.Instrument, b.Venues, b.Unknown, b.Bids, b.Asks)
	}
	const want = "7 3 0 [{0.00000100 0.00000003 1}] [{0.00000103 0.00000004 1}]\n" +
		"8 1 0 [{-0.00000006 0.00000001 1}] []\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The file holds the books after the first four requests, whose IDs and symbols are texts. Never regenerate it.
func TestSavedBookVersion3(t *testing.T) {
	s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "kind", Kind: schema.U8},
		schema.Field{Name: "sym", Kind: schema.Char8}, schema.Field{Name: "side", Kind: schema.U8},
		schema.Field{Name: "order_id", Kind: schema.Char24}, schema.Field{Name: "px", Kind: schema.I64},
		schema.Field{Name: "qty", Kind: schema.I64}))
	var recs []byte
	for i := range 5 { // the saved book stands for the first four
		rec := orderRow(t, s, 1791799204e9, map[string]int64{"kind": int64(shapes.Reduce), "qty": int64(i)})
		id, _ := s.Member("order_id")
		copy(id.Bytes(rec), "B")
		recs = append(recs, rec...)
	}
	v, done := snapshot(t, s, recs, stream.Options{}, false)
	defer done()
	c := orPanic(ParseBookCheckpoint(orPanic(os.ReadFile("testdata/book-v3.json")), nil))
	c.next[0], c.last[0] = v.Position(4), 0 // each run has another stream
	got := ""
	for _, b := range orPanic(From(v).Books(t.Context(), BookOptions{From: c, Records: Requests})) {
		got += fmt.Sprintln(b.InstrumentText, b.Unclear, b.Bids, b.Asks)
	}
	if want := "ACME 0 [] [{10 66 1}]\nBOLT 1 [] [{20 5 1}]\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
