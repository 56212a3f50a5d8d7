package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const tradesCapacity = 16384

func (j *journals) tradesDir() string { return filepath.Join(j.dir, "trades") }

// writeTrades appends every fill, with the accounts of its two orders, to the stream "trades".
// It skips the fills that an earlier run wrote.
func (j *journals) writeTrades(orders []audited, names symbolNames, scale uint8) (err error) {
	s, err := openOrCreate(j.tradesDir(), "trade", scale, stream.Options{
		Capacity: tradesCapacity, Durability: stream.Commit,
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := names.save(s); err != nil {
		return err
	}
	typed, err := stream.Bind[shapes.Trade](s)
	if err != nil {
		return err
	}
	var trades []shapes.Trade
	if err := read(j.fills, true, func(f *shapes.Fill) error {
		trades = append(trades, tradeOf(f, orders))
		return nil
	}); err != nil {
		return err
	}
	for at := int(s.Cursors().Appended); at < len(trades); at += tradesCapacity {
		if _, _, err := typed.Append(trades[at:min(at+tradesCapacity, len(trades))]); err != nil {
			return err
		}
	}
	return s.Seal()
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
