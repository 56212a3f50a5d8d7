package report

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/access"
	"example.com/ledger/internal/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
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
	queries.WatchUnselected(&q, nil, nil)
	o.Lots = false
	o.Order, o.Amendments = nil, &query.AmendmentOptions{Mode: o.Amendments.Mode}
	earlier, err := q.Where(query.Lt("ts", since)).Positions(ctx, o)
	if err != nil {
		return nil, err
	}
	return withoutEarlier(list, earlier), nil
}

// withoutEarlier subtracts the totals that positions had at the start of a period.
func withoutEarlier(list iter.Seq[query.Position], earlier []query.Position) iter.Seq[query.Position] {
	return func(yield func(query.Position) bool) {
		rest := earlier // in the same order as list, which has all of them
		for p := range list {
			if len(rest) > 0 && rest[0].Account == p.Account && rest[0].Instrument == p.Instrument {
				p.Realised = difference(p.Realised, rest[0].Realised)
				p.Bought = difference(p.Bought, rest[0].Bought)
				p.Sold = difference(p.Sold, rest[0].Sold)
				p.Trades -= rest[0].Trades
				if p.Fees != nil {
					p.Fees = new(*p.Fees) // list may be read again
					p.Fees.Paid = difference(p.Fees.Paid, rest[0].Fees.Paid)
					p.Fees.Realised = difference(p.Fees.Realised, rest[0].Fees.Realised)
				}
				rest = rest[1:]
			}
			if (p.Trades > 0 || p.Quantity.Rat().Sign() != 0) && !yield(p) {
				return
			}
		}
	}
}

func difference(a, b query.Value) query.Value {
	n := a.Rat()
	v, _ := valueOf(n.Sub(n, b.Rat()), a.Scale()) // sums of 64-bit products are far from its limit
	return v
}

// noteFlatStart warns if positions leave out earlier records, and nothing stands for those.
func (r *positionsRun) noteFlatStart(ctx context.Context, names accountNames, list iter.Seq[query.Position]) {
	const advice = "positions start flat, so a sale of an earlier purchase looks like a short position; "
	since, _ := r.args.time("since", r.schema.Unit()) // the selection has checked it
	switch {
	case r.args.isStatement() && r.args.flag("carry"):
		r.note("--carry adds the fills before --since to the positions of --opening; " +
			"leave it out if the file includes them")
	case r.args.isStatement():
	case r.args.has("opening") && since != nil:
		if r.mayHaveFills(ctx, names, query.And(query.Ge("seq", r.saved.Seq), query.Lt("ts", *since))) {
			r.note("fills between --opening and --since are left out; --carry includes them")
		}
	case r.args.number("from") > 0 && r.mayHaveFills(ctx, names, query.Lt("seq", r.args.number("from"))):
		r.note("with --from, " + advice + "--opening gives the earlier positions")
	case since != nil && r.mayHaveFills(ctx, names, query.Lt("ts", *since)):
		r.note("with --since, " + advice + "--carry carries the earlier positions in")
	case r.whereOmitsEarlierFills(ctx, names, list):
		r.note("--where leaves out earlier fills, and " + advice + "give --day, or --since and --carry")
	}
}

// A selectionParts is a condition in two parts, each of which holds wherever the condition does.
type selectionParts struct {
	positions query.Pred // which positions it selects
	period    query.Pred // which of their fills
	allFills  bool       // period excludes nothing
}

func (x *execution) split(holds query.Pred, names accountNames) (parts selectionParts, _ error) {
	f, err := x.filter(holds)
	if err != nil {
		return parts, err
	}
	h := x.roles().Holds()
	fields := slices.Concat(h.Fields, h.Unrelated, []string{names.taker, names.maker, x.sym, x.side})
	parts.positions, parts.period, parts.allFills = queries.Split(f, fields...)
	return parts, nil
}

// A periodStart is where the records of a period begin.
type periodStart struct {
	seqs []stream.Seq // by partition; its end if it has none
	time int64        // math.MaxInt64 if there are none
}

