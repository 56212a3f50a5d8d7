package embedding

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
)

// exchangeBaseline is the commit whose exchange recovers by hand, on package stream.
const exchangeBaseline = "d54550d"

func exchangeCommand(b *testing.B, dir string, args ...string) []byte {
	b.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(b.Context(), args[0], args[1:]...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return out
}

// exchangeBuild builds examples/exchange from a commit, or with "" from the working tree.
func exchangeBuild(b *testing.B, commit string) (program string) {
	source, program := "../..", filepath.Join(b.TempDir(), "exchange")
	if commit != "" {
		archive := filepath.Join(b.TempDir(), "source.tar")
		exchangeCommand(b, source, "git", "archive", "--output", archive, commit)
		source = b.TempDir()
		exchangeCommand(b, source, "tar", "-xf", archive)
	}
	exchangeCommand(b, source, "go", "build", "-o", program, "./examples/exchange")
	return program
}

// exchangeUntilKilled runs a day until it kills itself after so many acknowledgements, and returns the milliseconds.
func exchangeUntilKilled(b *testing.B, program, dir string, batch, acks int, flags ...string) float64 {
	began := time.Now()
	flags = append(flags, "--dir", dir, "--orders", "20000000", "--batch", strconv.Itoa(batch),
		"--kill-after", strconv.Itoa(acks))
	out, _ := exec.CommandContext(b.Context(), program, flags...).CombinedOutput() // it dies of a signal
	took := time.Since(began)
	if !bytes.Contains(out, []byte("SIGKILL")) {
		b.Fatalf("the exchange ended with:\n%s", out)
	}
	return took.Seconds() * 1000
}

// exchangeUntilSaved acknowledges what was in flight, until a snapshot exists. A kill can come before it is saved.
func exchangeUntilSaved(b *testing.B, program, dir, snapshot string) {
	var err error
	for range 10 {
		exchangeUntilKilled(b, program, dir, 256, 8*256+1)
		_, err = os.Stat(snapshot)
		if err == nil {
			return
		}
	}
	b.Fatal(err)
}

// BenchmarkExchangeRestart times whole processes, from their start until they acknowledge a new order, on days that
// were killed after 100,000 and after 10 million orders. The generator keeps the books at a steady size.
//
// Both kills come just after a snapshot, which is the worst case for the ratio: only the fixed costs remain. The
// second case removes that snapshot, so that a restart matches 100,000 orders again.
func BenchmarkExchangeRestart(b *testing.B) {
	program := exchangeBuild(b, "")
	orders := [2]int{100_000, 10_000_000}
	var days, snapshots [2]string
	for i := range days {
		days[i] = b.TempDir()
		exchangeUntilKilled(b, program, days[i], 256, orders[i]+1)
		snapshots[i] = filepath.Join(days[i], "snapshots", fmt.Sprintf("%020d.snapshot", orders[i]))
		exchangeUntilSaved(b, program, days[i], snapshots[i])
	}
	for _, since := range []string{"0", "100000"} {
		b.Run("since-snapshot="+since, func(b *testing.B) {
			var times [2]measure.Series
			for b.Loop() {
				for i, day := range days {
					if since != "0" {
						exchangeCommand(b, day, "rm", "-f", snapshots[i]) // the last run may not have saved it again
					}
					// At most 8 batches are in flight, so the last of these orders is a new one.
					times[i] = append(times[i], exchangeUntilKilled(b, program, day, 16, 8*16+1))
				}
			}
			b.ReportMetric(times[0].Median(), "100k-ms")
			b.ReportMetric(times[1].Median(), "10M-ms")
			b.ReportMetric(measure.Ratios(times[1], times[0]).Median(), "10M/100k")
		})
	}
}

// BenchmarkExchangeThroughput compares the rates that the exchange reports for a million orders. Both programs
// must end with the same fingerprint, which covers every byte of the fills.
func BenchmarkExchangeThroughput(b *testing.B) {
	steady := []string{exchangeBuild(b, ""), "--flow", "steady"} // the baseline's only flow
	exchangeCompare(b, "replay/baseline", []string{exchangeBuild(b, exchangeBaseline)}, steady)
}

// BenchmarkSnapshotStream compares the exchange's rate with its snapshots in a stream and in a folder, and the time
// of a restart from such a stream after 5 million orders and after a tenth of them.
func BenchmarkSnapshotStream(b *testing.B) {
	const inStream = "--snapshot-stream"
	program := exchangeBuild(b, "")
	b.Run("throughput", func(b *testing.B) {
		exchangeCompare(b, "stream/folder", []string{program}, []string{program, inStream})
	})
	b.Run("restart", func(b *testing.B) {
		days := [2]string{b.TempDir(), b.TempDir()}
		for i, orders := range []int{500_000, 5_000_000} {
			exchangeUntilKilled(b, program, days[i], 256, orders+1, inStream)
			exchangeUntilKilled(b, program, days[i], 256, 8*256+1, inStream)
		}
		var times [2]measure.Series
		for b.Loop() {
			for i, day := range days {
				times[i] = append(times[i], exchangeUntilKilled(b, program, day, 16, 8*16+1, inStream))
			}
		}
		b.ReportMetric(measure.Ratios(times[1], times[0]).Median(), "5M/500k")
	})
}

// exchangeCompare reports the rate of the second command, and its ratio to that of the first.
func exchangeCompare(b *testing.B, ratio string, programs ...[]string) {
	report := regexp.MustCompile(`(?s)([\d,]+) orders/s.*fingerprint (\w+)`)
	var rates [2]measure.Series
	for b.Loop() {
		var fingerprints [2]string
		for i, program := range programs {
			dir := b.TempDir()
			args := slices.Concat(program, []string{"--dir", dir, "-n", "1000000"})
			found := report.FindStringSubmatch(string(exchangeCommand(b, dir, args...)))
			if found == nil {
				b.Fatal("the report has no throughput or no fingerprint")
			}
			rate, err := strconv.ParseFloat(strings.ReplaceAll(found[1], ",", ""), 64)
			if err == nil {
				err = os.RemoveAll(dir)
			}
			if err != nil {
				b.Fatal(err)
			}
			rates[i], fingerprints[i] = append(rates[i], rate), found[2]
		}
		if fingerprints[0] != fingerprints[1] {
			b.Fatalf("the end states differ: %v", fingerprints)
		}
	}
	b.ReportMetric(rates[1].Median(), "orders/s")
	b.ReportMetric(measure.Ratios(rates[1], rates[0]).Median(), ratio)
}
