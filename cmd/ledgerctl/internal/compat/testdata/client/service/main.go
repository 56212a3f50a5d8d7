// Command service LOCATION uses what package store gained in 4aa0460, and package replay, and prints what it sees.
// With a release as a further argument, it uses what they gained in that one instead. .ci/compat builds it with the
// release and with the working tree.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	"example.com/ledger/replay"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

var ctx = context.Background()

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

type order struct {
	Seq     uint64
	TS      time.Time
	ID      string `ledger:"id,uuid"`
	Client  string `ledger:"client_order_id,char24"`
	Account string `ledger:"account,dict"`
	Px      string `ledger:"px,scale=2"`
	Qty     int64
}

func batch(i int64) []order {
	return []order{{TS: time.Unix(1700000000+i, 0), ID: fmt.Sprintf("123e4567-e89b-12d3-a456-%012d", i),
		Client: fmt.Sprint("DESK-", i), Account: fmt.Sprint("A", i%2), Px: "10.25", Qty: 1 + i}}
}

func ensure(db *store.Store, name string) store.Typed[order] {
	return must(store.Ensure[order](ctx, db, name, store.Config{Capacity: 16}))
}

// additions has what later releases added, by release.
var additions = map[string]func(*store.Store){}

func main() {
	db := must(connect.Open(ctx, os.Args[1], connect.Options{}))
	if len(os.Args) > 2 {
		additions[os.Args[2]](db)
		check(db.Close())
		return
	}
	orders := ensure(db, "go-orders")
	produce(orders)
	sendSingly(db)
	read(orders)
	resume(orders)
	standby(orders)
	derive(orders, ensure(db, "go-totals"))
	check(db.Close())
}

func produce(orders store.Typed[order]) {
	first := must(orders.OpenProducer(ctx, "gateway", store.ProducerOptions{New: true}))
	for i := range int64(4) {
		must(first.Send(ctx, batch(i)))
	}
	check(first.Flush(ctx))
	second := must(orders.OpenProducer(ctx, "gateway", store.ProducerOptions{Takeover: true}))
	fmt.Println("newest batch", second.Newest())
	if _, err := first.Append(ctx, batch(9)); !errors.Is(err, store.ErrFenced) {
		log.Panicf("after a takeover: got %v, want ErrFenced", err)
	}
	_ = first.Close() // it has failed
	appended := must(second.Append(ctx, batch(4)))[0]
	fmt.Println("produced", appended.First, appended.End, appended.Repeated)
	check(second.Close())
}

// sendSingly sends more batches than may be on their way, which a client of 745f641c combines if the server allows it.
// Each must keep its own outcome and its number.
func sendSingly(db *store.Store) {
	const count = 600
	orders := must(store.Ensure[order](ctx, db, "go-single", store.Config{Capacity: 1024}))
	producer := must(orders.OpenProducer(ctx, "gateway", store.ProducerOptions{New: true}))
	var sent []*store.Pending
	for i := range int64(count) {
		sent = append(sent, must(producer.Send(ctx, batch(i))))
	}
	for i, pending := range sent {
		if a := must(pending.Wait(ctx))[0]; int(a.First) != i || int(a.End) != i+1 || a.Repeated {
			log.Panicf("batch %d was stored as %+v", i+1, a)
		}
	}
	check(producer.Close())
	producer = must(orders.OpenProducer(ctx, "gateway", store.ProducerOptions{Takeover: true}))
	fmt.Println("single batches", producer.Newest())
	check(producer.Close())
	scan(orders, "qty == 1 || qty == 300 || qty >= 600")
}

func scan(s store.Typed[order], where string) {
	var all []order
	for orders, err := range s.Scan(ctx, store.ScanRequest{Where: where}) {
		all = append(all, must(orders, err)...)
	}
	fmt.Println(s.Stream().Name(), "scan", all)
}

func read(orders store.Typed[order]) {
	scan(orders, `account == "A1" || client_order_id == "DESK-2"`)
	type volume struct {
		Account string
		Qty     int64 `ledger:"sum(qty)"`
	}
	args := report.Args{"select": "sum(qty)", "by": "account"}
	fmt.Println("volumes", must(store.Query[volume](ctx, orders.Stream(), "query", args)))
}

func resume(orders store.Typed[order]) {
	var cursor store.Cursor
	for step, err := range orders.Stream().Scan(ctx, store.ScanRequest{Limit: 3}) {
		check(err)
		cursor = slices.Clone(step.Cursor)
	}
	for i, start := range []store.Start{store.FromCursor(cursor), store.FromSeq(1)} {
		for step, err := range orders.Consume(ctx, "risk", store.ConsumeOptions{Start: start, Restart: true}) {
			fmt.Println("restart", i, "at", must(step, err)[0].Seq)
			break
		}
	}
}

// standby requires a second loop to wait while the first holds the consumer's name.
func standby(orders store.Typed[order]) {
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	onNote := func(text string) {
		if strings.Contains(text, "standby") {
			cancel()
		}
	}
	other := must(connect.Open(ctx, os.Args[1], connect.Options{OnNote: onNote}))
	same := ensure(other, "go-orders")
	for _, err := range orders.Consume(ctx, "locked", store.ConsumeOptions{}) {
		check(err)
		for _, err := range same.Consume(waiting, "locked", store.ConsumeOptions{}) {
			if !errors.Is(err, context.Canceled) {
				log.Panicf("a second loop did not wait: %v", err)
			}
		}
		break
	}
	check(other.Close())
}

// totals outputs each order with the sum of its account's quantities so far.
type totals map[string]int64

func (s totals) Apply(in *order, out []order) []order {
	s[in.Account] += in.Qty
	total := *in
	total.Qty = s[in.Account]
	return append(out, total)
}

func (s totals) MarshalBinary() ([]byte, error) { return json.Marshal(s) }
func (s totals) UnmarshalBinary(b []byte) error { return json.Unmarshal(b, &s) }

func derive(in, out store.Typed[order]) {
	options := replay.Options{Dir: "snapshots"}
	check(replay.Run(ctx, in, out, totals{}, options))
	must(in.Append(ctx, batch(5)))
	check(replay.Run(ctx, in, out, totals{}, options))
	scan(out, "")
}
