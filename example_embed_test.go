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

	type Fill struct {
		TS      time.Time
		ClOrdID string `ledger:"client_order_id,char24"`
		Symbol  string `ledger:"symbol,dict=u16"`
		Price   int64  `ledger:"price,scale=2"`
		Size    int64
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
		{TS: time.Now(), ClOrdID: "A-17", Symbol: "BTC-USD", Price: 64123_50, Size: 3},
		{TS: time.Now(), ClOrdID: "A-18", Symbol: "BTC-USD", Price: 64125_50, Size: 1},
	}
	if _, err := fills.Append(ctx, traded); err != nil { // returns when the fills are on disk
		log.Fatal(err)
	}
	for batch, err := range fills.Scan(ctx, store.ScanRequest{Where: `symbol == "BTC-USD"`}) {
		if err != nil {
			log.Fatal(err)
		}
		for _, f := range batch {
			fmt.Println(f.ClOrdID, f.Symbol, f.Price, f.Size)
		}
	}
	// Output:
	// A-17 BTC-USD 6412350 3
	// A-18 BTC-USD 6412550 1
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
