// Package embedding measures what package store and package replay cost a program, in alternating runs:
//
//	go test ./embedding -run - -bench . -benchtime 21x
package embedding

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// An ordinaryFill has two dictionary strings, an ID and a time.Time.
type ordinaryFill struct {
	Seq     uint64
	TS      time.Time
	Px      int64  `ledger:"px,scale=8"`
	Qty     int64  `ledger:"qty,scale=8"`
	ClOrdID string `ledger:"client_order_id,char24"`
	Account string `ledger:"account,dict=u32"`
	Sym     string `ledger:"sym,dict=u16"`
	Side    shapes.Side
}

// A recordFill is laid out as the record of an ordinaryFill.
type recordFill struct {
	Seq           uint64
	TS            int64
	Px            int64 `ledger:"px,scale=8"`
	Qty           int64 `ledger:"qty,scale=8"`
	ClientOrderID [24]byte
	Account       uint32
	Sym           uint16
	Side          shapes.Side
	_             byte
}

const (
	batchSize = 256
	batches   = 16 // that differ, and are appended in turn
	rounds    = 1024
)

// fills returns the same fills in both forms, of 1,000 accounts and 500 symbols in random order.
func fills() (ordinary []ordinaryFill, records []recordFill) {
	rng, start := rand.New(rand.NewPCG(1, 2)), time.Now()
	for i := range batchSize * batches {
		account, sym := 1+rng.IntN(1000), 1+rng.IntN(500)
		f := ordinaryFill{TS: start.Add(time.Duration(i)), Px: rng.Int64N(1e12), Qty: rng.Int64N(1e10),
			ClOrdID: fmt.Sprintf("DESK-20261012-%06d", i), Account: fmt.Sprintf("ACCT-%05d", account),
			Sym: fmt.Sprintf("S%d-USD", sym)}
		r := recordFill{TS: f.TS.UnixNano(), Px: f.Px, Qty: f.Qty, Account: uint32(account), Sym: uint16(sym)}
		copy(r.ClientOrderID[:], f.ClOrdID)
		ordinary, records = append(ordinary, f), append(records, r)
	}
	return ordinary, records
}

// rate returns the millions of records that add takes in a second, and the allocations for each record. The first
// round is not counted: it gives the strings their codes.
func rate[T any](values []T, add func([]T)) (millions, allocations float64) {
	var before, after runtime.MemStats
	var began time.Time
	for round := range 1 + rounds {
		if round == 1 {
			runtime.ReadMemStats(&before)
			began = time.Now()
		}
		for i := range batches {
			add(values[i*batchSize:][:batchSize])
		}
	}
	took := time.Since(began)
	runtime.ReadMemStats(&after)
	const records = rounds * batches * batchSize
	return records / took.Seconds() / 1e6, float64(after.Mallocs-before.Mallocs) / records
}

func throughStore[T any](b *testing.B, values []T) (millions, allocations float64) {
	dir, ctx := b.TempDir(), b.Context()
	defer func() { must(0, os.RemoveAll(dir)) }()
	db := must(local.Open(dir, local.Options{}))
	defer func() { must(0, db.Close()) }()
	typed := must(store.Ensure[T](ctx, db, "fills", store.Config{Durability: stream.Os}))
	return rate(values, func(batch []T) { must(typed.Append(ctx, batch)) })
}

func throughEngine(b *testing.B, values []recordFill) float64 {
	dir := b.TempDir()
	defer func() { must(0, os.RemoveAll(dir)) }()
	db := must(local.Open(dir, local.Options{}))
	must(store.Ensure[recordFill](b.Context(), db, "fills", store.Config{Durability: stream.Os}))
	must(0, db.Close())
	s := must(stream.Open(filepath.Join(dir, "fills"), stream.OpenOptions{}))
	defer func() { must(0, s.Close()) }()
	typed := must(stream.Bind[recordFill](s))
	millions, _ := rate(values, func(batch []recordFill) {
		_, _, err := typed.Append(batch)
		must(0, err)
	})
	return millions
}

// BenchmarkStructs appends the same 64-byte records to an Os stream through stream.Bind, through package store, and
// from ordinary structs.
func BenchmarkStructs(b *testing.B) {
	ordinary, records := fills()
	var engine, laidOut, converted, allocations measure.Series
	for b.Loop() {
		engine = append(engine, throughEngine(b, records))
		millions, _ := throughStore(b, records)
		laidOut = append(laidOut, millions)
		millions, each := throughStore(b, ordinary)
		converted, allocations = append(converted, millions), append(allocations, each)
	}
	b.ReportMetric(engine.Median(), "bind-Mrec/s")
	b.ReportMetric(measure.Ratios(laidOut, engine).Median(), "store/bind")
	b.ReportMetric(measure.Ratios(converted, laidOut).Median(), "ordinary/store")
	b.ReportMetric(allocations.Median(), "allocs/record")
}
