// Command kafka compares Ledger's sink for Kafka Connect with a sink that discards its messages. Both read the same
// topic of JSON fills in the same worker, in turn. Run it with make bench-kafka, on an idle machine.
// With -source, it measures whether the source keeps up with a gateway.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"example.com/ledger/bench/internal/facts"
	"example.com/ledger/internal/testkit/rig"
)

var (
	messages = flag.Int("messages", 400_000, "messages in the topic")
	rounds   = flag.Int("rounds", 5, "rounds after the warm-up, of which the median is shown")
	source   = flag.Bool("source", false, "measure the source, and not the sink")
	dir      = flag.String("dir", "data", "for the topic and the streams; it must be on a disk")
)

// warmUps are the rounds in which the JVMs still compile.
const warmUps = 4

// A run is the processes of the benchmark.
type run struct {
	*rig.Group
	ledgerctl string
	ledger    *rig.Ledger
	connect   *rig.Connect
	worker    *rig.Worker
}

func main() {
	flag.Parse()
	if *messages < 2 || *rounds < 1 || flag.NArg() > 0 {
		log.Fatal("see -help for the arguments")
	}
	if err := compare(); err != nil {
		log.Fatal(err)
	}
}

func compare() error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	root, err := filepath.Abs("..")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(*dir, 0o700); err != nil {
		return err
	}
	r := &run{Group: rig.NewGroup(ctx, *dir), ledgerctl: filepath.Join(root, "bin", "ledgerctl")}
	r.start(root)
	machine := facts.Read(r.Dir).Lines()
	fmt.Println(strings.Join(machine[:len(machine)-1], "\n")) // the last line is for peers that are Go modules
	if *source {
		return r.compareSource(ctx)
	}
	var ratios []float64
	for round := 0; round < warmUps+*rounds && r.Err() == nil; round++ {
		discarded := r.rate(fmt.Sprint("discard", round), map[string]string{"connector.class": "bench.Discarding"}, nil)
		stored := r.storeRate(fmt.Sprint("fills", round))
		if round >= warmUps && r.Err() == nil {
			ratios = append(ratios, stored/discarded)
			fmt.Printf("messages per second: %.0f stored, %.0f discarded\n", stored, discarded)
		}
	}
	if err := r.End(); err != nil {
		return err
	}
	slices.Sort(ratios)
	fmt.Printf("The sink has %.2f (%.2f to %.2f) of the discarding rate. The target is 0.8.\n",
		ratios[len(ratios)/2], ratios[0], ratios[len(ratios)-1])
	return nil
}

func (r *run) start(root string) {
	r.connect = r.StartConnect(root, "-Xms1g", "-Xmx1g", "-XX:+UseParallelGC")
	r.ledger = r.StartLedger(r.ledgerctl, "server", 1)
	classes := filepath.Join("plugins", "bench")
	sources := filepath.Join(root, "bench", "kafka")
	r.Finish("javac", "-proc:none", "-cp", filepath.Join(root, "bin", "kafka", "*"), "-d", classes,
		filepath.Join(sources, "Discarding.java"), filepath.Join(sources, "Stopwatch.java"))
	services := filepath.Join(classes, "META-INF", "services")
	r.Fail(os.MkdirAll(filepath.Join(r.Dir, services), 0o700))
	r.Write(filepath.Join(services, "org.apache.kafka.connect.sink.SinkConnector"), "bench.Discarding")
	r.Write(filepath.Join(services, "org.apache.kafka.connect.transforms.Transformation"), "bench.Stopwatch")
	r.worker = r.connect.StartWorker("value.converter.schemas.enable=false\nexactly.once.source.support=enabled\n")

	var fills strings.Builder
	for n := range int64(*messages) {
		fmt.Fprintf(&fills, `{"ts":%d,"exec_id":"X-%d","account":%d,"sym":"S%d","side":%d,"px":%d.%02d,"qty":%d}`+"\n",
			1_791_797_400_000_000_000+n, n, n%1000, n%50, n%2, 100+n%7, n%100, 1+n%500)
	}
	r.Run(fills.String(), r.connect.Tool("ConsoleProducer", "--topic", "fills", "--batch-size", "262144")...)
	r.worker.AwaitHealth()
}

// storeRate measures until a new stream has synced all messages.
func (r *run) storeRate(name string) float64 {
	fields := strings.Fields(`--field px:i64:2 --field exec_id:char16 --field kafka_offset:u64
		--field account:u32 --field qty:u32 --field sym:u16 --field side:u8 --strings sym`)
	r.Finish(append([]string{r.ledgerctl, "create", r.ledger.URL + "/" + name}, fields...)...)
	settings := map[string]string{"connector.class": "com.example.ledger.kafka.LedgerSinkConnector",
		"ledger.location": r.ledger.URL, "ledger.stream": name, "ledger.token": rig.Token,
		"ledger.kafka.bootstrap.servers": r.connect.Broker}
	return r.rate(name, settings, func() bool { return r.ledger.Count(name) == *messages })
}

// rate runs a sink through the topic. If isDone is not nil, the time includes waiting for it.
func (r *run) rate(name string, own map[string]string, isDone func() bool) float64 {
	settings := map[string]string{"topics": "fills", "transforms": "clock", "transforms.clock.type": "bench.Stopwatch",
		"transforms.clock.messages": fmt.Sprint(*messages), "consumer.override.isolation.level": "read_committed"}
	maps.Copy(settings, own)
	r.worker.Do(http.MethodPut, "/connectors/"+name+"/config", settings)
	r.worker.Answer()
	began := time.Now()
	r.worker.Answer()
	if isDone != nil {
		r.Await("the last record", isDone)
	}
	took := time.Since(began)
	r.worker.Do(http.MethodDelete, "/connectors/"+name, nil)
	return float64(*messages) / took.Seconds()
}
