package commands

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/bench/internal/venue"
)

var baseline = flag.String("baseline", "", "the `path` of the last release's ledgerctl, for BenchmarkStart")

// cpuOf runs a program with its output discarded, and returns its CPU time in milliseconds.
func cpuOf(b *testing.B, input, program string, args ...string) float64 {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), program, args...)
	var errs strings.Builder
	cmd.Stderr = &errs
	if input != "" {
		cmd.Stdin = strings.NewReader(input)
	}
	if err := cmd.Run(); err != nil {
		b.Fatalf("%v: %v: %s", args, err, &errs)
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds() * 1000
}

func buildTool(b *testing.B) string {
	b.Helper()
	tool, err := venue.Tool(b.Context(), b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	return tool
}

// compareCPU reports the medians of alternating runs, their ratio, and the most that the ratio should be.
func compareCPU(b *testing.B, target float64, ours, yardstick func() float64) {
	b.Helper()
	var own, other measure.Series
	for b.Loop() {
		own, other = append(own, ours()), append(other, yardstick())
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(own.Median(), "cpu-ms")
	b.ReportMetric(other.Median(), "yardstick-ms")
	b.ReportMetric(measure.Ratios(own, other).Median(), "ratio")
	b.ReportMetric(target, "target")
}

// BenchmarkStart compares ledgerctl --version with that of the last release.
func BenchmarkStart(b *testing.B) {
	if *baseline == "" {
		b.Skip("-baseline is missing")
	}
	tool := buildTool(b)
	compareCPU(b, 0.6,
		func() float64 { return cpuOf(b, "", tool, "--version") },
		func() float64 { return cpuOf(b, "", *baseline, "--version") })
}

// BenchmarkTable compares a table of two million records with the CSV of DuckDB's client. At 80 columns, times are
// wrapped. At 40, each record becomes a block of lines.
func BenchmarkTable(b *testing.B) {
	duckdb, err := exec.LookPath("duckdb")
	if err != nil {
		b.Skip(err)
	}
	tool, home := buildTool(b), b.TempDir()
	dir, database := filepath.Join(home, "fills"), filepath.Join(home, "fills.duckdb")
	parquet := filepath.Join(home, "fills.parquet")
	var csv strings.Builder
	csv.WriteString("ts,id,sym,px,qty,side\n")
	for i := range 2_000_000 {
		fmt.Fprintf(&csv, "%d,OMS1-%09d,S%d,%d.%02d,%d,%d\n",
			1_791_815_400_000_000_000+int64(i)*1_234_567, i, i%500, 10+i%997, i%100, 1+i%991, i%2)
	}
	cpuOf(b, "", tool, "create", dir, "--field=id:char16", "--field=sym:u16", "--field=px:i64:4", "--field=qty:u32",
		"--field=side:u8")
	cpuOf(b, csv.String(), tool, "append", dir, "--learn=sym")
	cpuOf(b, "", tool, "export", dir, "-o", parquet)
	cpuOf(b, "", duckdb, database, "create table fills as select * replace (ts::timestamp as ts) from '"+parquet+"'")
	for _, width := range []string{"200", "80", "40"} {
		b.Run("columns="+width, func(b *testing.B) {
			b.Setenv("COLUMNS", width)
			compareCPU(b, 1.5,
				func() float64 { return cpuOf(b, "", tool, "dump", dir, "--format=table") },
				func() float64 { return cpuOf(b, "", duckdb, "-readonly", database, "copy fills to '/dev/stdout'") })
		})
	}
}
