package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const tradesCapacity = 16384

func (j *journals) tradesDir() string { return filepath.Join(j.dir, "trades") }

// writeTrades appends every fill, with the accounts of its two orders, to the stream "trades".
// It skips the fills that an earlier run wrote.
func (j *journals) writeTrades(ctx context.Context, orders []audited, names symbolNames, scale uint8) error {
	typed, err := openOrCreate[shapes.Trade](ctx, j.db, "trade", scale, tradesCapacity, stream.Commit)
	if err != nil {
		return err
	}
	if err := names.save(ctx, typed.Stream()); err != nil {
		return err
	}
	written, err := typed.Stream().Locate(ctx, store.Start{End: true})
	if err != nil {
		return err
	}
	var trades []shapes.Trade
	if err := read(ctx, j.fills, written, func(f *shapes.Fill) error {
		trades = append(trades, tradeOf(f, orders))
		return nil
	}); err != nil {
		return err
	}
	for batch := range slices.Chunk(trades, tradesCapacity) {
		if _, err := typed.Append(ctx, batch); err != nil {
			return err
		}
	}
	_, err = typed.Stream().Seal(ctx)
	return err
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

// requireTrades fails if a day that retention has shortened has no trades, because they need every order.
func (j *journals) requireTrades() error {
	if _, err := os.Stat(j.tradesDir()); err != nil {
		return fmt.Errorf("--trades needs the whole day, but retention has dropped records; use another --dir: %w", err)
	}
	return nil
}