func (x *execution) findStart(ctx context.Context, period query.Pred) (periodStart, error) {
	start := periodStart{seqs: x.view.Ends(), time: math.MaxInt64}
	for i, snap := range x.view.Snapshots {
		q := query.From(snap).Workers(x.workers).Seqs(x.bounds()).Where(period)
		r, err := q.Run(ctx, query.Min("seq"), query.Min("ts"))
		if err != nil {
			return start, err
		}
		if r.Len() == 0 || r.At(0, 0).IsNull() {
			continue
		}
		seq, _ := r.At(0, 0).Uint64()
		ts, _ := r.At(0, 1).Int64()
		start.seqs[i], start.time = stream.Seq(seq), min(start.time, ts)
	}
	return start, nil
}

// whereOmitsEarlierFills reports whether the condition selects a period, by whatever field. Its errors are those that
// the query has already passed or reported.
func (x *execution) whereOmitsEarlierFills(ctx context.Context, names accountNames,
	list iter.Seq[query.Position]) bool {
	where, err := x.parseWhere(ctx)
	if err != nil {
		return false
	}
	parts, err := x.split(where, names)
	if err != nil || parts.allFills {
		return false
	}
	start, err := x.findStart(ctx, parts.period)
	if err != nil {
		return false
	}
	omitted := query.And(parts.positions, x.isFill(), query.Not(where), query.Le("ts", start.time))
	filled, hasFilled := x.schema.Member(x.roles().Field(roles.Filled))
	if hasFilled && !filled.Kind.IsID() && x.roles().Holds().What == schema.HoldsOrders { // an entry is no fill
		omitted = query.And(omitted, query.Ne(filled.Name, 0))
	}
	// A period lacks whole positions too. A condition such as one on an order is about those in the result.
	if x.hasField(x.sym) && !mentions(x.args["where"], "ts", "seq", x.dayField()) {
		var symbols []uint64
		for p := range list {
			symbols = append(symbols, p.Instrument)
		}
		omitted = query.And(omitted, query.In(x.sym, symbols...))
	}
	_, _, found := x.findLast(ctx, omitted, "ts")
	return found
}

// passReplacedGaps lets q skip the dropped records that are older than its period, because a statement stands for
// them. After the query, the result returns the error of any other gap.
func (x *execution) passReplacedGaps(q *query.Query) (failure func() error, _ error) {
	selected, err := x.filter(x.holds)
	if err != nil {
		return nil, err
	}
	return x.passGaps(q, func(partition int, gap stream.DroppedError) bool {
		return x.goneUntil(partition, gap) < queries.FirstTime(selected)
	}), nil
}

// goneUntil returns the latest time that the records of a gap may have had.
func (x *execution) goneUntil(partition int, gap stream.DroppedError) int64 {
	return stream.Internal(access.Key{}).GoneUntil(x.view.Snapshots[partition], gap.From)
}

// passGaps is passReplacedGaps for the gaps that isReplaced accepts.
func (x *execution) passGaps(q *query.Query, isReplaced func(int, stream.DroppedError) bool) func() error {
	var replaced []*stream.DroppedError
	for i, snap := range x.view.Snapshots {
		for _, d := range snap.Dropped() {
			if isReplaced(i, d) && !d.Is(stream.ErrTiered) {
				replaced = append(replaced, x.view.Locate(i, d))
			}
		}
	}
	if len(replaced) == 0 && !x.args.flag("partial") {
		return func() error { return nil }
	}
	var other error
	q.OnMissing(func(gap *stream.DroppedError) {
		covers := func(d *stream.DroppedError) bool {
			return d.Reason == gap.Reason && d.From <= gap.From && gap.To <= d.To
		}
		switch {
		case slices.ContainsFunc(replaced, covers):
		case x.args.flag("partial"):
			x.missing(gap)
		case other == nil:
			other = fmt.Errorf("%w: %w", query.ErrIncomplete, new(*gap))
		}
	})
	return func() error { return other }
}

// mayHaveFills reports whether the selected positions may have fills for which earlier holds. It does not ask a bucket.
func (x *execution) mayHaveFills(ctx context.Context, names accountNames, earlier query.Pred) bool {
	for i, snap := range x.view.Snapshots {
		if x.view.Start(i) > 0 || len(snap.Tiered()) > 0 {
			return true
		}
	}
	parts, err := x.split(x.holds, names)
	if err != nil {
		return true
	}
	_, to := x.bounds()
	_, _, found := x.findAnywhere(ctx, query.And(parts.positions, x.isFill(), earlier, query.Lt("seq", to)), "ts")
	return found
}
