// Command orders keeps open orders in a compacted stream, which gains a field while the program runs.
// Run it twice to see it restore its state:
//
//	go run ./examples/orders data/orders
//	go run ./examples/orders ledger://127.0.0.1:7481
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// order is the record of version 1. A quantity of 0 closes the order.
type order struct {
	Seq uint64
	TS  int64
	ID  uint64
	Qty int32
	_   [4]byte
}

// orderWithFee is the record of version 2. The fee takes the place of the padding.
type orderWithFee struct {
	Seq uint64
	TS  int64
	ID  uint64
	Qty int32
	Fee uint32 // in cents
}

// ordersPerRun is how many orders a run enters. It closes all but the last.
const ordersPerRun = 500

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: orders DIRECTORY|URL")
		os.Exit(2)
	}
	if err := run(context.Background(), os.Args[1], log.New(os.Stdout, "", 0)); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, location string, out *log.Logger) (err error) {
	db, err := connect.Open(ctx, location, connect.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	s, err := open(ctx, db)
	if err != nil {
		return err
	}
	orders, err := store.Bind[order](s)
	if err != nil {
		return err
	}
	state, err := restore(ctx, orders, func(o order) (uint64, bool) { return o.ID, o.Qty > 0 })
	if err != nil {
		return err
	}
	out.Printf("restored %d open orders", len(state))
	next := slices.Max(append(slices.Collect(maps.Keys(state)), 0)) + 1
	if err := trade(ctx, orders, next); err != nil {
		return err
	}
	withFees, err := addFee(ctx, s)
	if err != nil {
		return err
	}
	// Both versions keep appending: the first order gets the default fee.
	next += ordersPerRun
	now := time.Now().UnixNano()
	if _, err := orders.Append(ctx, []order{{TS: now, ID: next, Qty: 20}}); err != nil {
		return err
	}
	if _, err := withFees.Append(ctx, []orderWithFee{{TS: now, ID: next + 1, Qty: 30, Fee: 99}}); err != nil {
		return err
	}
	reports, err := s.Compact(ctx)
	if err != nil {
		return err
	}
	out.Printf("compacted the records below %d", reports[0].Base.Horizon)
	return list(ctx, withFees, out)
}

// open creates the stream unless it exists.
func open(ctx context.Context, db *store.Store) (*store.Stream, error) {
	const name = "open-orders"
	first, err := schema.New(schema.Nanosecond,
		schema.Field{Name: "id", Kind: schema.U64}, schema.Field{Name: "qty", Kind: schema.I32})
	if err != nil {
		return nil, err
	}
	err = db.Create(ctx, name, store.Config{Schema: first, Capacity: 100,
		Compaction: stream.Compaction{Key: "id", Tombstone: "qty == 0"}})
	if err != nil && !errors.Is(err, stream.ErrExists) {
		return nil, err
	}
	return db.Open(ctx, name, store.OpenOptions{Schema: first, MaxStaleness: new(time.Duration)})
}

// restore replays the stream into a map of the open orders.
func restore[T any](ctx context.Context, s store.Typed[T], keyOf func(T) (id uint64, open bool)) (map[uint64]T, error) {
	state := map[uint64]T{}
	for batch, err := range s.Scan(ctx, store.ScanRequest{}) {
		if err != nil {
			return nil, err
		}
		for _, o := range batch {
			if id, open := keyOf(o); open {
				state[id] = o
			} else {
				delete(state, id)
			}
		}
	}
	return state, nil
}

// trade enters orders with the IDs from first on, and closes each one when the next arrives.
func trade(ctx context.Context, orders store.Typed[order], first uint64) error {
	for id := first; id < first+ordersPerRun; id++ {
		batch := []order{{TS: time.Now().UnixNano(), ID: id, Qty: 10}}
		if id > first {
			batch = append(batch, order{TS: batch[0].TS, ID: id - 1})
		}
		if _, err := orders.Append(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// addFee adds the field. In a later run the stream already has it, and Alter does nothing.
func addFee(ctx context.Context, s *store.Stream) (store.Typed[orderWithFee], error) {
	fee := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.U32, Scale: 2}, Default: 25}
	if _, err := s.Alter(ctx, stream.Change{Schema: &schema.Change{Add: []schema.NewField{fee}}}); err != nil {
		return store.Typed[orderWithFee]{}, err
	}
	return store.Bind[orderWithFee](s)
}

func list(ctx context.Context, orders store.Typed[orderWithFee], out *log.Logger) error {
	state, err := restore(ctx, orders, func(o orderWithFee) (uint64, bool) { return o.ID, o.Qty > 0 })
	for _, id := range slices.Sorted(maps.Keys(state)) {
		out.Printf("order %d: %d shares, fee %s", id, state[id].Qty, schema.FormatDecimal(int64(state[id].Fee), 2))
	}
	return err
}
