package main

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"

	"example.com/ledger/examples/exchange/book"
	"example.com/ledger/replay"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// snapshotEvery is the number of orders between snapshots.
const snapshotEvery = 100_000

// An exchange is one trading day in one directory:
//
//	orders/      the journal of orders, Commit
//	fills/       the journal of fills, Sealed
//	snapshots/   the books at two recent orders
//	acks         what was acknowledged to the clients: the witness in this example
//
// It is the replay.State that turns orders into fills.
type exchange struct {
	*journals
	gateway *gateway
	acks    *ackLog
	kill    *killer

	engine   book.Engine
	outcomes [book.Outcomes]int // what became of the orders, by earlier runs too
	matched  []shapes.Order     // whose fills may not be stored yet
}

// Apply matches one order.
func (x *exchange) Apply(o *shapes.Order, fills []shapes.Fill) []shapes.Fill {
	fills, _ = x.match(o, fills)
	return fills
}

func (x *exchange) match(o *shapes.Order, fills []shapes.Fill) ([]shapes.Fill, book.Outcome) {
	fills, outcome := x.engine.Apply(o, fills)
	x.outcomes[outcome]++
	x.matched = append(x.matched, *o)
	return fills, outcome
}

// saved is the content of a snapshot.
type saved struct {
	Engine   *book.Engine
	Outcomes *[book.Outcomes]int
	Bookmark *bookmark
}

func (x *exchange) MarshalBinary() ([]byte, error) {
	var buf bytes.Buffer
	err := gob.NewEncoder(&buf).Encode(saved{&x.engine, &x.outcomes, x.gateway.bookmark.Load()})
	return buf.Bytes(), err
}

func (x *exchange) UnmarshalBinary(data []byte) error {
	s := saved{Engine: &x.engine, Outcomes: &x.outcomes}
	err := gob.NewDecoder(bytes.NewReader(data)).Decode(&s)
	x.gateway.bookmark.Store(s.Bookmark)
	return err
}

// trade matches the orders in the journal, and then those that the gateway adds, until its source or ctx ends.
func (x *exchange) trade(ctx context.Context, r *report) error {
	// The matcher outlasts ctx, to settle the orders that are in flight.
	matching, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	found := recovery{acknowledged: x.acks.n}
	var ended chan error // nil until the gateway runs
	onStep := func(p replay.Progress) error {
		if ended == nil && p.CaughtUp && uint64(p.Input) < x.acks.n {
			return fmt.Errorf("%w: %d orders were acknowledged, and the journal has %d", errDamage, x.acks.n, p.Input)
		}
		if ended == nil {
			found.orders, found.matched = uint64(p.Input), found.matched+len(x.matched)
		}
		if err := x.acknowledge(matching, p.Input); err != nil {
			return err
		}
		switch {
		case ended != nil:
			x.gateway.settled(p.Input)
		case p.CaughtUp:
			r.recovered(found)
			ended = make(chan error, 1)
			go func() {
				ended <- x.gateway.run(ctx, matching, x.orders, p.Input)
				stop()
			}()
		default:
			return ctx.Err()
		}
		return nil
	}
	options := replay.Options{
		Dir: x.snapshotsDir(), Every: snapshotEvery, Follow: true, Consumer: matcherName, OnStep: onStep,
		Snapshots: x.books,
	}
	var err error
	if x.hasDecisions {
		err = replay.Run(matching, x.orders, x.outputs, &decidingExchange{exchange: x}, options)
	} else {
		err = replay.Run(matching, x.orders, x.fills, x, options)
	}
	if errors.Is(err, matching.Err()) { // the gateway has ended, and tells why
		return <-ended
	}
	stop()
	if ended != nil {
		<-ended
	}
	return err
}

// acknowledge tells the clients of the orders below end, whose fills are stored. Here, the clients are a file.
func (x *exchange) acknowledge(ctx context.Context, end stream.Seq) error {
	orders := x.matched
	x.matched = x.matched[:0]
	if uint64(end) <= x.acks.n {
		return nil
	}
	if n := int(uint64(end) - x.acks.n); n <= len(orders) {
		return x.tell(orders[len(orders)-n:])
	}
	// A power loss has taken acknowledgements from before the snapshot.
	for orders, err := range x.orders.Scan(ctx, store.ScanRequest{From: new(stream.Seq(x.acks.n)), To: &end}) {
		if err == nil {
			err = x.tell(orders)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// tell writes acknowledgements. The killer may strike in between.
func (x *exchange) tell(orders []shapes.Order) error {
	now, strike := x.kill.spare(len(orders))
	if err := x.acks.append(orders[:now]); err != nil {
		return err
	}
	if strike {
		return x.kill.strike()
	}
	return nil
}
