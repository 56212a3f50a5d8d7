package report

import (
	"context"
	"iter"

	"example.com/ledger/query"
)

// A period's profit is the difference between two runs from the first fill on: to its end, and to its start. The
// profits of consecutive periods therefore add up to that of the whole.

// takePeriodStart returns the argument since if positions are carried in, and removes it from the selection.
func (x *execution) takePeriodStart() (*int64, error) {
	if !x.args.flag("carry") {
		return nil, nil
	}
	since, err := x.args.time("since", x.schema.Unit())
	delete(x.args, "since")
	return since, err
}

// inPeriod reduces the totals of the positions of q, which are in list, to those since a time. It leaves out the
// positions that were flat throughout.
func inPeriod(ctx context.Context, q query.Query, o query.PositionOptions, since int64,
	list iter.Seq[query.Position]) (iter.Seq[query.Position], error) {
	o.Order, o.Amendments = nil, &query.AmendmentOptions{Mode: o.Amendments.Mode}
	earlier, err := q.Where(query.Lt("ts", since)).Positions(ctx, o)
	if err != nil {
		return nil, err
	}
	return func(yield func(query.Position) bool) {
		rest := earlier // in the same order as list, which has all of them
		for p := range list {
			if len(rest) > 0 && rest[0].Account == p.Account && rest[0].Instrument == p.Instrument {
				p.Realised = difference(p.Realised, rest[0].Realised)
				p.Bought = difference(p.Bought, rest[0].Bought)
				p.Sold = difference(p.Sold, rest[0].Sold)
				p.Trades -= rest[0].Trades
				rest = rest[1:]
			}
			if (p.Trades > 0 || p.Quantity.Rat().Sign() != 0) && !yield(p) {
				return
			}
		}
	}, nil
}

func difference(a, b query.Value) query.Value {
	n := a.Rat()
	v, _ := valueOf(n.Sub(n, b.Rat()), a.Scale()) // sums of 64-bit products are far from its limit
	return v
}

// noteFlatStart warns if positions leave out earlier records, and nothing stands for those.
func (x *execution) noteFlatStart(ctx context.Context) {
	const advice = "positions start flat, so a sale of an earlier purchase looks like a short position; "
	since, _ := x.args.time("since", x.schema.Unit()) // the selection has checked it
	switch {
	case x.args.isStatement() && x.args.flag("carry"):
		x.note("--carry adds the fills before --since to the positions of --opening; " +
			"leave it out if the file includes them")
	case x.args.isStatement():
	case x.args.has("opening") && since != nil:
		x.note("fills between --opening and --since are left out; --carry includes them")
	case x.args.number("from") > 0:
		x.note("with --from, " + advice + "--opening gives the earlier positions")
	case since != nil && x.mayHaveRecordsBefore(ctx, *since):
		x.note("with --since, " + advice + "--carry carries the earlier positions in")
	}
}

// mayHaveRecordsBefore does not ask a bucket.
func (x *execution) mayHaveRecordsBefore(ctx context.Context, ts int64) bool {
	for i, snap := range x.view.Snapshots {
		if x.view.Start(i) > 0 || len(snap.Tiered()) > 0 {
			return true
		}
	}
	_, _, found := x.findLast(ctx, query.Lt("ts", ts), "ts")
	return found
}
