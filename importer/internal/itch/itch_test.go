package itch

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"example.com/ledger/internal/testkit/itchfile"
	"example.com/ledger/shapes"
)

func all(string) bool { return true }

// drain returns the events, the texts of the message errors, and the error that ended the reading.
func drain(r *Reader) (events []Event, refused []string, err error) {
	for {
		var e Event
		err := r.Read(&e)
		_, single := errors.AsType[*MessageError](err)
		switch {
		case err == nil:
			events = append(events, e)
		case single:
			refused = append(refused, err.Error())
		case err != ErrNoEvent:
			return events, refused, err
		}
	}
}

func day(t testing.TB, d *itchfile.Day) []byte {
	var b bytes.Buffer
	if err := d.Write(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func add(order uint64, side string, shares uint32, symbol string) []byte {
	return itchfile.Message('A', 1, 5, order, side, shares, symbol, uint32(70))
}

var first = add(1, "S", 10, "AB      ")

func TestFraming(t *testing.T) {
	start := itchfile.Message('S', 0, 0, "O")
	unprefixed := slices.Concat([]byte{0, 0}, first[2:])
	for want, parts := range map[string][][]byte{
		"it is empty":                                 nil,
		"it begins with the bytes 74 73 2c":           {[]byte("ts,px\n")},
		"message 2 at byte 38: the file is truncated": {first, first[:20]},
		"truncated":                                   {unprefixed, {0, 0}},
		"its length is 30, but type A has 36":         {first, {0, 30}, first[2:]},
		"unknown type 'z' with the length 0":          {first, {0, 0, 'z'}, first},
		"message 3: a second day":                     {start, first, start},
		"EOF":                                         {first, itchfile.Message('z', 0, 0, "new"), {0, 0}},
	} {
		_, _, err := drain(NewReader(bytes.NewReader(slices.Concat(parts...)), all))
		if !strings.Contains(err.Error(), want) || (want == "EOF") != (err == io.EOF) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestRefusedMessageChangesNothing(t *testing.T) {
	for want, bad := range map[string][]byte{
		"already open":          first,
		"neither B nor S":       add(2, "X", 1, "AB      "),
		"0 shares":              itchfile.Message('U', 1, 5, uint64(1), uint64(2), uint32(0), uint32(1)),
		"stands for AB":         add(2, "B", 1, "CD      "),
		"not a symbol":          add(2, "B", 1, "A\x00      "),
		"which has 10 left":     itchfile.Message('X', 1, 5, uint64(1), uint32(11)),
		"neither Y nor N":       itchfile.Message('C', 1, 5, uint64(1), uint32(1), uint64(9), "?", uint32(1)),
		"none of H, P, Q and T": itchfile.Message('H', 1, 5, "AB      ", "?     "),
	} {
		file := slices.Concat(first, bad, itchfile.Message('D', 1, 6, uint64(1)))
		events, refused, _ := drain(NewReader(bytes.NewReader(file), all))
		whole := Event{Time: 6, Price: 70, Shares: 10, Order: 1, Locate: 1, Kind: shapes.Cancel, Side: shapes.Sell}
		if len(refused) != 1 || !strings.Contains(refused[0], want) || len(events) != 2 || events[1] != whole {
			t.Errorf("%s: got %q and %+v", want, refused, events)
		}
	}
}

func TestKeepsOnlyOpenOrdersOfSelectedStocks(t *testing.T) {
	d := itchfile.Day{Messages: 5000, Stocks: 3, OpenMax: 100}
	file := day(t, &d)
	r := NewReader(bytes.NewReader(file), func(symbol string) bool { return symbol == "S2" })
	_, refused, err := drain(r)
	want := slices.DeleteFunc(d.Open, func(o itchfile.Order) bool { return o.Locate != 2 })
	if err != io.EOF || refused != nil || len(r.orders) != len(want) {
		t.Errorf("%d orders, want %d: %v, %q", len(r.orders), len(want), err, refused)
	}
	r = NewReader(bytes.NewReader(file), all)
	r.ordersMax = 20
	if _, _, err := drain(r); !strings.Contains(err.Error(), "the limit of 20") {
		t.Error(err)
	}
}

// The events do not depend on how the bytes arrive, and the open orders are those that the events leave.
func FuzzReader(f *testing.F) {
	for seed := range uint64(4) {
		f.Add(day(f, &itchfile.Day{Seed: seed, Messages: 60, Stocks: 2, OpenMax: 4, ZeroPrefixes: seed%2 == 0}))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		r := NewReader(bytes.NewReader(file), all)
		events, _, err := drain(r)
		again, _, errAgain := drain(NewReader(iotest.OneByteReader(bytes.NewReader(file)), all))
		if !slices.Equal(events, again) || err.Error() != errAgain.Error() {
			t.Fatalf("%d events and %v, but byte by byte %d and %v", len(events), err, len(again), errAgain)
		}
		left := map[uint64]uint64{}
		for _, e := range events {
			switch {
			case e.Kind == shapes.Limit:
				left[e.Order] = e.Shares
			case e.Kind == shapes.Replace:
				left[e.Prior] = 0
				left[e.Order] = e.Shares
			case left[e.Order] > 0 && (e.Kind == shapes.Cancel || e.Kind == shapes.Reduce || e.Kind == shapes.Execute):
				left[e.Order] -= e.Shares
			}
		}
		for id, shares := range left {
			if o, open := r.orders[id]; uint64(o.shares) != shares || open != (shares > 0) {
				t.Fatalf("order %d has %d shares, and its events leave %d", id, o.shares, shares)
			}
		}
	})
}
