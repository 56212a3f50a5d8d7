// Command program appends and consumes in the directory that its argument names. A test measures its size.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type fill struct {
	TS  time.Time
	Sym string `ledger:",dict"`
	Qty int64
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	ctx := context.Background()
	db := must(local.Open(os.Args[1], local.Options{}))
	fills := must(store.Ensure[fill](ctx, db, "fills", store.Config{}))
	must(fills.Append(ctx, []fill{{time.Now(), "BTC-USD", 3}}))
	for batch, err := range fills.Consume(ctx, "risk", store.ConsumeOptions{Where: `sym == "BTC-USD"`}) {
		fmt.Println(must(batch, err)[0].Qty)
		break
	}
	must(0, db.Close())
}
