package main

import (
	"context"
	"os"

	"example.com/ledger/migrate"
)

// migration DIR NEW starts a migration and is killed after the first segment.
func main() {
	_, err := migrate.Run(context.Background(), os.Args[1], os.Args[2], migrate.Options{
		Capacity: 128,
		Progress: func(_, _ uint64) { kill(os.Args[2], 1) },
	})
	check(err)
}
