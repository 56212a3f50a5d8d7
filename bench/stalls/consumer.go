//go:build linux

package main

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/rig"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"golang.org/x/sys/unix"
)

const orderGap = 100 * time.Microsecond

func orderCount() int { return int(*lasts / orderGap) }

// toConsumer sends 10,000 single orders per second to a synced server. Their delays end at a reader that follows it.
func toConsumer(dir string) []time.Duration {
	g := rig.NewGroup(ctx, must(filepath.Abs(dir)))
	defer func() { check(g.End()) }()
	url := g.StartLedger(must(filepath.Abs(*ledgerctl)), "server", 1).URL
	address := strings.TrimPrefix(url, "ledger://")
	check(g.Err())
	open := func() *store.Store { return must(client.Dial(ctx, address, client.Options{Token: rig.Token})).Store() }
	gateway, risk := open(), open()
	defer gateway.Close()
	defer risk.Close()
	orders := newJournal(gateway, "orders", 1, store.Config{Durability: stream.Commit})
	producer := must(orders.OpenProducer(ctx, "gateway", store.ProducerOptions{}))
	delays := make(chan []time.Duration)
	go func() { delays <- consume(risk, 1+orderCount())[1:] }()
	sendOrders(func(due time.Time) { must(producer.Send(ctx, orders.next(due))) })
	check(producer.Close())
	return <-delays
}

func sendOrders(send func(due time.Time)) {
	settle()
	start, ticks := time.Now(), newTicker(orderGap)
	defer ticks.Close()
	for i := range orderCount() {
		due := start.Add(time.Duration(i) * orderGap)
		for time.Now().Before(due) { // spinning would take one of two cores from the server
			must(ticks.Read(make([]byte, 8)))
		}
		send(due)
	}
}

// newTicker returns a timer of the kernel, because Go's own are rounded up to a millisecond.
func newTicker(gap time.Duration) *os.File {
	fd := must(unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK))
	every := unix.NsecToTimespec(int64(gap))
	check(unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Interval: every, Value: every}, nil))
	return os.NewFile(uintptr(fd), "timer")
}

func consume(db *store.Store, count int) []time.Duration {
	delays := make([]time.Duration, 0, count)
	orders := must(store.Ensure[fill](ctx, db, "orders", store.Config{}))
	for batch, err := range orders.ScanReusing(ctx, store.ScanRequest{Follow: true}) {
		check(err)
		for _, o := range batch {
			delays = append(delays, time.Since(o.TS))
		}
		if len(delays) == count {
			return delays
		}
	}
	check(fmt.Errorf("the consumer got %d of %d records", len(delays), count))
	return nil
}

// throughRelay is the baseline of toConsumer. A goroutine writes and syncs all that has arrived, and then sends it on.
func throughRelay(dir string) []time.Duration {
	size := orderCount() * fillBytes
	f := must(os.Create(filepath.Join(dir, "plain")))
	defer f.Close()
	for range orderCount() {
		must(f.Write(make([]byte, fillBytes)))
	}
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	gateway := must(net.Dial("tcp", listener.Addr().String()))
	defer gateway.Close()
	relay := must(listener.Accept())
	defer relay.Close()
	var work sync.WaitGroup
	work.Go(func() {
		buffer := make([]byte, 1<<16)
		for at := 0; at < size; {
			rows := buffer[:must(relay.Read(buffer))]
			at += must(f.WriteAt(rows, int64(at)))
			check(syscall.Fdatasync(int(f.Fd())))
			must(relay.Write(rows))
		}
	})
	delays := make([]time.Duration, orderCount())
	work.Go(func() {
		from, row := bufio.NewReader(gateway), make([]byte, fillBytes)
		for i := range delays {
			must(io.ReadFull(from, row))
			delays[i] = time.Since(time.Unix(0, int64(binary.LittleEndian.Uint64(row))))
		}
	})
	row := make([]byte, fillBytes)
	sendOrders(func(due time.Time) {
		binary.LittleEndian.PutUint64(row, uint64(due.UnixNano()))
		must(gateway.Write(row))
	})
	work.Wait()
	return delays
}
