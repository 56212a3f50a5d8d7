package main

import (
	"context"
	"iter"
	"time"

	"example.com/ledger/examples/exchange/book"
	"example.com/ledger/shapes"
)

// feedDelay is the time from an order to the quote that it causes. Without it, an as-of join would pair each fill
// with the book that the fill left behind. It is below flow.MarketPause, so the next order comes after the quote,
// and it is long enough for tools that cut times to microseconds.
const feedDelay = int64(time.Microsecond)

// writeQuotes appends every change of a symbol's best bid and ask to the stream "quotes".
func (x *exchange) writeQuotes(ctx context.Context, orders []audited, names symbolNames, scale uint8) error {
	return writeDerived(ctx, x.db, "quote", names, scale, quotesOf(orders, x.engine.RisingIDs, x.hasDecisions))
}

// quotesOf matches the day's orders again, and yields a quote after each one that changes the top of its book.
// A symbol's quotes begin when its book has both sides. VenueSeq counts the quotes, so ledgerctl gaps finds no gap.
func quotesOf(orders []audited, risingIDs, preventsSelfTrades bool) iter.Seq2[shapes.Quote, error] {
	return func(yield func(shapes.Quote, error) bool) {
		engine := book.Engine{RisingIDs: risingIDs}
		last := make(map[uint16]shapes.Quote)
		var fills []shapes.Fill
		var sent uint64
		for i := range orders {
			o := &orders[i].Order
			if preventsSelfTrades {
				engine.CancelOwn(o, nil)
			}
			fills, _ = engine.Apply(o, fills[:0])
			bid, ask := engine.Book(o.Sym).Top(shapes.Buy), engine.Book(o.Sym).Top(shapes.Sell)
			q := shapes.Quote{
				BidPx: int64(bid.Px), BidQty: bid.Qty, BidOrders: bid.Orders,
				AskPx: int64(ask.Px), AskQty: ask.Qty, AskOrders: ask.Orders,
			}
			previous, opened := last[o.Sym]
			if q == previous || !opened && (bid.Qty == 0 || ask.Qty == 0) {
				continue
			}
			last[o.Sym] = q
			sent++
			q.Sym, q.TS, q.VenueTS, q.VenueSeq = uint32(o.Sym), o.TS+feedDelay, o.TS, sent
			if !yield(q, nil) {
				return
			}
		}
	}
}
