package ledger_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

// Example_embed is the program of the README and of the package comment. internal/testkit/tidy compares them.
func Example_embed() {
	dir, err := os.MkdirTemp("", "ledger")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	defer chdir(dir)()

	type Direction int8

	const (
		Bought Direction = 1
		Sold   Direction = -1
	)

	type Fill struct {
		Done    time.Time `ledger:"ts"`
		OrderID string    `ledger:"order_id,char24"`      // text that does not repeat
		Market  string    `ledger:"symbol,dict"`          // text that repeats
		Way     Direction `ledger:"side,buy=1,sell=-1"`   // your own codes
		Cents   int64     `ledger:"price,scale=2"`        // 1050 means 10.50
		Coins   float64   `ledger:"size,scale=8"`         // stored exactly, or refused
		Fee     *int64    `ledger:"fee,scale=2,null=min"` // may be absent
	}

	type Position struct {
		Sym      string
		Quantity float64
	}

	ctx := context.Background()
	db, err := local.Open("data", local.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	fills, err := store.Ensure[Fill](ctx, db, "fills", store.Config{}) // creates or checks the stream
	if err != nil {
		log.Fatal(err)
	}
	traded := []Fill{
		{Done: time.Now(), OrderID: "A-17", Market: "BTC-USD", Way: Bought, Cents: 64123_50, Coins: 1.5},
		{Done: time.Now(), OrderID: "A-18", Market: "BTC-USD", Way: Sold, Cents: 64125_50, Coins: 0.25},
	}
	if _, err := fills.Append(ctx, traded); err != nil { // returns when the fills are on disk
		log.Fatal(err)
	}
	positions, err := store.Query[Position](ctx, fills.Stream(), "positions", nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%+v\n", positions)
	// Output:
	// [{Sym:BTC-USD Quantity:1.25}]
}

// chdir enters dir and returns what leaves it again.
func chdir(dir string) (leave func()) {
	before, err := os.Getwd()
	if err != nil {
		log.Fatal(err)
	}
	if err := os.Chdir(dir); err != nil {
		log.Fatal(err)
	}
	return func() {
		if err := os.Chdir(before); err != nil {
			log.Fatal(err)
		}
	}
}
