package main

import (
	"errors"
	"fmt"
	"log"
	"time"

	"example.com/ledger/replay"
	"example.com/ledger/store"
)

// .ci/compat leaves this file out for the releases before c68f28e3, whose API lacks what it uses.
func init() {
	additions["c68f28e3"] = func(db *store.Store) {
		orders := ensure(db, "go-unique")
		scan(orders, `account == "A1"`) // Ensure has declared the field, so this needs no record
		refuseRepeats(orders)
		find(orders)
		netFills(db)
		upgrade(db, orders)
	}
}

func refuseRepeats(orders store.Typed[order]) {
	producer := must(orders.OpenProducer(ctx, "gateway", store.ProducerOptions{New: true, Unique: "client_order_id"}))
	for i := range int64(3) {
		must(producer.Append(ctx, batch(i)))
	}
	if _, err := producer.Append(ctx, batch(1)); !errors.Is(err, store.ErrDuplicate) {
		log.Panicf("a repeated ID: got %v, want ErrDuplicate", err)
	}
	fmt.Println("after a repeated ID", must(producer.Append(ctx, batch(3)))[0].First)
	check(producer.Close())
}

func find(orders store.Typed[order]) {
	ids := []string{"DESK-2"}
	for i := range 1000 { // earlier servers refuse a list of more than 4 KiB
		ids = append(ids, fmt.Sprint("OTHER-", i))
	}
	fmt.Println("found", must(orders.Find(ctx, "client_order_id", ids...)))
}

func netFills(db *store.Store) {
	type fill struct {
		Sym string `ledger:"sym,dict"`
		Qty string `ledger:"qty,scale=8"`
	}
	executions := must(db.Open(ctx, "ruled", store.OpenOptions{MaxStaleness: new(time.Duration)}))
	fills := must(store.BindPartial[fill](executions))
	request := store.ScanRequest{Where: "account == ?", Params: []any{"A2"}, Amendments: "apply"}
	var all []fill
	for step, err := range fills.Scan(ctx, request) {
		all = append(all, must(step, err)...)
	}
	fmt.Println("net fills", all)
}

// upgrade keeps snapshots in a stream, and converts one for the next version.
func upgrade(db *store.Store, in store.Typed[order]) {
	out := ensure(db, "go-upgraded")
	options := replay.Options{Snapshots: must(replay.EnsureSnapshots(ctx, db, "go-snapshots")), Standby: true}
	check(replay.Run(ctx, in, out, totals{}, options))
	check(replay.Verify(ctx, in, out, func() totals { return totals{} }, options))
	must(in.Append(ctx, batch(4)))
	options.Version = 1
	options.Convert = func(version uint32, state []byte) ([]byte, error) {
		fmt.Println("converted", version, string(state))
		return state, nil
	}
	check(replay.Run(ctx, in, out, totals{}, options))
	scan(out, "")
}
