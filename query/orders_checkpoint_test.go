package query

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"example.com/ledger/shapes"
)

const savedOrdersFile = "testdata/orders-v1.json"

// savedVenue returns the streams whose first records the golden file has, and perhaps their later ones.
func savedVenue(t *testing.T, hasLater bool) (orders, fills *Query) {
	requests := []shapes.Order{
		{TS: 1, Kind: shapes.Limit, Order: 11, Sym: 7, Side: shapes.Sell, Px: 100, Qty: 10},
		{TS: 2, Kind: shapes.Limit, Order: 12, Sym: 7, Px: 100, Qty: 4},
		{TS: 3, Kind: shapes.Limit, Order: 13, Sym: 8, Px: 50, Qty: 2},
	}
	trades := []shapes.Fill{{TS: 2, Sym: 7, Px: 100, Qty: 4, Taker: 12, Maker: 11}}
	if hasLater {
		requests = append(requests, shapes.Order{TS: 4, Kind: shapes.Limit, Order: 14, Sym: 7, Px: 100, Qty: 1})
		trades = append(trades, shapes.Fill{TS: 4, Sym: 7, Px: 100, Qty: 1, Taker: 14, Maker: 11})
	}
	return From(typedSnapshot(t, shapes.OrderSchema(), requests)), From(typedSnapshot(t, shapes.FillSchema(), trades))
}

// continueOrders lists the orders after a checkpoint, as if that was of the streams of this run.
func continueOrders(t *testing.T, c *OrderCheckpoint) (string, error) {
	orders, fills := savedVenue(t, true)
	for q, parts := range map[*Query][]savedPart{orders: c.saved.Orders, fills: c.saved.Fills} {
		for i := range parts {
			id := q.v.Position(0).Stream
			parts[i].Stream = hex.EncodeToString(id[:])
		}
	}
	list, err := Orders(t.Context(), orders, fills, OrderOptions{FillFields: []string{"taker", "maker"}, From: c})
	if err != nil {
		return "", err
	}
	rows := ""
	for o := range list.All {
		rows += fmt.Sprintln(o.ID, o.Filled, o.Open, o.Status)
	}
	return rows, nil
}

// The file is a stored format: never regenerate it.
func TestSavedOrdersVersion1(t *testing.T) {
	var written *OrderCheckpoint
	orders, fills := savedVenue(t, false)
	orPanic(Orders(t.Context(), orders, fills, OrderOptions{FillFields: []string{"taker", "maker"},
		OnEnd: func(c *OrderCheckpoint) { written = c }}))
	golden := bytes.TrimSpace(orPanic(os.ReadFile(savedOrdersFile)))
	c := orPanic(ParseOrderCheckpoint(golden))
	written.saved.Orders[0].Stream, written.saved.Fills[0].Stream = c.saved.Orders[0].Stream, c.saved.Fills[0].Stream
	uses := &written.saved.Fills[0].Uses
	if !strings.Contains(*uses, "n") {
		t.Errorf("the fills have the uses %q", *uses)
	}
	*uses = strings.ReplaceAll(*uses, "n", "o") // the file is older than that letter
	if text := orPanic(written.MarshalJSON()); !bytes.Equal(text, golden) {
		t.Errorf("wrote %s, want %s", text, golden)
	}
	const want = "11 5 5 partial\n13 0 2 open\n14 1 0 filled\n"
	if got, err := continueOrders(t, c); got != want || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// The input is tried as a file, and then with the right checksum.
func FuzzOrderCheckpoint(f *testing.F) {
	f.Add(orPanic(os.ReadFile(savedOrdersFile)))
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := ParseOrderCheckpoint(data)
		if forged := new(OrderCheckpoint); err != nil && json.Unmarshal(data, &forged.saved) == nil {
			c, err = ParseOrderCheckpoint(orPanic(forged.MarshalJSON()))
		}
		if err == nil {
			_, err = continueOrders(t, c)
		}
		isRefusal := errors.Is(err, ErrCheckpoint) || errors.Is(err, ErrIncomplete) || errors.Is(err, ErrInvalid)
		if err != nil && !isRefusal {
			t.Fatal(err)
		}
	})
}
