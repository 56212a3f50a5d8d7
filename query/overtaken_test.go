package query

import (
	"errors"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// overtakenSnapshot returns a reader's snapshot of some orders, which the writer has dropped since.
func overtakenSnapshot(t *testing.T) *stream.Snapshot {
	const records = 100
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	s, err := stream.Create(dir, stream.Options{Schema: shapes.OrderSchema(), Durability: stream.Os})
	check(err)
	t.Cleanup(func() { check(s.Close()) })
	orders := make([]shapes.Order, records)
	for n := range orders {
		orders[n] = shapes.Order{TS: int64(n), Px: 100, Qty: 1, Account: 1, Order: uint32(n + 1), Kind: shapes.Limit}
	}
	typed, err := stream.Bind[shapes.Order](s)
	check(err)
	_, _, err = typed.Append(orders)
	check(errors.Join(err, s.Seal()))
	reader, err := stream.OpenReader(dir)
	check(err)
	snap, err := reader.Snapshot()
	check(err)
	t.Cleanup(func() { check(errors.Join(snap.Close(), reader.Close())) })
	_, err = s.Retain(retention.Policy{BeforeSeq: records}, false)
	check(err)
	return snap
}

// A query that accepts gaps may pass only those that its snapshot had.
func TestQueryBesideADropFails(t *testing.T) {
	ctx, accept := t.Context(), func(*stream.DroppedError) {}
	for name, run := range map[string]func(*Query) error{
		"totals": func(q *Query) error {
			_, err := q.Where(Ne("order", 7)).Run(ctx, Sum("qty"))
			return err
		},
		"positions": func(q *Query) error {
			_, err := q.Where(Eq("kind", shapes.Limit)).Positions(ctx, PositionOptions{})
			return err
		},
		"books": func(q *Query) error {
			_, err := q.Books(ctx, BookOptions{})
			return err
		},
		"orders": func(q *Query) error {
			_, err := Orders(ctx, q, nil, OrderOptions{Open: true, OnMissing: accept})
			return err
		},
	} {
		err := run(From(overtakenSnapshot(t)).OnMissing(accept))
		if !errors.Is(err, ErrOvertaken) || !errors.Is(err, ErrIncomplete) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
