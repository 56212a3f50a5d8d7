package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"example.com/ledger/examples/exchange/book"
	"example.com/ledger/examples/exchange/flow"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"github.com/HdrHistogram/hdrhistogram-go"
)

const (
	// window is how many batches may be in the journal and not yet acknowledged.
	window = 8
	// bookmarkEvery is the number of orders between bookmarks.
	bookmarkEvery = snapshotEvery / 5
	// latencyMax is the longest latency that is told apart; what takes longer counts as this.
	latencyMax = time.Minute
)

// A gateway journals the orders of a source. It stands for the exchange's clients, and has its own goroutine.
type gateway struct {
	settings  *settings
	source    flow.Source
	generator generator  // inside source; nil for a file
	next      stream.Seq // of the source's next order

	acknowledged chan stream.Seq          // holds the newest end, if the gateway has not seen it
	bookmark     atomic.Pointer[bookmark] // within the journal; it goes into the next snapshot
	speed        speed
}

// A bookmark lets the generator resume without making the whole day again.
type bookmark struct {
	Settings  string
	Next      stream.Seq
	Generator []byte
}

// A batch is orders that are journaled together.
type batch struct {
	*store.Pending
	orders   int
	end      stream.Seq // after its last order
	sent     time.Time  // when it was handed to the journal
	bookmark *bookmark  // at end, or nil
}

// speed is what a run measured of itself.
type speed struct {
	orders  int
	took    time.Duration
	appends uint64                  // batches appended to the two journals
	waits   uint64                  // of these, how many waited for a segment to be sealed
	latency *hdrhistogram.Histogram // ns from handing an order to the journal to its acknowledgement
}

// settled tells the gateway that the orders below end are acknowledged. It never waits.
func (g *gateway) settled(end stream.Seq) {
	select {
	case <-g.acknowledged:
	default:
	}
	g.acknowledged <- end
}

// run journals the source's orders from end on, until the source or ctx ends. Then it waits for their
// acknowledgements, unless matching ends.
func (g *gateway) run(ctx, matching context.Context, orders store.Typed[shapes.Order], end stream.Seq) (err error) {
	if err := g.resume(ctx, orders, end); err != nil {
		return err
	}
	producer, err := orders.OpenProducer(ctx, "", store.ProducerOptions{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, producer.Close()) }()
	g.speed.latency = hdrhistogram.New(int64(time.Microsecond), int64(latencyMax), 3)
	started, buffer := time.Now(), make([]shapes.Order, g.settings.batch)
	var flying []batch
	for more := true; err == nil && (more || len(flying) > 0); {
		if !more || len(flying) == window || len(g.acknowledged) > 0 {
			flying, err = g.await(matching, flying)
			continue
		}
		var b batch
		if b, err = g.send(matching, producer, buffer); b.orders > 0 {
			flying = append(flying, b)
		}
		more = b.orders == len(buffer) && ctx.Err() == nil
	}
	g.speed.took = time.Since(started)
	return err
}

// resume moves the source to the journal's end, and checks on the way that the journal is one of this source.
func (g *gateway) resume(ctx context.Context, orders store.Typed[shapes.Order], end stream.Seq) error {
	b := g.bookmark.Load()
	if b != nil && b.Settings == g.settings.flowKey() && b.Next <= min(end, stream.Seq(g.settings.orders)) {
		if err := g.generator.UnmarshalBinary(b.Generator); err != nil {
			return err
		}
		g.next = b.Next
	}
	return read(ctx, orders, g.next, func(o *shapes.Order) error {
		var want shapes.Order
		err := g.source.Next(&want)
		want.Seq = o.Seq
		g.next++
		switch {
		case err == io.EOF:
			return fmt.Errorf("the input ends at order %d, before the journal: give --orders as before, or more", o.Seq)
		case err == nil && want != *o:
			return fmt.Errorf("order %d in the journal is not that of the input: "+
				"this directory belongs to another input, seed or flow", o.Seq)
		}
		return err
	})
}

// send fills buffer from the source, as far as that reaches, and hands it to the journal.
func (g *gateway) send(ctx context.Context, p *store.Producer[shapes.Order], buffer []shapes.Order) (batch, error) {
	var b batch
	var err error
	for ; b.orders < len(buffer); b.orders++ {
		if err = g.source.Next(&buffer[b.orders]); err != nil {
			break
		}
	}
	if err != nil && err != io.EOF {
		return b, err
	}
	g.next += stream.Seq(b.orders)
	if g.next > book.SeqMax+1 {
		return b, fmt.Errorf("fills name no orders above %d: begin a new day", uint64(book.SeqMax))
	}
	if g.generator != nil && g.next%bookmarkEvery < stream.Seq(b.orders) {
		b.bookmark = &bookmark{Settings: g.settings.flowKey(), Next: g.next}
		if b.bookmark.Generator, err = g.generator.MarshalBinary(); err != nil {
			return b, err
		}
	}
	b.end, b.sent = g.next, time.Now()
	b.Pending, err = p.Send(ctx, buffer[:b.orders])
	return b, err
}

// await waits for acknowledgements, and returns the batches that are still in flight.
func (g *gateway) await(ctx context.Context, flying []batch) ([]batch, error) {
	if _, err := flying[0].Wait(ctx); err != nil {
		return nil, err
	}
	var end stream.Seq
	select {
	case end = <-g.acknowledged:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	for ; len(flying) > 0 && flying[0].end <= end; flying = flying[1:] {
		b := flying[0]
		if b.bookmark != nil {
			g.bookmark.Store(b.bookmark)
		}
		g.speed.orders += b.orders
		waited := min(time.Since(b.sent), latencyMax)
		if err := g.speed.latency.RecordValues(int64(waited), int64(b.orders)); err != nil {
			return nil, err
		}
	}
	return flying, nil
}
