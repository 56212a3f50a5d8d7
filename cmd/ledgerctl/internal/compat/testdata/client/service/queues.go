package main

import (
	"errors"
	"fmt"
	"log"

	"example.com/ledger/retention"
	"example.com/ledger/store"
)

// .ci/compat leaves this file out for the releases before 6968b905, whose API lacks what it uses.
func init() {
	additions["6968b905"] = func(db *store.Store) { continueQueue(ensure(db, "go-queue")) }
}

// continueQueue drops an order, whose key the server saves, and resumes from the producer's last record.
func continueQueue(orders store.Typed[order]) {
	check(orders.Declare(ctx, "account", "A7", "A8"))
	producer := must(orders.OpenProducer(ctx, "gateway", uniqueInAccount))
	must(producer.Append(ctx, batch(0)))
	must(orders.Stream().Seal(ctx))
	pending := must(producer.Send(ctx, batch(1)))
	<-pending.Done()
	fmt.Println("the queue's batch", pending.Number())
	check(producer.Close())
	must(orders.Stream().Retain(ctx, retention.Policy{BeforeSeq: 1}, false))

	options := uniqueInAccount
	options.Takeover = true
	producer = must(orders.OpenProducer(ctx, "gateway", options))
	fmt.Println("the queue's last record", must(producer.Last(ctx)))
	if _, err := producer.Append(ctx, batch(0)); !errors.Is(err, store.ErrDuplicate) {
		log.Panicf("a saved key: got %v, want ErrDuplicate", err)
	}
	must(producer.Append(ctx, batch(2)))
	check(producer.Close())
	for records, err := range orders.ScanReusing(ctx, store.ScanRequest{}) {
		check(err)
		for _, record := range records {
			fmt.Println("the queue has", record)
		}
	}
}
