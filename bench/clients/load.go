//go:build unix

package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"log"
	"os"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// A fill has 64 bytes. Its memory is the record, which is the quickest form that Go's client takes.
type fill struct {
	Seq     uint64
	TS      int64
	ClOrdID [24]byte `ledger:"client_order_id,char24"`
	Px      int64    `ledger:"px,scale=2"`
	Qty     int64
	Account uint32
	Sym     uint16
	Side    uint8
	Flags   uint8
}

const epoch = 1_791_800_000_000_000_000

func mix(n int64) int64 { return int64(uint64(n) * 0x9E3779B97F4A7C15 >> 24) }

// A load is Load.java for Go's client.
type load struct {
	ctx      context.Context
	fills    store.Typed[fill]
	producer *store.Producer[fill]
	batch    []fill
	records  int
	waits    []time.Duration
	next     int64
}

// runLoad takes the arguments of Load.java.
func runLoad(args []string) {
	l := &load{ctx: context.Background(), batch: make([]fill, must(strconv.Atoi(args[4])))}
	l.records = must(strconv.Atoi(args[5]))
	db := must(connect.Open(l.ctx, args[0], connect.Options{Client: client.Options{Token: os.Getenv("LEDGER_TOKEN")}}))
	durability := map[string]stream.Durability{"os": stream.Os, "commit": stream.Commit}[args[2]]
	l.fills = must(store.Ensure[fill](l.ctx, db, args[1], store.Config{Durability: durability}))
	l.producer = must(l.fills.OpenProducer(l.ctx, rand.Text(), store.ProducerOptions{}))
	l.next = int64(must(l.fills.Stream().Locate(l.ctx, store.Start{End: true})))
	l.measure(map[string]func(){"pipe": l.pipe, "wait": l.appendAndWait, "read": l.read}[args[3]])
	check(db.Close())
}

func (l *load) measure(work func()) {
	var before, after runtime.MemStats
	work()
	runtime.ReadMemStats(&before)
	cpu, began := cpuTime(), time.Now()
	work()
	took, records := time.Since(began), float64(l.records)
	r := result{PerSecond: records / took.Seconds(), CPU: float64(cpuTime()-cpu) / records}
	runtime.ReadMemStats(&after)
	r.Allocated = float64(after.TotalAlloc-before.TotalAlloc) / records
	if l.waits != nil {
		slices.Sort(l.waits)
		r.Median = float64(l.waits[len(l.waits)/2]) / 1e3
	}
	check(json.NewEncoder(os.Stdout).Encode(r))
}

func (l *load) nextBatch() []fill {
	for i := range l.batch {
		h := mix(l.next)
		f := &l.batch[i]
		*f = fill{TS: epoch + l.next*1000, Px: 6412300 + h&255, Qty: 1 + h>>8&127, Account: uint32(h >> 15 & 1023),
			Sym: uint16(h >> 25 & 63), Side: uint8(h >> 31 & 1)}
		copy(f.ClOrdID[:], "DESK1-20261012-")
		for digit := range 8 {
			f.ClOrdID[22-digit] = "0123456789ABCDEF"[l.next>>(4*digit)&15]
		}
		l.next++
	}
	return l.batch
}

func (l *load) pipe() {
	var last *store.Pending
	for range l.records / len(l.batch) {
		last = must(l.producer.Send(l.ctx, l.nextBatch()))
	}
	expect(int64(must(last.Wait(l.ctx))[0].End) == l.next)
}

func (l *load) appendAndWait() {
	l.waits = l.waits[:0]
	for range l.records / len(l.batch) {
		began := time.Now()
		done := must(l.producer.Append(l.ctx, l.nextBatch()))
		l.waits = append(l.waits, time.Since(began))
		expect(int64(done[0].End) == l.next)
	}
}

func (l *load) read() {
	var n int64
	for step, err := range l.fills.Scan(l.ctx, store.ScanRequest{To: new(stream.Seq(l.records))}) {
		check(err)
		for i := range step {
			expect(step[i].TS == epoch+n*1000 && step[i].Px == 6412300+mix(n)&255)
			n++
		}
	}
	expect(n == int64(l.records))
}

func expect(holds bool) {
	if !holds {
		log.Fatal("the stream does not have the fills that were sent")
	}
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
