// Engine uses the storage engine alone. It appends fills, reopens the stream, computes a volume-weighted average price
// (VWAP) on columns, drops old segments and verifies the files.
//
//	go run ./examples/engine data/engine
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"math/big"
	"os"

	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// priceScale is the number of decimals of a price: 10000 means 100.00.
const priceScale = 2

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: engine NEW-DIRECTORY")
	}
	if err := run(os.Args[1], os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func run(dir string, out io.Writer) error {
	if err := write(dir); err != nil {
		return err
	}
	s, err := stream.Open(dir, stream.OpenOptions{}) // replays the write-ahead log, as after a crash
	if err != nil {
		return err
	}
	defer s.Close()

	price, err := vwap(s, 500, 700)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, "VWAP of times [500, 700):", schema.FormatDecimal(price, priceScale))

	dropped, err := s.Retain(retention.Policy{KeepRecords: 500}, false) // unlinks whole files
	if err != nil {
		return err
	}
	for _, d := range dropped {
		fmt.Fprintf(out, "dropped records [%d, %d)\n", d.First, d.End)
	}

	report, err := verify.Stream(context.Background(), dir)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "verified %d records and %d sealed segments: ok is %t\n", report.Records, report.Segments, report.OK)
	return nil
}

// write appends 1,000 fills. The stream rolls after every 300, so the last 100 are only in the write-ahead log.
func write(dir string) (err error) {
	fields, err := shapes.Scaled("fill", priceScale, 0)
	if err != nil {
		return err
	}
	s, err := stream.Create(dir, stream.Options{Schema: fields, Capacity: 300, Durability: stream.Commit})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	fills, err := stream.Bind[shapes.Fill](s)
	if err != nil {
		return err
	}
	batch := make([]shapes.Fill, 50)
	for first := 0; first < 1000; first += len(batch) {
		for i := range batch {
			n := int32(first + i)
			batch[i] = shapes.Fill{TS: int64(n), Px: 100_00 + n, Qty: 1 + n%4}
		}
		if _, _, err := fills.Append(batch); err != nil { // returns when the batch is on disk
			return err
		}
	}
	return nil
}

// vwap returns the average price in the steps of px, rounded down, of the fills with from <= ts < to.
func vwap(s *stream.Stream, from, to int64) (int64, error) {
	snapshot, err := s.Snapshot()
	if err != nil {
		return 0, err
	}
	defer snapshot.Close()
	// With eight decimals each, a single price times a quantity overflows an int64.
	var value, volume big.Int
	for batch, err := range snapshot.TimeRange(from, to) { // skips other segments by their headers
		if err != nil {
			return 0, err
		}
		px, pxErr := segment.ColumnOf[int32](batch.Segment(), "px")
		qty, qtyErr := segment.ColumnOf[int32](batch.Segment(), "qty")
		if err := errors.Join(pxErr, qtyErr); err != nil {
			return 0, err
		}
		for i := range batch.Len() {
			price, size := big.NewInt(int64(px.At(i))), big.NewInt(int64(qty.At(i)))
			value.Add(&value, price.Mul(price, size))
			volume.Add(&volume, size)
		}
	}
	if volume.Sign() == 0 {
		return 0, errors.New("no fills in the range")
	}
	return value.Div(&value, &volume).Int64(), nil
}
