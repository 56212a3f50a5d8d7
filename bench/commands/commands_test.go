// Package commands measures the fixed cost of a ledgerctl process, and its tables.
package commands

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/bench/internal/venue"
)

// BenchmarkSmallQuery compares the sum of two records with ledgerctl --version, as whole processes.
func BenchmarkSmallQuery(b *testing.B) {
	tool, err := venue.Tool(b.Context(), b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	run := func(input string, args ...string) (out string, ms float64) {
		cmd := exec.CommandContext(b.Context(), tool, args...)
		if input != "" {
			cmd.Stdin = strings.NewReader(input)
		}
		began := time.Now()
		said, err := cmd.CombinedOutput()
		if err != nil {
			b.Fatalf("%v: %v: %s", args, err, said)
		}
		return string(said), time.Since(began).Seconds() * 1000
	}
	dir := filepath.Join(b.TempDir(), "fills")
	run("", "create", dir, "--field", "px:i32:2", "--field", "qty:i32")
	run("ts,px,qty\n1s,1.50,3\n2s,1.75,4\n", "append", dir)

	var version, query measure.Series
	for b.Loop() {
		_, ms := run("", "--version")
		version = append(version, ms)
		out, ms := run("", "query", dir, "--select", "sum(qty)")
		query = append(query, ms)
		if out != "sum(qty)\n7\n" {
			b.Fatalf("the query printed %q", out)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(version.Median(), "version-ms")
	b.ReportMetric(query.Median(), "query-ms")
	b.ReportMetric(measure.Ratios(query, version).Median(), "query/version")
}
