//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/rig"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

const (
	analysedRecords = 4_000_000
	// servedAnalysts keep the scan slots of one principal full.
	servedAnalysts = 3
)

var heavyQuery = report.Args{"select": "median(qty), stddev(qty), distinct(qty)", "by": "account"}

// analysedStore returns a store that has the stream history. All measurements share it, and add a stream of orders.
var analysedStore = sync.OnceValue(func() string {
	dir := must(filepath.Abs(filepath.Join(workDir, "analysed")))
	db := must(local.Open(dir, local.Options{}))
	history := must(store.Ensure[fill](ctx, db, "history", store.Config{}))
	batch := make([]fill, 50_000)
	for n := int64(0); n < analysedRecords; {
		for i := range batch {
			batch[i] = fill{TS: time.Now(), Account: strconv.FormatInt(n%50, 10), Sym: "ACME", Qty: n * 7919 % 1_000_003}
			n++
		}
		must(history.Append(ctx, batch))
	}
	check(db.Close())
	return dir
})

// newOrder returns the i-th order of a measurement. One in 500 has a new account.
func newOrder(i int) []fill {
	return []fill{{TS: time.Now(), ID: "A-" + strconv.Itoa(i), Account: "A" + strconv.Itoa(i/500), Sym: "ACME", Qty: 1}}
}

func newOrders(db *store.Store, dir string) store.Typed[fill] {
	return must(store.Ensure[fill](ctx, db, filepath.Base(dir), store.Config{Durability: stream.Commit}))
}

// embeddedOrders appends each order on a goroutine of its own, beside each of some kinds of work.
func embeddedOrders(beside ...func(*store.Store) (stop func())) func(string) []time.Duration {
	return func(dir string) []time.Duration {
		db := must(local.Open(analysedStore(), local.Options{}))
		defer db.Close()
		orders := newOrders(db, dir)
		must(orders.Append(ctx, newOrder(-1)))
		for _, start := range beside {
			defer start(db)()
		}
		return arriving(func(i int) func() {
			return func() { must(orders.Append(ctx, newOrder(i))) }
		})
	}
}

// besideLoop is the control for a query. Another process keeps one core busy, and shares nothing with Ledger.
func besideLoop(dir string) []time.Duration {
	g := rig.NewGroup(ctx, must(filepath.Abs(dir)))
	defer func() { check(g.End()) }()
	g.Start("/bin/sh", "-c", "while :; do :; done")
	check(g.Err())
	return embeddedOrders()(dir)
}

// servedOrders sends orders with unique IDs to a server. One in each second is a repeat, which needs a lookup.
func servedOrders(analysts int) func(string) []time.Duration {
	return func(dir string) []time.Duration {
		g := rig.NewGroup(ctx, must(filepath.Abs(dir)))
		defer func() { check(g.End()) }()
		dial := serveAnalysedStore(g)
		db := dial()
		defer db.Close()
		unique := store.ProducerOptions{Unique: "id", Window: 24 * time.Hour}
		gateway := must(newOrders(db, dir).OpenProducer(ctx, "gateway", unique))
		defer gateway.Close()
		first := newOrder(-1)
		must(gateway.Append(ctx, first))
		for range analysts {
			own := dial()
			defer own.Close()
			defer analyse(own)()
		}
		return arriving(func(i int) func() {
			if i%1000 != 500 {
				pending := must(gateway.Send(ctx, newOrder(i)))
				return func() { must(pending.Wait(ctx)) }
			}
			_, err := gateway.Send(ctx, first)
			if !errors.Is(err, store.ErrDuplicate) {
				check(fmt.Errorf("a repeated order is not refused as one: %w", err))
			}
			return func() {}
		})
	}
}

func serveAnalysedStore(g *rig.Group) (dial func() *store.Store) {
	address, options := g.Addresses(1)[0], client.Options{Token: rig.Token}
	g.Write("token", rig.Token)
	g.Start(must(filepath.Abs(*ledgerctl)), "serve", analysedStore(), "--wire", address, "--http", "none",
		"--token-file", "token", "--query-memory", "512MiB")
	g.Await("the server", func() bool {
		c, err := client.Dial(ctx, address, options)
		return err == nil && c.Close() == nil
	})
	check(g.Err())
	return func() *store.Store { return must(client.Dial(ctx, address, options)).Store() }
}

// analyse repeats the heavy query until its result is called.
func analyse(db *store.Store) (stop func()) {
	history := must(db.Open(ctx, "history", store.OpenOptions{}))
	return repeat(func(ctx context.Context) error {
		_, err := history.Query(ctx, "query", heavyQuery)
		return err
	})
}

// rescan reads the history into structs, again and again, until its result is called.
func rescan(db *store.Store) (stop func()) {
	history := must(store.BindByName[fill](must(db.Open(ctx, "history", store.OpenOptions{}))))
	return repeat(func(ctx context.Context) error {
		for _, err := range history.ScanReusing(ctx, store.ScanRequest{}) {
			if err != nil {
				return err
			}
		}
		return nil
	})
}

func repeat(read func(context.Context) error) (stop func()) {
	reading, cancel := context.WithCancel(ctx)
	var work sync.WaitGroup
	work.Go(func() {
		for {
			err := read(reading)
			if reading.Err() != nil {
				return
			}
			check(err)
		}
	})
	return func() {
		cancel()
		work.Wait()
	}
}

// arriving begins an order each millisecond, whether or not the earlier ones have ended, and returns their delays.
// begin returns what waits for the order. The caller sleeps in the kernel, because Go rounds a sleep up.
func arriving(begin func(i int) (wait func())) []time.Duration {
	settle()
	delays := make([]time.Duration, callCount())
	var orders sync.WaitGroup
	start := time.Now()
	for i := range delays {
		due := time.Duration(i) * time.Millisecond
		for time.Since(start) < due {
			rest := syscall.NsecToTimespec(int64(due - time.Since(start)))
			_ = syscall.Nanosleep(&rest, nil) // the loop goes on after a signal
		}
		wait := begin(i)
		orders.Go(func() {
			wait()
			delays[i] = time.Since(start) - due
		})
	}
	orders.Wait()
	return delays
}
