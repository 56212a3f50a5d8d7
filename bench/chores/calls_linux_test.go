package chores

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/report"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

const (
	records = 1000
	symbols = 20
)

type fill struct {
	TS  time.Time
	Px  int64  `ledger:"px,scale=2"`
	Qty int64  `ledger:"qty"`
	ID  string `ledger:"id,char16"`
	Sym string `ledger:"sym,dict"`
}

func fillOf(n int) fill {
	return fill{TS: time.Unix(int64(1e9+n), 0), Px: int64(10_000 + n%997), Qty: int64(1 + n%89), ID: fmt.Sprint("T", n),
		Sym: fmt.Sprint("S", n%symbols)}
}

// openFills returns a new stream or set of fills, in a directory or on a server in this process.
func openFills(b *testing.B, isServed bool, partitions int) store.Typed[fill] {
	root, c := b.TempDir(), store.Config{Partitions: partitions}
	if partitions > 0 {
		c.Key = "sym"
	}
	db := must(connect.Open(b.Context(), root, connect.Options{}))
	typed, fills := must(store.Ensure[fill](b.Context(), db, "fills", c)), make([]fill, records)
	for n := range fills {
		fills[n] = fillOf(n)
	}
	must(typed.Append(b.Context(), fills))
	if isServed {
		must(0, db.Close())
		registry := must(server.OpenRegistry(root, server.RegistryOptions{}))
		s, l := server.New(registry, server.Options{Access: server.NoAuth()}), must(net.Listen("tcp", "127.0.0.1:0"))
		go func() { _ = s.Serve(l) }() // a failure shows in the calls
		b.Cleanup(func() { must(0, errors.Join(s.Shutdown(context.Background()), registry.Close())) })
		db = must(connect.Open(b.Context(), "ledger://"+l.Addr().String(), connect.Options{}))
		typed = must(store.BindByName[fill](must(db.Open(b.Context(), "fills", store.OpenOptions{}))))
	}
	b.Cleanup(func() { must(0, db.Close()) })
	return typed
}

func ownCPU() float64 {
	var usage syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

// againstSQLite compares a call with a statement on the same fills. A round repeats each, and the times are of one.
func againstSQLite(b *testing.B, target float64, calls int, statement func(n int) string, call func(n int)) {
	if _, err := exec.LookPath("sqlite3"); err != nil {
		b.Skip("it needs sqlite3:", err)
	}
	var setup, script strings.Builder
	setup.WriteString(`pragma journal_mode=wal; create table positions(next); insert into positions values (-1);
		create table fills(seq integer primary key, ts, px, qty, id, sym); create index ids on fills(id); begin;`)
	for n := range records {
		f := fillOf(n)
		fmt.Fprintf(&setup, "insert into fills values (%d, %d, %d, %d, '%s', '%s');\n", n, f.TS.Unix(), f.Px, f.Qty, f.ID, f.Sym)
	}
	file := filepath.Join(b.TempDir(), "fills.db")
	run(b, setup.String()+"commit;", "sqlite3", file)
	for n := range calls {
		script.WriteString(statement(n) + ";\n")
	}
	compare(b, target, func() float64 {
		began := ownCPU()
		for n := range calls {
			call(n)
		}
		return (ownCPU() - began) / float64(calls)
	}, func() float64 {
		_, idle := run(b, "select 1 from fills limit 1;", "sqlite3", file)
		_, busy := run(b, "pragma synchronous=full;\n"+script.String(), "sqlite3", file)
		return (busy - idle) / float64(calls)
	})
}

// BenchmarkSmallQuery reads sums of 1,000 records into structs.
func BenchmarkSmallQuery(b *testing.B) {
	const target = 2.5
	type total struct {
		Count int64
		Qty   int64 `ledger:"sum(qty)"`
	}
	type bySymbol struct {
		Sym   string
		Count int64
		Qty   int64 `ledger:"sum(qty)"`
	}
	s := openFills(b, false, 0).Stream()
	b.Run("by-symbol", func(b *testing.B) {
		args := report.Args{"select": "count(), sum(qty)", "by": "sym"}
		statement := func(int) string { return "select sym, count(*), sum(qty) from fills group by sym" }
		againstSQLite(b, target, records, statement, func(int) {
			if got := must(store.Query[bySymbol](b.Context(), s, "query", args)); len(got) != symbols {
				b.Fatalf("got %v", got)
			}
		})
	})
	b.Run("total", func(b *testing.B) {
		args := report.Args{"select": "count(), sum(qty)"}
		statement := func(int) string { return "select count(*), sum(qty) from fills" }
		againstSQLite(b, target, records, statement, func(int) {
			if got := must(store.Query[total](b.Context(), s, "query", args)); got[0].Count != records {
				b.Fatalf("got %v", got)
			}
		})
	})
}

// BenchmarkServedLookup reads one record through a server. The time is that of both sides, and has no target.
func BenchmarkServedLookup(b *testing.B) {
	b.Run("get", func(b *testing.B) {
		s := openFills(b, true, 0).Stream()
		statement := func(n int) string { return fmt.Sprint("select * from fills where seq = ", n) }
		againstSQLite(b, 0, records, statement, func(n int) { must(s.Get(b.Context(), stream.Seq(n))) })
	})
	for _, partitions := range []int{0, 8} {
		b.Run(fmt.Sprint("find/partitions=", partitions), func(b *testing.B) {
			typed := openFills(b, true, partitions)
			statement := func(n int) string { return fmt.Sprintf("select * from fills where id = 'T%d'", n) }
			againstSQLite(b, 0, records, statement, func(n int) {
				want := fillOf(n)
				if got := must(typed.Find(b.Context(), "id", want.ID)); len(got) != 1 || got[0].Sym != want.Sym {
					b.Fatalf("got %v, want %v", got, want)
				}
			})
		})
	}
}

// BenchmarkCommit moves a consumer's position. It has no target.
func BenchmarkCommit(b *testing.B) {
	const commits = 100 // each waits for the disk
	for _, isServed := range []bool{false, true} {
		b.Run(fmt.Sprint("served=", isServed), func(b *testing.B) {
			consumer := must(openFills(b, isServed, 0).Stream().Consumer(b.Context(), "anonymous.reader"))
			at, _, err := consumer.Position(b.Context())
			must(0, err)
			statement := func(n int) string { return fmt.Sprint("update positions set next = ", n) }
			againstSQLite(b, 0, commits, statement, func(n int) {
				if at.Seq = stream.Seq(n); n == 0 {
					must(0, consumer.Reset(b.Context(), 0))
					return
				}
				must(0, consumer.Commit(b.Context(), at))
			})
		})
	}
}
