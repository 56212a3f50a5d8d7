// Package fix measures the import of FIX logs and of brokers' exports, as whole processes.
package fix

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/internal/testkit/fixlog"
)

// A cost has the measurements of one command over all rounds.
type cost struct{ seconds, cpu, mebibytes measure.Series }

// run measures a command, and returns its output.
func (c *cost) run(b *testing.B, args ...string) string {
	b.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(b.Context(), args[0], args[1:]...)
	cmd.Stderr = &stderr
	began := time.Now()
	out, err := cmd.Output()
	if err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	c.seconds = append(c.seconds, time.Since(began).Seconds())
	c.cpu = append(c.cpu, (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds())
	c.mebibytes = append(c.mebibytes, float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)/1024)
	return string(out)
}

// A log is a generated file with the total quantity of its fills.
type log struct {
	path   string
	volume int64
}

func writeLog(b *testing.B, days, reports int) log {
	file, err := os.Create(filepath.Join(b.TempDir(), "drop.log"))
	if err != nil {
		b.Fatal(err)
	}
	w := bufio.NewWriter(file)
	volume, err := fixlog.WriteDays(w, days, reports)
	if err != nil {
		b.Fatal(err)
	}
	for _, step := range []func() error{w.Flush, file.Sync, file.Close} {
		if err := step(); err != nil {
			b.Fatal(err)
		}
	}
	return log{file.Name(), volume}
}

func buildLedgerctl(b *testing.B) string {
	program := filepath.Join(b.TempDir(), "ledgerctl")
	new(cost).run(b, "go", "build", "-C", "../..", "-o", program, "./cmd/ledgerctl")
	return program
}

// importLog measures an import into a new stream, and checks its fills.
func (c *cost) importLog(b *testing.B, ledgerctl string, l log) {
	dir := filepath.Join(b.TempDir(), "executions")
	c.run(b, ledgerctl, "import", dir, l.path, "--preset", "fix")
	got := new(cost).run(b, ledgerctl, "query", dir, "--select", "sum(qty)", "--where", `kind == "execute"`)
	if !strings.Contains(got, fmt.Sprint("\n", l.volume)) {
		b.Fatalf("the fills add up to %s, not %d", got, l.volume)
	}
	if err := os.RemoveAll(dir); err != nil {
		b.Fatal(err)
	}
}

// BenchmarkQuickFIX compares a synced import of a million reports with QuickFIX C++, which only parses them. The
// target for the speedup is 2.
func BenchmarkQuickFIX(b *testing.B) {
	parser := filepath.Join(b.TempDir(), "parse")
	compile := exec.CommandContext(b.Context(), "g++", "-O2", "-std=c++14", "-w", "-o", parser, "testdata/parse.cpp",
		"-lquickfix")
	if out, err := compile.CombinedOutput(); err != nil {
		b.Skipf("it needs g++ and libquickfix-dev: %v\n%s", err, out)
	}
	ledgerctl, l := buildLedgerctl(b), writeLog(b, 1, 1_000_000)
	var ours, theirs cost
	for b.Loop() {
		ours.importLog(b, ledgerctl, l)
		if got := theirs.run(b, parser, l.path); got != fmt.Sprintln(l.volume) {
			b.Fatalf("QuickFIX finds a volume of %s, not %d", got, l.volume)
		}
	}
	b.ReportMetric(measure.Ratios(theirs.seconds, ours.seconds).Median(), "speedup")
	b.ReportMetric(measure.Ratios(theirs.cpu, ours.cpu).Median(), "cpu-speedup")
	b.ReportMetric(ours.seconds.Median(), "import-s")
	b.ReportMetric(theirs.seconds.Median(), "quickfix-s")
	b.ReportMetric(ours.mebibytes.Median(), "import-MiB")
}

// BenchmarkTenDays compares the import of ten days with that of one. Time should grow tenfold, and memory only by the
// IDs of one more day.
func BenchmarkTenDays(b *testing.B) {
	const reports = 500_000
	ledgerctl, short, long := buildLedgerctl(b), writeLog(b, 1, reports), writeLog(b, 10, reports)
	var one, ten cost
	for b.Loop() {
		one.importLog(b, ledgerctl, short)
		ten.importLog(b, ledgerctl, long)
	}
	b.ReportMetric(measure.Ratios(ten.seconds, one.seconds).Median(), "x-time")
	b.ReportMetric(measure.Ratios(ten.mebibytes, one.mebibytes).Median(), "x-memory")
	b.ReportMetric(ten.mebibytes.Median(), "ten-days-MiB")
}
