// Package live measures one account's position and open orders just after an append, in a program and through a
// server. The peers are SQLite with live tables, and a Get of one record. Each result is compared with SQLite's.
//
//	CGO_ENABLED=1 go test ./live -run - -bench . -benchtime 5000x
//
// Without cgo, SQLite is its translation to Go, which is slower.
package live

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

var histories = flag.String("reports", "1000000,4000000", "the sizes of the history")

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// openHistory returns a stream with the first reports of a desk, in a directory or on a server in this process.
func openHistory(b *testing.B, d *desk, size int, isServed bool) store.Typed[report] {
	root, c := b.TempDir(), store.Config{Durability: stream.Os}
	db := must(connect.Open(b.Context(), root, connect.Options{}))
	reports, batch := must(store.Ensure[report](b.Context(), db, "reports", c)), make([]report, 1000)
	for range size / len(batch) {
		for i := range batch {
			batch[i] = d.next()
		}
		must(reports.Append(b.Context(), batch))
	}
	if isServed {
		must(0, db.Close())
		registry := must(server.OpenRegistry(root, server.RegistryOptions{}))
		s := server.New(registry, server.Options{Access: server.TokenAccess("bench")})
		l := must(net.Listen("tcp", "127.0.0.1:0"))
		go func() { _ = s.Serve(l) }() // a failure shows in the calls
		b.Cleanup(func() { must(0, errors.Join(s.Shutdown(context.Background()), registry.Close())) })
		db = must(connect.Open(b.Context(), "ledger://"+l.Addr().String(),
			connect.Options{Client: client.Options{Token: "bench"}}))
		reports = must(store.Ensure[report](b.Context(), db, "reports", c))
	}
	b.Cleanup(func() { must(0, db.Close()) })
	return reports
}

// timings have the times of calls, by their name.
type timings map[string][]time.Duration

func timed[T any](t timings, name string, call func() T) T {
	began := time.Now()
	result := call()
	t[name] = append(t[name], time.Since(began))
	return result
}

func (t timings) percentile(name string, percent int) float64 {
	slices.Sort(t[name])
	return float64(t[name][len(t[name])*percent/100]) / float64(time.Microsecond)
}

// A question asks Ledger and SQLite about the account of a report, and returns a number that both must give.
type question struct {
	ledger func(context.Context, *store.Live, report) int64
	sqlite func(*liveTables, report) int64
}

var questions = map[string]question{
	"position": {
		func(ctx context.Context, live *store.Live, r report) int64 {
			quantity, _ := must(live.Position(ctx, r.Account, r.Market)).Quantity.Int64()
			return quantity
		},
		(*liveTables).position,
	},
	"orders": {
		func(ctx context.Context, live *store.Live, r report) int64 {
			return int64(len(must(live.OpenOrders(ctx, r.Account))))
		},
		func(t *liveTables, r report) int64 { return int64(len(t.openOrders(r.Account))) },
	},
}

// BenchmarkLive reports medians. The targets are 20 µs and SQLite's time for a position, 40 µs and a fifth of SQLite's
// time for the orders, and through a server twice the time of a Get.
func BenchmarkLive(b *testing.B) {
	for size := range strings.SplitSeq(*histories, ",") {
		for _, isServed := range []bool{false, true} {
			name := fmt.Sprintf("reports=%s/served=%t/driver=%s", size, isServed, sqliteDriver)
			b.Run(name, func(b *testing.B) {
				d := newDesk()
				reports := openHistory(b, d, must(strconv.Atoi(size)), isServed)
				for _, name := range []string{"position", "orders"} {
					b.Run(name, func(b *testing.B) { measure(b, d, reports, questions[name]) })
				}
			})
		}
	}
}

func measure(b *testing.B, d *desk, reports store.Typed[report], q question) {
	ctx, t, tables := b.Context(), timings{}, newLiveTables(b, d)
	live := must(reports.Stream().Live(ctx))
	timed(t, "first", func() int64 { return q.ledger(ctx, live, d.open[0]) })
	sum := int64(0)
	for b.Loop() {
		r := d.next()
		must(reports.Append(ctx, []report{r}))
		got := timed(t, "ledger", func() int64 { return q.ledger(ctx, live, r) })
		timed(t, "get", func() []byte { return must(reports.Stream().Get(ctx, 0)) })
		tables.take(r)
		if want := timed(t, "sqlite", func() int64 { return q.sqlite(tables, r) }); got != want {
			b.Fatalf("after %v, Ledger has %d and SQLite %d", r, got, want)
		}
		sum += max(got, -got)
	}
	median := t.percentile("ledger", 50)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median, "µs")
	b.ReportMetric(t.percentile("ledger", 99), "p99-µs")
	b.ReportMetric(t.percentile("first", 0)/1000, "first-ms")
	b.ReportMetric(t.percentile("sqlite", 50), "sqlite-µs")
	b.ReportMetric(median/t.percentile("sqlite", 50), "x-sqlite")
	b.ReportMetric(median/t.percentile("get", 50), "x-get")
	b.ReportMetric(float64(sum)/float64(b.N), "mean-answer")
}
