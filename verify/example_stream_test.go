package verify_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"example.com/ledger/shapes"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// A stream can be checked while its writer is open.
func Example() {
	root, err := os.MkdirTemp("", "ledger")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(root)
	dir := filepath.Join(root, "fills")
	s, err := stream.Create(dir, stream.Options{Schema: shapes.FillSchema()})
	if err != nil {
		log.Fatal(err)
	}
	defer s.Close()
	if _, _, err := s.Append(make([]byte, 3*s.Schema().Width())); err != nil {
		log.Fatal(err)
	}

	report, err := verify.Stream(context.Background(), dir)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("records:", report.Records, "problems:", len(report.Problems))
	// Output: records: 3 problems: 0
}
