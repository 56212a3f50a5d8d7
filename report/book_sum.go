package report

import (
	"context"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
)

// A book is the sum of the open orders. For one stream, query.Books comes to that sum faster and in less memory, but it
// keeps only the side, the price and the quantity of an order. This file adds up the list of orders where that is too
// little.

// filtersOrders reports whether the argument where tests a value that not every record of an order repeats.
func (b *bookRun) filtersOrders() (bool, error) {
	where, err := b.filter(b.holds)
	if err != nil {
		return false, err
	}
	return where.Tests(b.roles().Field(roles.Account), b.side, b.px, b.qty), nil
}

// mayHaveMisread reports whether the list of orders may explain the records that a replay could not place. The trades
// and the end of an order that never rests look like those of a missing order.
func (b *bookRun) mayHaveMisread(ctx context.Context, books []query.Book) bool {
	if slices.ContainsFunc(books, func(book query.Book) bool { return book.Unclear > 0 }) {
		return true
	}
	lacksOrders := slices.ContainsFunc(books, func(book query.Book) bool { return book.Unknown > 0 })
	if !lacksOrders || b.hasField("venue_seq") {
		return false
	}
	return b.hasImmediateOrders(ctx) || b.hasKind(ctx, shapes.Reject) || b.hasUnpricedOrders(ctx)
}

// hasUnpricedOrders reports whether some order has a null price, and so rests at no level.
func (b *bookRun) hasUnpricedOrders(ctx context.Context) bool {
	if _, hasNull := b.own.DeclaredNulls()[b.px]; !hasNull {
		return false
	}
	enters := fills.HasCode(b.roles(), roles.Kind, shapes.Limit, shapes.PostOnly)
	found, err := b.own.ExistsAnywhere(ctx, query.And(enters, query.Not(b.own.Known(b.px, query.And()))))
	b.refuse(err)
	return found
}

// sumOpenOrders prints the levels of the orders that orders --open lists. With countsMissing, it also looks at the
// closed orders, because an order without a start shows that the book may lack others.
func (b *bookRun) sumOpenOrders(ctx context.Context, countsMissing bool) error {
	q, err := openOrderQuery(ctx, b.execution)
	if err != nil {
		return err
	}
	found, err := q.list(ctx, !countsMissing, nil)
	if err != nil {
		return err
	}
	sum := query.NewBookSum(b.from(b.view))
	for list := found.OrderList; ; {
		for order := range list.All {
			found.doubts.withhold(order)
			if err := sum.Add(order, countsMissing); err != nil {
				return err
			}
		}
		if list.Next == nil {
			break
		}
		if list, err = list.Next(ctx); err != nil {
			return err
		}
	}
	books, err := sum.Books(int(b.args.number("levels")))
	if err != nil {
		return err
	}
	return b.writeLevels(books, q.quantityDecimals(), func(n int64) doubt {
		return doubtf("the book may lack %s, which orders --open lists as unknown", units.Plural(uint64(n), "order"))
	})
}
