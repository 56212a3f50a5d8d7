package main

import (
	"context"
	"fmt"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type order struct {
	TS      int64
	ID      string `ledger:"id,char16"`
	Account string `ledger:"account,dict"`
	Qty     int64
}

// gateway sends 250 orders to data/orders, each as a batch, and is killed. They are a second apart, but a day passes
// before order 100.
func main() {
	ctx := context.Background()
	db, err := local.Open("data", local.Options{})
	check(err)
	orders, err := store.Ensure[order](ctx, db, "orders", store.Config{Capacity: 100})
	check(err)
	producer, err := orders.OpenProducer(ctx, "gateway", store.ProducerOptions{Unique: "account,id", Window: time.Hour})
	check(err)
	for i := range 250 {
		at := time.Unix(int64(1700000000+i), 0)
		if i >= 100 {
			at = at.Add(24 * time.Hour)
		}
		o := order{at.UnixNano(), fmt.Sprint("ORDER-", i), fmt.Sprint("A", i%3), int64(1 + i%3)}
		_, err = producer.Send(ctx, []order{o})
		check(err)
	}
	check(producer.Flush(ctx))
	kill("data/orders", 2)
}
