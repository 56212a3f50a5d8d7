package store_test

import (
	"context"
	"fmt"
	"os"

	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

// Order IDs are stored in the record, so that retention frees them.
func Example_ids() {
	type Order struct {
		Seq           uint64
		TS            int64
		ClientOrderID [24]byte
		Qty           int64
	}
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "ledger-example")
	check(err)
	defer func() { check(os.RemoveAll(dir)) }()
	db, err := local.Open(dir, local.Options{})
	check(err)
	defer func() { check(db.Close()) }()

	id := schema.Field{Name: "client_order_id", Kind: schema.Char24}
	s, err := schema.New(schema.Nanosecond, id, schema.Field{Name: "qty", Kind: schema.I64})
	check(err)
	check(db.Create(ctx, "orders", store.Config{Schema: s}))
	stream, err := db.Open(ctx, "orders", store.OpenOptions{})
	check(err)
	orders, err := store.Bind[Order](stream)
	check(err)

	batch := []Order{{TS: 1, Qty: 3}, {TS: 2, Qty: 5}}
	check(id.PutID(batch[0].ClientOrderID[:], []byte("DESK-20261012-345678")))
	check(id.PutID(batch[1].ClientOrderID[:], []byte("0001")))
	_, err = orders.Append(ctx, batch)
	check(err)

	for found, err := range orders.Scan(ctx, store.ScanRequest{Where: `client_order_id == "0001"`}) {
		check(err)
		for _, order := range found {
			fmt.Printf("%s has the quantity %d\n", id.AppendID(nil, order.ClientOrderID[:]), order.Qty)
		}
	}
	fmt.Println(id.PutID(batch[0].ClientOrderID[:], []byte("DESK-20261012-345678-NEW2")))
	// Output:
	// 0001 has the quantity 5
	// ledger: bad ID: client_order_id: "DESK-20261012-345678-NEW2" has 25 bytes, and char24 holds 24; it needs char32
}
