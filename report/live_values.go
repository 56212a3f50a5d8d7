package report

import (
	"context"
	"strconv"
	"time"

	"example.com/ledger/query"
	"example.com/ledger/shapes"
)

// This file gives the rows of a view as values. Each equals its printed cell, so a program gets the same from a server.

// A Position is a row of the query positions.
//
// Plumbing: exported only for store.Position, which describes the fields.
type Position struct {
	Symbol                   string
	Quantity, Cost, Realised query.Value
	Bought, Sold             query.Value
	Trades                   int64
	Note                     string
}

// An OpenOrder is a row of the query orders.
//
// Plumbing: exported only for store.OpenOrder, which describes the fields.
type OpenOrder struct {
	ID, Client, Symbol, Side      string
	Price, Quantity, Filled, Open query.Value
	AveragePrice                  query.Value
	Status                        string
	Entry, FirstFill, Last        time.Time
	Note                          string
}

// Positions answers a lookup of positions from a live view, and calls visit with each position. ok and err are as for
// Answer.
func (vs *LiveViews) Positions(ctx context.Context, source Source, l Lookup, visit func(Position)) (ok bool, err error) {
	ok = vs.read(ctx, source, l, Options{}, func(v *liveView) bool {
		list, ok := v.positions.answer(rowNames{l.Account, l.Symbol})
		if !ok {
			return false
		}
		for _, p := range list {
			visit(v.positions.valuesOf(p))
		}
		err = failureOfPositions(list)
		return true
	})
	return ok, err
}

// OpenOrders answers a lookup of orders from a live view, and calls visit with each order and with the number of all
// orders. ok and err are as for Answer.
func (vs *LiveViews) OpenOrders(ctx context.Context, source Source, l Lookup,
	visit func(o *OpenOrder, count int)) (ok bool, err error) {
	ok = vs.read(ctx, source, l, Options{}, func(v *liveView) bool {
		list, ok := v.open.answer(l.Account)
		if !ok {
			return false
		}
		for _, o := range list {
			visit(v.open.valuesOf(o), len(list))
		}
		err = failureOfOrders(list)
		return true
	})
	return ok, err
}

func (l *livePositions) valuesOf(held *livePosition) Position {
	p, empty := l.describe(held)
	symbol := l.printer.Code(1, p.Instrument)
	l.printer.Begin(func(int) query.Value { return symbol })
	column := 0 // the account's
	if l.symbols.hasField {
		column++
	}
	next := func(v query.Value, cells cellSet) query.Value {
		column++
		if empty&cells != 0 {
			return query.Value{}
		}
		return l.printer.Shown(column, v)
	}
	values := Position{Symbol: held.names.symbol, Quantity: next(p.Quantity, quantityCells), Cost: next(p.Cost, costCells),
		Realised: next(p.Realised, profitCells), Bought: next(p.Bought, quantityCells), Sold: next(p.Sold, quantityCells),
		Note: joinDoubts(held.reasons())}
	if empty&tradesCell == 0 {
		values.Trades = p.Trades
	}
	return values
}

func (l *liveOrders) valuesOf(o *liveOrder) *OpenOrder {
	if o.values != nil {
		return o.values
	}
	p, unit := l.printer, l.query.schema.Unit()
	p.Begin(func(int) query.Value { return o.Symbol })
	timeOf := func(v query.Value) time.Time {
		if ts, isKnown := v.Int64(); isKnown {
			return instant(ts, unit).UTC()
		}
		return time.Time{}
	}
	const side = orderSymbolCell + 1 // the amounts follow
	o.values = &OpenOrder{ID: l.cell(0, o.IDText, o.ID), Client: l.cell(1, o.ClientText, o.Client),
		Symbol: o.names.symbol, Side: l.cell(side, nil, o.Side),
		Price: p.Shown(side+1, o.Price), Quantity: p.Shown(side+2, o.Quantity), Filled: p.Shown(side+3, o.Filled),
		Open: p.Shown(side+4, o.Open), AveragePrice: p.Shown(side+5, o.Average), Status: o.Status,
		Entry: timeOf(o.Entry), FirstFill: timeOf(o.FirstFill), Last: timeOf(o.Last), Note: l.query.noteOf(&o.Order)}
	if code, notCode := strconv.ParseUint(o.values.Side, 10, 8); notCode == nil { // the standard one
		o.values.Side = shapes.Side(code).String()
	}
	return o.values
}
