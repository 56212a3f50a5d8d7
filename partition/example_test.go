package partition_test

import (
	"fmt"
	"log"
	"os"
	"path/filepath"

	"example.com/ledger/partition"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Fills are spread over partitions by their symbol, and read back as one, by time.
func Example() {
	dir, err := os.MkdirTemp("", "")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	s, err := partition.Create(filepath.Join(dir, "fills"), partition.Options{Partitions: 4, Key: "sym",
		Options: stream.Options{Schema: shapes.FillSchema()}})
	if err != nil {
		log.Fatal(err)
	}
	defer s.Close()
	for _, fill := range []shapes.Fill{{TS: 1, Sym: 1, Px: 100, Qty: 5}, {TS: 2, Sym: 2, Px: 200, Qty: 1}, {TS: 3, Sym: 1, Px: 101, Qty: 2}} {
		i := partition.Of(uint64(fill.Sym), s.Len())
		fills, err := stream.Bind[shapes.Fill](s.Partition(i))
		if err != nil {
			log.Fatal(err)
		}
		seq, _, err := fills.Append([]shapes.Fill{fill})
		if err != nil {
			log.Fatal(err)
		}
		if fill.TS == 3 {
			fmt.Println("the third fill is record", partition.ID{Partition: i, Seq: seq})
		}
	}

	snap, err := s.Snapshot()
	if err != nil {
		log.Fatal(err)
	}
	defer snap.Close()
	for e, err := range snap.Records() {
		if err != nil {
			log.Fatal(err)
		}
		fill, err := stream.RecordOf[shapes.Fill](s.Schema(), e.Record)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(e.Time, fill.Sym, fill.Px, fill.Qty)
	}
	// Output:
	// the third fill is record 3:1
	// 1 1 100 5
	// 2 2 200 1
	// 3 1 101 2
}
