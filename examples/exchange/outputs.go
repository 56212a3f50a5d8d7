package main

import (
	"context"
	"fmt"

	"example.com/ledger/examples/exchange/book"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// With --prevent-self-trades, the engine ends orders by itself. A replay has one output, so the stream of fills then
// has a kind, and stores those decisions between the trades. ledgerctl orders and book need them.

// An output is a shapes.Fill with a kind. A decision names only the order that it concerns.
type output struct {
	Seq   uint64
	TS    int64
	Px    int32 `ledger:"px,scale=2"`
	Qty   int32
	Taker uint32 `ledger:"taker,role=taker_seq"`
	Maker uint32 `ledger:"maker,role=maker_seq"`
	Sym   uint16
	Side  shapes.Side
	Flags uint8
	Kind  shapes.Kind `ledger:"kind,role=kind"` // Execute for a fill, Cancel for a prevented self-trade, or Reject
}

func outputOf(f *shapes.Fill) output {
	return output{Seq: f.Seq, TS: f.TS, Px: f.Px, Qty: f.Qty, Taker: f.Taker, Maker: f.Maker, Sym: f.Sym, Side: f.Side,
		Flags: f.Flags, Kind: shapes.Execute}
}

func (o *output) fill() *shapes.Fill {
	return &shapes.Fill{Seq: o.Seq, TS: o.TS, Px: o.Px, Qty: o.Qty, Taker: o.Taker, Maker: o.Maker, Sym: o.Sym,
		Side: o.Side, Flags: o.Flags}
}

// A decidingExchange is the replay.State that turns orders into outputs.
type decidingExchange struct {
	*exchange
	cancelled []book.Resting // scratch
	traded    []shapes.Fill  // scratch
}

// Apply cancels the orders that o's account would trade with itself, and then matches o.
func (x *decidingExchange) Apply(o *shapes.Order, outputs []output) []output {
	x.cancelled = x.engine.CancelOwn(o, x.cancelled[:0])
	for _, own := range x.cancelled {
		outputs = append(outputs, output{TS: o.TS, Kind: shapes.Cancel, Maker: own.Seq, Sym: own.Sym, Side: own.Side,
			Px: own.Px, Qty: own.Qty})
	}
	var outcome book.Outcome
	x.traded, outcome = x.match(o, x.traded[:0])
	if outcome != book.Accepted {
		return append(outputs, output{TS: o.TS, Kind: shapes.Reject, Taker: uint32(o.Seq), Sym: o.Sym, Side: o.Side})
	}
	for i := range x.traded {
		outputs = append(outputs, outputOf(&x.traded[i]))
	}
	return outputs
}

// openOutputs opens the stream of fills of a day that has decisions too.
func openOutputs(ctx context.Context, db *store.Store) (none store.Typed[output], _ error) {
	config := store.Config{Capacity: fillsCapacity, Durability: stream.Sealed}
	created, err := store.Ensure[output](ctx, db, "fills", config)
	if err != nil {
		return none, fmt.Errorf("fills: %w; give --prevent-self-trades on all runs of a day, or on none", err)
	}
	if err := created.Stream().Close(); err != nil {
		return none, err
	}
	s, err := db.Open(ctx, "fills", store.OpenOptions{Write: true})
	if err != nil {
		return none, fmt.Errorf("fills: %w", err)
	}
	return store.Bind[output](s)
}

// fillStream returns the second journal, whichever type its records have.
func (j *journals) fillStream() *store.Stream {
	if j.hasDecisions {
		return j.outputs.Stream()
	}
	return j.fills.Stream()
}

// readOutputs calls do with each record of the second journal.
func (j *journals) readOutputs(ctx context.Context, do func(*output) error) error {
	if j.hasDecisions {
		return read(ctx, j.outputs, 0, do)
	}
	return read(ctx, j.fills, 0, func(f *shapes.Fill) error { return do(new(outputOf(f))) })
}
