package report

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A period's profit is the difference between two runs from the first fill on: to its end, and to its start. The
// profits of consecutive periods therefore add up to that of the whole.

// carries reports whether the positions before a period are carried into it. A statement stands for those, unless the
// argument carry says that it is older.
func (x *execution) carries() bool {
	return x.isOfPositions() && !x.args.flag("flat") && (x.args.flag("carry") || !x.args.isStatement())
}

func (x *execution) isOfPositions() bool {
	_, hasParam := x.args["flat"]
	return hasParam
}

// takePeriodStart removes the start of the period from the arguments since and from, if positions are carried in.
func (r *positionsRun) takePeriodStart() (err error) {
	if !r.carries() {
		return nil
	}
	if r.since, err = r.args.time("since", r.schema.Unit()); err != nil {
		return err
	}
	delete(r.args, "since")
	if r.since != nil {
		r.carried = append(r.carried, query.Lt("ts", *r.since))
	}
	if from, to := r.bounds(); from > 0 && !r.args.has("opening") {
		r.carried = append(r.carried, query.Lt("seq", from))
		if r.args.has("to") {
			r.args["to"] = strconv.FormatUint(uint64(to), 10)
		}
		r.args["from"] = "0"
	}
	return nil
}

// periodFields returns the fields by which a condition selects a period, and not some positions or some orders.
func (x *execution) periodFields() []string {
	fields := []string{"ts", "seq"}
	for _, m := range x.schema.Members() {
		name := roles.Fold(m.Name)
		if m.IsTime() || m.Name == x.dayField() || strings.HasSuffix(name, "date") {
			fields = append(fields, m.Name)
		}
	}
	return fields
}

// selectPositions sets r.holds and r.selected, and returns the query of the fills. If the argument where has the start
// of a period, the query has the earlier fills too.
func (r *positionsRun) selectPositions(ctx context.Context) (*query.Query, error) {
	q, err := r.history(ctx)
	if err != nil {
		return nil, err
	}
	scope, codes := r.scope(ctx)
	codes.allowUnknown, codes.onUnknown = true, nil // the selection has reported those
	if r.selected, err = (Condition{Where: r.args["where"]}).bind(scope, codes); err != nil {
		return nil, err
	}
	isPlain := !r.args.has("opening") && !r.args.has("day")
	if !r.carries() || !isPlain || !mentions(r.args["where"], r.periodFields()...) {
		return q, nil
	}
	where, err := r.filter(r.selected)
	if err != nil {
		return nil, err
	}
	start := where.CutStart(r.names.accountNames, r.periodFields()...)
	if start.HasStart && r.args.flag("save") {
		return nil, invalid("--save cannot keep the period of --where: give --since or --day, or start --flat")
	}
	if start.HasStart {
		r.selected, r.carried = start.Widened, append(r.carried, start.Earlier)
		r.holds = query.And(r.onlyFills(start.Widened), r.before(r.end))
		q = r.from(r.view).Seqs(r.bounds()).Where(r.holds)
		if r.args.flag("partial") {
			q.OnMissing(r.missing)
		}
	} else if start.HasPeriod && r.omitsEarlierFills(ctx, where) {
		return nil, invalid("--where leaves out earlier fills, so a sale of an earlier purchase would look like a " +
			"short position; give the start as --since or --day, or confirm that with --flat")
	}
	return q, nil
}

// hasPeriod reports whether the totals of a position are those of only some of its fills.
func (r *positionsRun) hasPeriod() bool {
	return r.carried != nil || r.start != (cut{}) || r.args.has("opening")
}

// inPeriod reduces the totals of the positions of q, which are in list, to those of the period. It leaves out the
// positions that were flat throughout.
func (r *positionsRun) inPeriod(ctx context.Context, q query.Query,
	list iter.Seq[query.Position]) (iter.Seq[query.Position], error) {
	env := q.Environment()
	env.Unselected, env.OnUnselected = nil, nil
	o := r.options
	o.Lots = false
	o.Order, o.Amendments = nil, &query.AmendmentOptions{Mode: o.Amendments.Mode}
	earlier, err := q.Where(query.Or(r.carried...)).Positions(ctx, o)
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
			hasFees := p.Fees != nil && p.Fees.Paid.Rat().Sign() != 0
			isFlatThroughout := p.Trades == 0 && p.Quantity.Rat().Sign() == 0 && !hasFees
			if !isFlatThroughout && !yield(p) {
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
	parts.positions, parts.period, parts.allFills = f.Split(fields...)
	return parts, nil
}

// A periodStart is where the records of a period begin.
type periodStart struct {
	seqs []stream.Seq // by partition; its end if it has none
	time int64        // math.MaxInt64 if there are none
}

func (x *execution) findStart(ctx context.Context, period query.Pred) (periodStart, error) {
	start := periodStart{seqs: x.view.ends(), time: math.MaxInt64}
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

// omitsEarlierFills reports whether the argument where leaves out earlier fills by a field of the period. Its
// errors are those that the query will report.
func (r *positionsRun) omitsEarlierFills(ctx context.Context, where *query.Filter) bool {
	_, others, _ := where.Split(r.periodFields()...)
	start, err := r.findStart(ctx, query.And(r.selected, r.isFill()))
	if err != nil || start.time == math.MaxInt64 {
		return false
	}
	omitted := query.And(others, r.isFill(), query.Lt("ts", start.time))
	_, _, found := r.findLast(ctx, omitted, "ts")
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
		return x.goneUntil(partition, gap) < selected.FirstTime()
	}), nil
}

// goneUntil returns the latest time that the records of a gap may have had.
func (x *execution) goneUntil(partition int, gap stream.DroppedError) int64 {
	return x.view.Snapshots[partition].GoneUntil(gap.From)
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
