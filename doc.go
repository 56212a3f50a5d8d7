// Package ledger is the overview of Ledger, a journal engine for orders, fills and other fixed-width records.
// Ledger appends records durably, keeps them in columnar files, and queries them in place.
//
// A program starts with two packages, and this is not one of them:
//
//   - example.com/ledger/store has the API.
//   - example.com/ledger/store/local opens a directory. For a server, a cluster or a stream with a bucket, import
//     example.com/ledger/store/connect instead, and run go mod tidy again. Only the call to Open changes.
//
// It also imports example.com/ledger/stream to test for errors, and example.com/ledger/report to give a query
// arguments.
//
// # Basics
//
// There are only a few types to learn, all in package store:
//
//   - A Store is an open location. It holds streams by name.
//   - A Typed is a stream of your own struct. Ensure creates or checks it, Rebuild restores a program's state at
//     its start, Append writes, Scan reads a range, and Consume follows the stream from a stored position.
//   - A Config has the settings of a new stream, such as its durability. The zero value syncs every append.
//   - A Producer appends without waiting, and stores each batch exactly once.
//   - A Stream is the same stream without a struct. It is used for queries and maintenance.
//
// This program journals three fills, and prints the position after each:
//
//	package main
//
//	import (
//		"context"
//		"fmt"
//		"log"
//		"time"
//
//		"example.com/ledger/shapes"
//		"example.com/ledger/store"
//		"example.com/ledger/store/local"
//	)
//
//	type Fill struct {
//		TS       time.Time
//		Account  string `ledger:"account,dict"` // text that repeats
//		Symbol   string `ledger:"symbol,dict"`
//		Side     shapes.Side
//		Price    int64 `ledger:"price,scale=2"` // 1050 means 10.50
//		Quantity int64
//	}
//
//	func check(err error) {
//		if err != nil {
//			log.Fatal(err)
//		}
//	}
//
//	func main() {
//		ctx := context.Background()
//		db, err := local.Open("data", local.Options{})
//		check(err)
//		defer db.Close()
//		fills, err := store.Ensure[Fill](ctx, db, "fills", store.Config{}) // creates or checks the stream
//		check(err)
//		live, err := fills.Stream().Live(ctx)
//		check(err)
//		for _, side := range []shapes.Side{shapes.Buy, shapes.Buy, shapes.Sell} {
//			fill := Fill{TS: time.Now(), Account: "alice", Symbol: "ACME", Side: side, Price: 10_50, Quantity: 100}
//			_, err := fills.Append(ctx, []Fill{fill}) // returns when the fill is on disk
//			check(err)
//			position, err := live.Position(ctx, "alice", "ACME")
//			check(err)
//			fmt.Println("alice has", position.Quantity)
//		}
//	}
//
// # Caveats
//
//   - Records are never updated. To change one, append a correction. Only retention and compaction remove records,
//     and both are off by default.
//   - A record has a sequence number, a time and up to 16 fields, in at most 512 bytes. A field is an integer, a
//     decimal, an ID of up to 64 bytes, or the code of a dictionary string of up to 256 bytes. There is no free
//     text, and a value that does not fit is an error.
//   - A decimal is a scaled integer. With scale=2, 6412350 means 64123.50. A float is stored as such a decimal.
//     Prefer integers for money, because sums of floats are not exact.
//   - In a directory, one process at a time writes to a stream, and any number read it. A second writer fails at
//     its first Append. Writers in several processes need a server.
//   - Each Append waits for the disk by default. For throughput, append batches or use a Producer.
//   - An append that fails may have been stored, for example if its context ended, so do not simply repeat it.
//     A Producer resends by itself, and after a restart its Last returns the last record that it stored.
//   - Sealed files are mapped into memory. Use a local file system, and do not copy a directory that is being
//     written: use local.Backup.
//
// # Packages
//
// For programs:
//
//	store          streams of your own structs, at every location
//	store/local    opens a directory
//	store/connect  opens a directory, a server or a cluster
//	store/audit    tamper evidence
//	replay         a state machine from one stream to another, exactly once
//	report         the names and arguments of queries
//	importer       imports FIX logs, CSV, JSON, Parquet and venue files
//	shapes         ready-made records for orders, fills and quotes
//
// The engine. Package store uses its options and errors. Call it directly only for the lowest latency, or to read
// columns in place:
//
//	stream      one stream in one directory; the errors of every location
//	schema      the fields of a record
//	segment     the sealed, columnar files
//	dictionary  the strings that codes stand for
//	partition   one set of records spread over several streams
//	query       filters, aggregates and joins
//	retention   the policies that drop old segments
//	verify      checks and repairs files without opening the stream
//
// The parts of the program ledgerctl, for those who build their own server or tool:
//
//	server, cluster  a server, and its replication with Raft
//	client           the client below store/connect
//	wire             the errors of a server
//	tier             segments in a bucket
//	evidence         signed checkpoints and proofs
//	control          requests to the process that writes a stream
//	metrics          the engine's metrics for Prometheus
//	arrow            records as Arrow batches
//
// This package itself has [Version], and [Tape], which merges snapshots of the engine by time. The manual starts at
// docs/README.md.
package ledger
