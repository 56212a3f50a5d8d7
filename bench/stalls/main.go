//go:build linux

// Command stalls measures the slowest synced appends. Each delay counts from a fixed schedule, so a stall also counts
// for the appends behind it. The baseline only writes and syncs, which shows the machine's own pauses.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"regexp"
	"slices"
	"syscall"
	"time"

	"example.com/ledger/bench/internal/scratch"
)

var (
	lasts     = flag.Duration("time", 6*time.Second, "the length of a measurement")
	rounds    = flag.Int("rounds", 3, "rounds, of which the medians are shown")
	only      = flag.String("only", "", "a regular expression for the rows, such as 'batches: (baseline|Ledger)'")
	parent    = flag.String("dir", scratch.Parent, "for the journals; it must be on a disk")
	ledgerctl = flag.String("ledgerctl", "../bin/ledgerctl", "the program that serves")
)

// A row measures delays in an empty directory.
type row struct {
	name    string
	measure func(dir string) []time.Duration
}

// Each table's first row is what the others are compared with.
var tables = [][]row{{
	{"batches: baseline", baseline(100)},
	{"batches: Ledger", embedded(100, nil)},
	{"batches: Pebble", inPebble(100)},
}, {
	{"single: baseline", baseline(1)},
	{"single: Ledger", embedded(1, nil)},
	{"single: beside a busy stream", embedded(1, busyStream)},
	{"single: beside a backup", embedded(1, backups)},
	{"single: beside a large query", embedded(1, queries)},
	{"single: Pebble", inPebble(1)},
}, {
	{"server: baseline", throughRelay},
	{"server: to a consumer", toConsumer},
}}

func main() {
	flag.Parse()
	if *rounds < 1 || *lasts < time.Millisecond || flag.NArg() > 0 {
		log.Fatal("see -help for the arguments")
	}
	wanted := must(regexp.Compile(*only))
	fmt.Printf("%-30s %7s %7s %7s  %8s  %s\n", "microseconds", "median", "p99", "p99.9", "p99/med.",
		"p99 and p99.9 against the first row; p99 by round")
	for _, rows := range tables {
		compare(slices.DeleteFunc(rows, func(r row) bool { return !wanted.MatchString(r.name) }))
	}
}

// compare lets the rows take turns, because the machine's pauses come and go.
func compare(rows []row) {
	figures := make([][3][]float64, len(rows))
	for range *rounds {
		for i, r := range rows {
			dir := must(scratch.Dir(*parent, "stalls"))
			delays := r.measure(dir)
			check(os.RemoveAll(dir))
			slices.Sort(delays)
			for k, perMille := range []int{500, 990, 999} {
				figures[i][k] = append(figures[i][k], float64(delays[len(delays)*perMille/1000])/1e3)
			}
		}
	}
	median := func(i, k int) float64 { return slices.Sorted(slices.Values(figures[i][k]))[*rounds/2] }
	for i, r := range rows {
		fmt.Printf("%-30s %7.0f %7.0f %7.0f  %8.1f  %5.1f %5.1f  %.0f\n", r.name, median(i, 0), median(i, 1),
			median(i, 2), median(i, 1)/median(i, 0), median(i, 1)/median(0, 1), median(i, 2)/median(0, 2), figures[i][1])
	}
}

// settle keeps the writes of a preparation out of the measurement.
func settle() {
	syscall.Sync()
	time.Sleep(min(*lasts, time.Second))
}

// callCount is the length of a schedule with a call each millisecond.
func callCount() int { return int(*lasts / time.Millisecond) }

// scheduled returns the delay of each such call. It spins, because a sleep would add a delay of its own.
func scheduled(call func(i int)) []time.Duration {
	delays := make([]time.Duration, callCount())
	start := time.Now()
	for i := range delays {
		due := time.Duration(i) * time.Millisecond
		for time.Since(start) < due {
			continue
		}
		call(i)
		delays[i] = time.Since(start) - due
	}
	return delays
}

func check(err error) {
	if err != nil {
		log.Panic(err) // deferred calls stop the server
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
