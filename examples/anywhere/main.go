// Command anywhere appends, consumes and queries fills. Only its argument decides where they are:
//
//	go run ./examples/anywhere data/anywhere
//	go run ./examples/anywhere ledger://127.0.0.1:7481
//	go run ./examples/anywhere ledger://node1:7481,node2:7481,node3:7481
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: anywhere DIRECTORY|URL")
		os.Exit(2)
	}
	if err := run(context.Background(), os.Args[1], log.New(os.Stdout, "", 0)); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, location string, out *log.Logger) (err error) {
	db, err := connect.Open(ctx, location, connect.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()

	const name = "anywhere-example"
	config := store.Config{Schema: shapes.FillSchema(), Partitions: 2, Key: "sym"}
	if err := db.Create(ctx, name, config); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Remove(ctx, name)) }()

	// With a staleness of 0, even a cluster's follower returns this program's own appends.
	s, err := db.Open(ctx, name, store.OpenOptions{Schema: config.Schema, MaxStaleness: new(time.Duration)})
	if err != nil {
		return err
	}
	if err := trade(ctx, s, out); err != nil {
		return err
	}
	table, err := s.Query(ctx, "query", report.Args{"select": "sum(qty), vwap(px,qty)", "by": "sym"})
	if err != nil {
		return err
	}
	for _, row := range table.Rows {
		out.Printf("%s: %s shares at %s", row[0], row[1], row[2])
	}
	return nil
}

// trade appends three fills, and reads them back as the consumer "risk".
func trade(ctx context.Context, s *store.Stream, out *log.Logger) error {
	fills, err := store.Bind[shapes.Fill](s)
	if err != nil {
		return err
	}
	codes, err := s.Intern(ctx, "sym", "AAPL", "MSFT")
	if err != nil {
		return err
	}
	now, aapl, msft := time.Now().UnixNano(), uint16(codes[0]), uint16(codes[1])
	batch := []shapes.Fill{
		{TS: now, Sym: aapl, Px: 190_00, Qty: 100},
		{TS: now + 1, Sym: msft, Px: 410_50, Qty: 20},
		{TS: now + 2, Sym: aapl, Px: 191_00, Qty: 300},
	}
	if _, err := fills.Append(ctx, batch); err != nil {
		return err
	}
	left := len(batch)
	for received, err := range fills.Consume(ctx, "risk", store.ConsumeOptions{}) {
		if errors.Is(err, stream.ErrRewound) { // after a restore or a power loss, the loop continues with the new fills
			log.Print(err)
			continue
		}
		if err != nil {
			return err
		}
		for _, fill := range received {
			out.Printf("risk: %d shares", fill.Qty)
		}
		if left -= len(received); left == 0 {
			break
		}
	}
	return nil
}
