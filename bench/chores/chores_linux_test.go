// Package chores compares everyday work with the tool that a user would take instead. Each ratio is of CPU time.
//
//	go test ./chores -run - -bench . -benchtime 3x
package chores

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/bench/internal/measure"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// run returns the output of a command, and its CPU time in seconds.
func run(b *testing.B, input string, args ...string) (string, float64) {
	b.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(b.Context(), args[0], args[1:]...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return string(out), (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
}

func cpuOf(b *testing.B, args ...string) float64 {
	b.Helper()
	_, seconds := run(b, "", args...)
	return seconds
}

// program returns the ledgerctl that LEDGERCTL names, or else builds one.
func program(b *testing.B) string {
	path := os.Getenv("LEDGERCTL")
	if path == "" {
		path = filepath.Join(b.TempDir(), "ledgerctl")
		run(b, "", "go", "build", "-C", "../..", "-o", path, "./cmd/ledgerctl")
	}
	return path
}

// wantRecords checks the length of a stream.
func wantRecords(b *testing.B, ledgerctl, dir string, want int) {
	b.Helper()
	got, _ := run(b, "", ledgerctl, "query", dir, "--select", "count()")
	if !strings.HasSuffix(got, fmt.Sprintln("\n"+fmt.Sprint(want))) {
		b.Fatalf("%s has %s records, not %d", dir, got, want)
	}
}

// compare calls both functions in turns. Each returns its CPU time in seconds. A target of 0 is none.
func compare(b *testing.B, target float64, ledger, yardstick func() float64) {
	var ours, theirs measure.Series
	for b.Loop() {
		ours, theirs = append(ours, ledger()), append(theirs, yardstick())
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(measure.Ratios(ours, theirs).Median(), "ratio")
	b.ReportMetric(1e3*ours.Median(), "ledger-ms")
	b.ReportMetric(1e3*theirs.Median(), "yardstick-ms")
	if target > 0 {
		b.ReportMetric(target, "target")
	}
}
