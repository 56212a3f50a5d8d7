package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"example.com/ledger/replay"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

// .ci/compat leaves this file out for the releases before 745f641c, whose API lacks what it uses.
func init() {
	additions["745f641c"] = func(db *store.Store) {
		orders := ensure(db, "go-gateways")
		refuseAcrossProducers(orders)
		manageSnapshots(db, orders)
		refuseAfterRetention(ensure(db, "go-retained"))
	}
}

var uniqueInAccount = store.ProducerOptions{Unique: "account,client_order_id", Window: time.Hour}

// refuseAcrossProducers opens both gateways first, so only the server can know the other's keys.
func refuseAcrossProducers(orders store.Typed[order]) {
	other := must(connect.Open(ctx, os.Args[1], connect.Options{}))
	east := must(orders.OpenProducer(ctx, "east", uniqueInAccount))
	west := must(ensure(other, orders.Stream().Name()).OpenProducer(ctx, "west", uniqueInAccount))
	must(east.Append(ctx, batch(0)))

	_, err := west.Append(ctx, append(batch(1), batch(0)...))
	repeated, ok := errors.AsType[*store.DuplicateError](err)
	if !ok {
		log.Panicf("the key of another producer: got %v, want a DuplicateError", err)
	}
	fmt.Println("refused record", repeated.Record, repeated.Scope, repeated.ID)

	sameID := batch(0)
	sameID[0].Account = "A9"
	must(west.Append(ctx, sameID))
	fmt.Println("batches after a refusal", west.Newest())
	check(east.Close())
	check(west.Close())
	check(other.Close())
	scan(orders, "")
}

// refuseAfterRetention drops an order. Its repetition is still refused, but an order of the next day is not.
func refuseAfterRetention(orders store.Typed[order]) {
	const day = 24 * 60 * 60
	producer := must(orders.OpenProducer(ctx, "gateway", uniqueInAccount))
	must(producer.Append(ctx, batch(0)))
	must(orders.Stream().Seal(ctx))
	must(producer.Append(ctx, batch(1)))
	check(producer.Close())
	must(orders.Stream().Retain(ctx, retention.Policy{BeforeSeq: 1}, false))

	options := uniqueInAccount
	options.Takeover = true
	producer = must(orders.OpenProducer(ctx, "gateway", options))
	_, err := producer.Append(ctx, batch(0))
	if !errors.Is(err, store.ErrKeysGone) && !errors.Is(err, store.ErrDuplicate) {
		log.Panicf("the key of a dropped record: got %v, want a refusal", err)
	}
	fmt.Println("after a gap", must(producer.Append(ctx, batch(day)))[0].First)
	check(producer.Close())
}

// manageSnapshots takes a service over, and then reads and discards its newest snapshot.
func manageSnapshots(db *store.Store, in store.Typed[order]) {
	out := ensure(db, "go-gateway-totals")
	options := replay.Options{Snapshots: must(replay.EnsureSnapshots(ctx, db, "go-managed")), Standby: true}
	var takeover uint64
	options.OnStep = func(p replay.Progress) error {
		takeover = p.Takeover
		return nil
	}
	for i := range int64(2) {
		must(in.Append(ctx, batch(2+i)))
		check(replay.Run(ctx, in, out, totals{}, options))
		fmt.Println("run", i, "is takeover", takeover)
	}
	list := must(replay.ListSnapshots(ctx, options))
	for _, s := range list {
		start := must(replay.ReadSnapshot(ctx, options, s.ID))
		fmt.Println("snapshot", s.Status, start.Input, start.Output, string(start.State))
	}
	check(replay.DiscardSnapshot(ctx, options, list[len(list)-1].ID))
}
