package main

import (
	"context"
	"errors"

	"example.com/ledger/shapes"
)

var errStopped = errors.New("the reader of the trades has stopped")

// writeTrades appends every fill, with the accounts of its two orders, to the stream "trades".
func (j *journals) writeTrades(ctx context.Context, orders []audited, names symbolNames, scale uint8) error {
	return writeDerived(ctx, j.db, "trade", names, scale, func(yield func(shapes.Trade, error) bool) {
		err := j.readOutputs(ctx, func(o *output) error {
			if o.Kind == shapes.Execute && !yield(tradeOf(o.fill(), orders), nil) {
				return errStopped
			}
			return nil
		})
		if err != nil && !errors.Is(err, errStopped) {
			yield(shapes.Trade{}, err)
		}
	})
}

// tradeOf joins an audited fill with its orders. A hidden order's print has no maker.
func tradeOf(f *shapes.Fill, orders []audited) shapes.Trade {
	taker := &orders[f.Taker].Order
	t := shapes.Trade{
		TS: f.TS, VenueTS: f.TS, Px: int64(f.Px), Qty: int64(f.Qty), Trade: f.Seq + 1,
		TakerOrder: uint64(taker.Order), TakerAcct: taker.Account,
		Flags: uint32(f.Flags), Sym: uint32(f.Sym), Side: f.Side,
	}
	if f.Flags&shapes.FlagHidden == 0 {
		maker := &orders[f.Maker].Order
		t.MakerOrder, t.MakerAcct = uint64(maker.Order), maker.Account
	}
	return t
}
