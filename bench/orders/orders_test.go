// Package orders measures the list of open orders on a long history, against DuckDB's query for the last status of each
// order. It needs the program duckdb.
//
//	go test ./orders -run - -bench . -benchtime 5x
package orders

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

var orders = flag.Int("orders", 20_000_000, "in the history; each has two records, unless it is one of the 1,000 open")

const (
	open    = 1000
	working = 500       // an order is filled or cancelled after so many others have been entered
	memory  = 128 << 20 // a server's default for one query
)

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// report returns the record of a step. Even steps enter an order, and odd ones end an earlier one.
func report(step int) (e shapes.Execution, exists bool) {
	order, kind := step/2, shapes.New
	if step%2 == 1 {
		order, kind = order-working, []shapes.Kind{shapes.Execute, shapes.Cancel}[order%2]
	}
	staysOpen := kind != shapes.New && order%(*orders/open) == 0
	e = shapes.Execution{TS: int64(step), Px: 10, Qty: 100, Account: uint32(1 + order%100), Sym: uint32(1 + order%500),
		Session: 1, Day: uint32(1 + order/1_000_000), Kind: kind}
	_ = fmt.Appendf(e.Exec[:0], "E%09d", step)
	_ = fmt.Appendf(e.Order[:0], "O%09d", order)
	_ = fmt.Appendf(e.Client[:0], "C%09d", order)
	return e, order >= 0 && order < *orders && !staysOpen
}

// table is the same history in SQL.
const table = `CREATE TABLE executions AS
	SELECT step AS ts, 10 AS px, 100 AS qty, printf('E%%09d', step) AS exec, printf('O%%09d', o) AS "order",
		printf('C%%09d', o) AS client, 1 + o %% 100 AS account, 1 + o %% 500 AS sym, 1 AS session,
		(CASE WHEN step %% 2 = 0 THEN 0 ELSE 1 + o %% 2 END)::UTINYINT AS kind
	FROM (SELECT range AS step, range // 2 - range %% 2 * %[2]d AS o FROM range(2 * (%[1]d + %[2]d)))
	WHERE o >= 0 AND o < %[1]d AND (step %% 2 = 0 OR o %% (%[1]d // %[3]d) != 0)`

const lastStatus = `SELECT count(*) FROM (SELECT "order" FROM executions GROUP BY "order" HAVING arg_max(kind, ts) = 0)`

func history(b *testing.B) *stream.Snapshot {
	w, err := stream.Create(filepath.Join(b.TempDir(), "s"),
		stream.Options{Schema: shapes.ExecutionSchema(), Durability: stream.Os})
	check(b, err)
	b.Cleanup(func() { check(b, w.Close()) })
	typed, err := stream.Bind[shapes.Execution](w)
	check(b, err)
	var batch []shapes.Execution
	for step, steps := 0, 2*(*orders+working); step < steps; step++ {
		if e, exists := report(step); exists {
			batch = append(batch, e)
		}
		if len(batch) == 4096 || step == steps-1 {
			_, _, err := typed.Append(batch)
			check(b, err)
			batch = batch[:0]
		}
	}
	check(b, w.Seal())
	v, err := w.Snapshot()
	check(b, err)
	b.Cleanup(func() { check(b, v.Close()) })
	return v
}

func duckDB(b *testing.B, file, sql string) string {
	out, err := exec.CommandContext(b.Context(), "duckdb", "-csv", "-noheader", file, sql).CombinedOutput()
	if err != nil {
		b.Fatalf("duckdb: %v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}

// BenchmarkOpenOrders runs both in turns. The target is a ratio below 1. Only Ledger's memory is limited.
func BenchmarkOpenOrders(b *testing.B) {
	v, file := history(b), filepath.Join(b.TempDir(), "orders.duckdb")
	duckDB(b, file, fmt.Sprintf(table, *orders, working, open))
	var ours, theirs measure.Series
	for b.Loop() {
		start := time.Now()
		list, err := query.Orders(b.Context(), query.From(v).MaxMemory(memory), nil, query.OrderOptions{Open: true})
		check(b, err)
		count := 0
		for range list.All {
			count++
		}
		ours, start = append(ours, time.Since(start).Seconds()), time.Now()
		counted := duckDB(b, file, lastStatus)
		theirs = append(theirs, time.Since(start).Seconds())
		if count != open || counted != fmt.Sprint(open) {
			b.Fatalf("%d and %s open orders, want %d", count, counted, open)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ours.Median(), "ledger-s")
	b.ReportMetric(theirs.Median(), "duckdb-s")
	b.ReportMetric(measure.Ratios(ours, theirs).Median(), "ledger/duckdb")
}
