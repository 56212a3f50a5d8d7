//go:build linux

package main

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

type fill struct {
	TS          time.Time
	ID          string `ledger:"id,char24"`
	Px          int64  `ledger:"px,scale=2"`
	Qty         int64
	Account     string `ledger:"account,dict=u32"`
	Sym         string `ledger:"sym,dict=u16"`
	Side, Flags uint8
}

var ctx = context.Background()

// A journal is a stream that makes up its own fills.
type journal struct {
	store.Typed[fill]
	batch []fill
	count int64
}

func newJournal(db *store.Store, name string, batch int, c store.Config) *journal {
	j := &journal{Typed: must(store.Ensure[fill](ctx, db, name, c)), batch: make([]fill, batch)}
	j.append() // stores the strings
	return j
}

func (j *journal) next(at time.Time) []fill {
	for i := range j.batch {
		j.count++
		id := strconv.FormatInt(1e15+j.count, 10)
		j.batch[i] = fill{TS: at, ID: id, Px: j.count % 9973, Qty: j.count % 500, Account: "DESK", Sym: "ACME"}
	}
	return j.batch
}

func (j *journal) append() { must(j.Append(ctx, j.next(time.Now()))) }

// A neighbour prepares other work of the same program, and returns a step that is repeated.
type neighbour func(db *store.Store, dir string) (step func())

func embedded(batch int, beside neighbour) func(string) []time.Duration {
	return func(dir string) []time.Duration {
		db := must(local.Open(dir, local.Options{Stream: stream.OpenOptions{OnEvent: func(stream.Event) {}}}))
		defer db.Close()
		orders := newJournal(db, "orders", batch, store.Config{Durability: stream.Commit})
		step := func() { time.Sleep(*lasts / 10) }
		if beside != nil {
			step = beside(db, dir)
		}
		settle()
		orders.append()
		var work sync.WaitGroup
		var done atomic.Bool
		work.Go(func() {
			for !done.Load() {
				step()
			}
		})
		delays := scheduled(func(int) { orders.append() })
		done.Store(true)
		work.Wait()
		return delays
	}
}

// busyStream appends 250,000 records per second, and drops old ones.
func busyStream(db *store.Store, _ string) func() {
	c := store.Config{Durability: stream.Sealed, Retention: retention.Policy{KeepRecords: 500_000}}
	quotes := newJournal(db, "quotes", 500, c)
	ticks := time.Tick(2 * time.Millisecond)
	return func() {
		<-ticks
		quotes.append()
	}
}

// history has three million records at the default length of a measurement.
func history(db *store.Store) *journal {
	j := newJournal(db, "history", 500, store.Config{Durability: stream.Sealed})
	for range callCount() {
		j.append()
	}
	return j
}

func backups(db *store.Store, dir string) func() {
	history(db)
	return func() {
		copies := must(os.MkdirTemp(dir, "backup"))
		must(stream.Backup(ctx, filepath.Join(dir, "history"), filepath.Join(copies, "history")))
	}
}

func queries(db *store.Store, _ string) func() {
	s := history(db).Stream()
	return func() { must(s.Query(ctx, "query", report.Args{"select": "vwap(px,qty), median(px)", "by": "qty"})) }
}
