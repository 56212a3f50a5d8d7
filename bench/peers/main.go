// Command peers compares Ledger with Chronicle Queue, Aeron and Kafka, on fills of 64 bytes. It needs Linux, JDK 25 and
// Maven. Run it in the directory bench, on an idle machine:
//
//	go run ./peers
//	go run ./peers -only server,cluster -peers=false
//
// Each system has a worker process, which reads commands from its input. It answers each with a line that has "=" and
// the figures. The workers check every record that they read against the generator.
//
//	create SYNCED         begins an empty journal or topic
//	append RECORDS BATCH  records per second, until they are in the journal's files
//	close                 seconds
//	read RECORDS          records per second
//	vwap RECORDS          records per second, for the sums of a VWAP
//	reopen RECORDS        seconds to open the journal for appends, and read its last record
//	pace RECORDS GAP      appends a record every GAP nanoseconds
//	follow RECORDS        answers when it is ready, and then with the median delay in microseconds
//	send MILLIS BATCH     records per second, without waiting for each acknowledgement
//	wait MILLIS           the median time of one record and its acknowledgement, in microseconds
//	check                 reads back what was sent
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"example.com/ledger/bench/internal/facts"
)

// A run is the settings, programs and results of one run.
type run struct {
	rounds  int           // over the network
	bursts  int           // rounds of an embedded journal
	records int           // of an embedded journal
	lasts   time.Duration // one measurement over the network
	warmUp  time.Duration // of a JVM that serves the network, for each node
	peers   bool

	ctx          context.Context // its end kills all processes
	dir          string          // on a disk
	sharedMemory string
	programs     programs
	results      results
}

var parts = map[string]func(*run) error{
	"embedded": (*run).compareEmbedded,
	"server":   (*run).compareServers,
	"cluster":  (*run).compareClusters,
}

func main() {
	r := &run{records: 10_000_000, lasts: 1500 * time.Millisecond, warmUp: 20 * time.Second}
	only := flag.String("only", "embedded,server,cluster", "the parts to run")
	dir := flag.String("dir", "data", "for programs and journals; it must be on a disk")
	tiny := flag.Bool("tiny", false, "a smoke test, whose figures mean nothing")
	flag.IntVar(&r.rounds, "rounds", 3, "rounds of servers and clusters")
	flag.IntVar(&r.bursts, "bursts", 7, "rounds of embedded journals")
	flag.BoolVar(&r.peers, "peers", true, "measure the peers too")
	flag.Parse()
	if *tiny {
		r.rounds, r.bursts, r.records, r.lasts, r.warmUp = 1, 1, 100_000, 50*time.Millisecond, 0
	}
	names := strings.Split(*only, ",")
	for _, name := range names {
		if parts[name] == nil {
			log.Fatalf("-only: there is no part %q", name)
		}
	}
	if r.rounds < 1 || r.bursts < 1 || flag.NArg() > 0 {
		log.Fatal("see -help for the arguments")
	}
	if err := r.all(*dir, names); err != nil {
		log.Fatal(err)
	}
}

func (r *run) all(dir string, names []string) error {
	var stop context.CancelFunc
	r.ctx, stop = signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	home, err := filepath.Abs(filepath.Join(dir, "peers"))
	if err != nil {
		return err
	}
	r.programs, err = build(home, r.peers)
	if err != nil {
		return err
	}
	r.dir, err = os.MkdirTemp(home, "run")
	if err != nil {
		return err
	}
	defer os.RemoveAll(r.dir)
	r.sharedMemory, err = os.MkdirTemp("/dev/shm", "ledger-peers")
	if err != nil {
		return err
	}
	defer os.RemoveAll(r.sharedMemory)
	machine := facts.Read(r.dir).Lines()
	fmt.Println(strings.Join(machine[:len(machine)-1], "\n")) // the last line is for peers that are Go modules
	fmt.Println("\nThe median of the best three rounds, and the range of all.")
	fmt.Println("A ratio above 1 means that Ledger is ahead of that peer.")
	for _, name := range names {
		if err := parts[name](r); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if err := r.results.print(os.Stdout); err != nil {
			return err
		}
		r.results = results{}
	}
	return nil
}
