package main

import (
	"context"
	"os"

	"example.com/ledger/tier"
)

// tail DIR uploads a stream's sealed segments and its unsealed records.
func main() {
	t, _, err := tier.OpenStream(os.Args[1], tier.Options{})
	check(err)
	_, err = t.Upload(context.Background())
	check(err)
	_, err = t.ShipTail(context.Background())
	check(err)
}
