package ledger_test

import (
	"fmt"
	"log"
	"os"
	"time"

	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Example_embed is the README's example: internal/testkit/tidy compares the two.
func Example_embed() {
	dir, err := os.MkdirTemp("", "ledger")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	defer chdir(dir)()

	s, err := stream.Create("fills", stream.Options{Schema: shapes.FillSchema()})
	if err != nil {
		log.Fatal(err)
	}
	defer s.Close()
	fills, err := stream.Bind[shapes.Fill](s) // a fill's memory is the record: nothing is encoded
	if err != nil {
		log.Fatal(err)
	}
	first, end, err := fills.Append([]shapes.Fill{{TS: time.Now().UnixNano(), Px: 6412350, Qty: 3}})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("records [%d, %d) are on disk\n", first, end)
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
