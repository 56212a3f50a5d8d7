//go:build linux

// Command stalls measures the slowest appends. Each delay counts from a fixed schedule, so a stall also counts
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
	"example.com/ledger/stream"
)

var (
	lasts     = flag.Duration("time", 6*time.Second, "the length of a measurement")
	rounds    = flag.Int("rounds", 5, "rounds, of which the medians are shown")
	only      = flag.String("only", "", "a regular expression for the rows, such as 'batches: (baseline|Ledger)'")
	parent    = flag.String("dir", scratch.Parent, "for the journals; it must be on a disk")
	ledgerctl = flag.String("ledgerctl", "../bin/ledgerctl", "the program that serves")
)

// workDir has all files of this run.
var workDir string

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
}, {
	{"embedded orders: alone", embeddedOrders()},
	{"embedded orders: beside a query", embeddedOrders(analyse)},
	{"embedded orders: beside a scan", embeddedOrders(rescan)},
	{"embedded orders: beside a loop", besideLoop},
}, {
	{"served orders: alone", servedOrders(0)},
	{"served orders: beside queries", servedOrders(servedAnalysts)},
}, {
	{"unsynced: baseline", intoMapping},
	{"unsynced: Sealed", unsynced(stream.Sealed)},
	{"unsynced: Os", unsynced(stream.Os)},
}}

func main() {
	flag.Parse()
	if *rounds < 1 || *lasts < time.Millisecond || flag.NArg() > 0 {
		log.Fatal("see -help for the arguments")
	}
	wanted := must(regexp.Compile(*only))
	workDir = must(scratch.Dir(*parent, "stalls"))
	defer os.RemoveAll(workDir)
	fmt.Printf("%-31s %8s %8s %8s  %8s  %s\n", "microseconds", "median", "p99", "p99.9", "p99/med.",
		"the three against the first row; p99 by round")
	for _, rows := range tables {
		compare(slices.DeleteFunc(rows, func(r row) bool { return !wanted.MatchString(r.name) }))
	}
}

// compare lets the rows take turns, because the machine's pauses come and go.
func compare(rows []row) {
	figures := make([][3][]float64, len(rows))
	for range *rounds {
		for i, r := range rows {
			dir := must(scratch.Dir(workDir, "row"))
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
		ratio := func(k int) float64 { return median(i, k) / median(0, k) }
		fmt.Printf("%-31s %8.1f %8.1f %8.1f  %8.1f  %5.1f %5.1f %5.1f  %.0f\n", r.name, median(i, 0), median(i, 1),
			median(i, 2), median(i, 1)/median(i, 0), ratio(0), ratio(1), ratio(2), figures[i][1])
	}
}

// settle keeps the writes of a preparation out of the measurement. It also waits while a virtual machine gives the
// memory of the last round's files back to its host, which stalls the disk about two seconds after they are deleted.
func settle() {
	syscall.Sync()
	time.Sleep(min(*lasts, 3*time.Second))
}

// callCount is the length of a schedule with a call each millisecond.
func callCount() int { return int(*lasts / time.Millisecond) }

// scheduled returns the delay of each such call. It spins, because a sleep would add a delay of its own.
func scheduled(call func(i int)) []time.Duration { return scheduledEvery(time.Millisecond, call) }

func scheduledEvery(gap time.Duration, call func(i int)) []time.Duration {
	delays := slices.Repeat([]time.Duration{1}, int(*lasts/gap)) // its pages are there before the first call
	start := time.Now()
	for i := range delays {
		due := time.Duration(i) * gap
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
