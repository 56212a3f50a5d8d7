package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/testkit/rig"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

// gatewayRate is the single appends per second that the source must keep up with, unless Kafka itself is too slow.
const gatewayRate = 20_000

type fill struct {
	TS     int64
	ExecID string `ledger:"exec_id,char16"`
	Sym    string `ledger:"sym,dict=u16"`
	Px     int64  `ledger:"px,scale=2"`
	Qty    uint32
}

// compareSource offers the source twice its target, so the ratio is at most 2. The first round is a warm-up.
func (r *run) compareSource(ctx context.Context) error {
	kafka := r.producerRate()
	target := min(gatewayRate, kafka/2)
	var ratios []float64
	for round := 0; round <= *rounds && r.Err() == nil; round++ {
		sent, err := r.sourceRate(ctx, fmt.Sprint("source", round), 2*target)
		r.Fail(err)
		if round > 0 && r.Err() == nil {
			ratios = append(ratios, sent/target)
			fmt.Printf("messages per second: %.0f from the source, %.0f from Kafka's producer\n", sent, kafka)
		}
	}
	if err := r.End(); err != nil {
		return err
	}
	slices.Sort(ratios)
	fmt.Printf("The source has %.2f (%.2f to %.2f) of %.0f single appends per second. The target is 1.\n",
		ratios[len(ratios)/2], ratios[0], ratios[len(ratios)-1], target)
	return nil
}

// producerRate measures Kafka's own producer, with messages of about the same size.
func (r *run) producerRate() float64 {
	out := r.Run("", r.connect.Tool("ProducerPerformance", "--topic", "own", "--num-records", fmt.Sprint(*messages),
		"--record-size", "128", "--throughput", "-1")...)
	rates := regexp.MustCompile(`(\d+)[.,]\d+ records/sec`).FindAllStringSubmatch(out, -1)
	if rates == nil {
		r.Fail(fmt.Errorf("ProducerPerformance has printed no rate: %s", out))
		return 0
	}
	rate, err := strconv.ParseFloat(rates[len(rates)-1][1], 64)
	r.Fail(err)
	return rate
}

// sourceRate measures until the source's consumer shows that Kafka has committed all, which it does up to 1 s late.
func (r *run) sourceRate(ctx context.Context, name string, offered float64) (_ float64, err error) {
	var o connect.Options
	o.Client.Token = rig.Token
	db, err := connect.Open(ctx, r.ledger.URL, o)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	fills, err := store.Ensure[fill](ctx, db, name, store.Config{})
	if err != nil {
		return 0, err
	}
	r.worker.Do(http.MethodPut, "/connectors/"+name+"/config", map[string]string{
		"connector.class": "com.example.ledger.kafka.LedgerSourceConnector", "exactly.once.support": "required",
		"ledger.location": r.ledger.URL, "ledger.stream": name, "ledger.token": rig.Token, "ledger.topic": name})
	defer r.worker.Do(http.MethodDelete, "/connectors/"+name, nil)
	r.awaitSent(name, 0)
	began := time.Now()
	if err := appendSingly(ctx, fills, offered); err != nil {
		return 0, err
	}
	r.awaitSent(name, *messages)
	return float64(*messages) / time.Since(began).Seconds(), nil
}

func (r *run) awaitSent(name string, records int) {
	r.Await("the source's consumer", func() bool {
		consumers := r.Run("", r.ledgerctl, "consumers", r.ledger.URL+"/"+name, "--format", "csv")
		return strings.Contains(consumers, fmt.Sprintf(",kafka.%s,%d,", name, records))
	})
}

// appendSingly sends each fill as a batch of its own, at a rate per second.
func appendSingly(ctx context.Context, fills store.Typed[fill], rate float64) error {
	gateway, err := fills.OpenProducer(ctx, "gateway", store.ProducerOptions{})
	if err != nil {
		return err
	}
	began := time.Now()
	for n := 0; n < *messages && err == nil; n++ {
		due := began.Add(time.Duration(float64(n) / rate * float64(time.Second)))
		time.Sleep(time.Until(due))
		one := fill{TS: due.UnixNano(), ExecID: fmt.Sprint("X-", n), Sym: fmt.Sprint("S", n%50), Px: 1025, Qty: 100}
		_, err = gateway.Send(ctx, []fill{one})
	}
	return errors.Join(err, gateway.Close())
}
