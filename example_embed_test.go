package ledger_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Example_embed is the program of the README and of the package comment. internal/testkit/tidy compares them.
func Example_embed() {
	dir, err := os.MkdirTemp("", "ledger")
	check(err)
	defer os.RemoveAll(dir)
	defer chdir(dir)()

	type Fill struct {
		TS       time.Time
		Account  string `ledger:"account,dict"` // text that repeats
		Symbol   string `ledger:"symbol,dict"`
		Side     shapes.Side
		Price    int64 `ledger:"price,scale=2"` // 1050 means 10.50
		Quantity int64
	}

	ctx := context.Background()
	db, err := local.Open("data", local.Options{})
	check(err)
	defer db.Close()
	fills, err := store.Ensure[Fill](ctx, db, "fills", store.Config{}) // creates or checks the stream
	check(err)
	live, err := fills.Stream().Live(ctx)
	check(err)
	for _, side := range []shapes.Side{shapes.Buy, shapes.Buy, shapes.Sell} {
		fill := Fill{TS: time.Now(), Account: "alice", Symbol: "ACME", Side: side, Price: 10_50, Quantity: 100}
		_, err := fills.Append(ctx, []Fill{fill}) // returns when the fill is on disk
		check(err)
		position, err := live.Position(ctx, "alice", "ACME")
		check(err)
		fmt.Println("alice has", position.Quantity)
	}
	// Output:
	// alice has 100
	// alice has 200
	// alice has 100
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
