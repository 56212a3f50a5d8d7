package main

import (
	"context"
	"fmt"

	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type quote struct {
	TS  int64
	Sym string `ledger:"sym,dict"`
}

// symbols appends ten records to data/quotes, each with a new string, and is killed. A writer that keeps adding strings
// stores even a small dictionary in the indexed form.
func main() {
	ctx := context.Background()
	db, err := local.Open("data", local.Options{})
	check(err)
	quotes, err := store.Ensure[quote](ctx, db, "quotes", store.Config{Capacity: 4})
	check(err)
	for i := range int64(10) {
		_, err = quotes.Append(ctx, []quote{{(1700000000 + i) * 1e9, fmt.Sprint("SYM", i)}})
		check(err)
	}
	kill("data/quotes", 2)
}
