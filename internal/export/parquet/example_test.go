package parquet_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"

	"example.com/ledger/internal/export/parquet"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func Example() {
	root, err := os.MkdirTemp("", "parquet")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(root)
	s, err := stream.Create(filepath.Join(root, "fills"), stream.Options{Schema: shapes.FillSchema()})
	if err != nil {
		panic(err)
	}
	defer s.Close()
	fills, err := stream.Bind[shapes.Fill](s)
	if err != nil {
		panic(err)
	}
	if _, _, err := fills.Append([]shapes.Fill{{TS: 1, Px: 6412350, Qty: 3}}); err != nil {
		panic(err)
	}
	v, err := s.Snapshot()
	if err != nil {
		panic(err)
	}
	defer v.Close()
	var file bytes.Buffer
	w, err := parquet.NewWriter(&file, v.Schema(), parquet.Options{Columns: []string{"seq", "px"}})
	if err != nil {
		panic(err)
	}
	for batch, err := range v.Range(v.First(), v.End()) {
		if err != nil {
			panic(err)
		}
		if err := w.Write(batch.Segment(), nil); err != nil {
			panic(err)
		}
	}
	if err := w.Close(); err != nil {
		panic(err)
	}
	fmt.Printf("%s … %[1]s\n", file.Bytes()[:4])
	// Output: PAR1 … PAR1
}
