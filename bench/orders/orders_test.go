// Package orders measures the list of open orders on a long history, against DuckDB's query for the last status of each
// order. It needs the program duckdb.
//
//	go test ./orders -run - -bench OpenOrders -benchtime 5x
//
// It also compares two builds of ledgerctl:
//
//	go test ./orders -run - -bench Release -benchtime 3x -release OLD -current NEW [-totals]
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

var (
	orders  = flag.Int("orders", 20_000_000, "in the history; each has two records, unless it is one of the 1,000 open")
	release = flag.String("release", "", "the ledgerctl of the last release")
	current = flag.String("current", "", "the ledgerctl of the working tree")
	totals  = flag.Bool("totals", false, "give the working tree a history with the totals that a FIX import keeps")
)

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

// keptTotals has the ref of each kind of record.
var keptTotals = map[shapes.Kind]string{shapes.New: "CumQty: 0 151=100", shapes.Execute: "CumQty: 100 151=0"}

func history(b *testing.B, dir string, hasTotals bool) *stream.Snapshot {
	w, err := stream.Create(dir, stream.Options{Schema: shapes.ExecutionSchema(), Durability: stream.Os})
	check(b, err)
	b.Cleanup(func() { check(b, w.Close()) })
	typed, err := stream.Bind[shapes.Execution](w)
	check(b, err)
	var batch []shapes.Execution
	for step, steps := 0, 2*(*orders+working); step < steps; step++ {
		if e, exists := report(step); exists {
			if hasTotals {
				e.Qty *= 1e8 // whole shares
				copy(e.Ref[:], keptTotals[e.Kind])
			}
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
	v, file := history(b, filepath.Join(b.TempDir(), "s"), false), filepath.Join(b.TempDir(), "orders.duckdb")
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

// listOpen returns the CPU seconds that a ledgerctl takes for the open orders, within the limit on memory.
func listOpen(b *testing.B, program, dir string) float64 {
	cmd := exec.CommandContext(b.Context(), program, "orders", dir, "--open", "--memory", fmt.Sprint(memory>>20, "MiB"))
	out, err := cmd.Output()
	check(b, err)
	if rows := strings.Count(string(out), "\n") - 1; rows != open {
		b.Fatalf("%s lists %d open orders, want %d", program, rows, open)
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
}

// BenchmarkRelease runs two builds in turns. The target is a ratio of at most 1.2.
func BenchmarkRelease(b *testing.B) {
	if *release == "" || *current == "" {
		b.Skip("give -release and -current")
	}
	oldDir := filepath.Join(b.TempDir(), "s")
	history(b, oldDir, false)
	newDir := oldDir
	if *totals {
		newDir = filepath.Join(b.TempDir(), "s")
		history(b, newDir, true)
	}
	var before, after measure.Series
	for b.Loop() {
		before, after = append(before, listOpen(b, *release, oldDir)), append(after, listOpen(b, *current, newDir))
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(before.Median(), "release-cpu-s")
	b.ReportMetric(after.Median(), "current-cpu-s")
	b.ReportMetric(measure.Ratios(after, before).Median(), "current/release")
}
