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

// Example_embed is the README's example: internal/testkit/tidy compares the two.
func Example_embed() {
	dir, err := os.MkdirTemp("", "ledger")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	defer chdir(dir)()

	ctx := context.Background()
	type Fill struct {
		TS      time.Time
		ClOrdID string `ledger:"client_order_id,char24"`
		Sym     string `ledger:"sym,dict=u16"`
		Px      int64  `ledger:"px,scale=2"`
		Qty     int64
	}
	db, err := local.Open("data", local.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	fills, err := store.Ensure[Fill](ctx, db, "fills", store.Config{}) // creates or checks the stream
	if err != nil {
		log.Fatal(err)
	}
	done, err := fills.Append(ctx, []Fill{{TS: time.Now(), ClOrdID: "A-17", Sym: "BTC-USD", Px: 64123_50, Qty: 3}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("records [%d, %d) are on disk\n", done[0].First, done[0].End)
	// Output: records [0, 1) are on disk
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
