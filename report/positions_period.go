package report

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A period's profit is the difference between two runs from the first fill on: to its end, and to its start. The
// profits of consecutive periods therefore add up to that of the whole.

// carries reports whether the positions before a period are carried into it. A statement stands for those, unless the
// argument carry says that it is older.
func (r *positionsRun) carries() bool {
	return !r.args.flag("flat") && (r.args.flag("carry") || !r.args.isStatement())
}

// takePeriodStart makes the query read from before the start of its period, if positions are carried in.
func (r *positionsRun) takePeriodStart() {
	if !r.carries() {
		return
	}
	whole := r.period
	r.since, whole.since = whole.since, nil
	if r.since != nil {
		r.carried = append(r.carried, query.Lt("ts", *r.since))
	}
	if whole.from > 0 && !r.hasOpening() {
		r.carried = append(r.carried, query.Lt("seq", whole.from))
		whole.from = 0
	}
	r.setPeriod(whole)
}

// filtersPeriod reports whether the filter names a field of the period.
func (r *positionsRun) filtersPeriod() bool {
	isOfPeriod := func(field string) bool { return slices.Contains(r.periodFields(), field) }
	return slices.ContainsFunc(r.where.pred.Fields(), isOfPeriod)
}

// periodFields returns the fields by which a condition selects a period, and not some positions or some orders.
func (r *positionsRun) periodFields() []string {
	fields := []string{"ts", "seq"}
	for _, m := range r.schema.Members() {
		name := roles.Fold(m.Name)
		if m.IsTime() || m.Name == r.dayField() || strings.HasSuffix(name, "date") {
			fields = append(fields, m.Name)
		}
	}
	return fields
}

// selectPositions sets r.holds and r.widened, and returns the query of the fills. If the argument where has the start
// of a period, the query has the earlier fills too.
func (r *positionsRun) selectPositions(ctx context.Context) (*query.Query, error) {
	q, err := r.history(ctx)
	if err != nil {
		return nil, err
	}
	r.widened = r.where.pred
	isPlain := !r.hasOpening() && r.day == ""
	if !r.carries() || !isPlain || !r.filtersPeriod() {
		return q, nil
	}
	where, err := r.filter(r.widened)
	if err != nil {
		return nil, err
	}
	start := where.CutStart(r.names.accountNames, r.periodFields()...)
	if start.HasStart && r.args.flag("save") {
		return nil, invalid("--save cannot keep the period of --where: give --since or --day, or start --flat")
	}
	if start.HasStart {
		r.widened, r.carried = start.Widened, append(r.carried, start.Earlier)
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
	return r.carried != nil || r.start != (cut{}) || r.args.has("opening") || (r.kept.isInUse && r.beginsWithStatement())
}

// beginsWithStatement reports whether the positions go back to a statement, and not to the first record.
func (r *positionsRun) beginsWithStatement() bool {
	return r.chain[0].cut != beforeAll || len(r.chain[0].Positions) > 0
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

func (r *positionsRun) split(holds query.Pred, names accountNames) (parts selectionParts, _ error) {
	f, err := r.filter(holds)
	if err != nil {
		return parts, err
	}
	fields := slices.Concat(r.own.Selectors, []string{names.taker, names.maker, r.sym, r.side})
	parts.positions, parts.period, parts.allFills = f.Split(fields...)
	return parts, nil
}

// A periodStart is where the records of a period begin.
type periodStart struct {
	seqs []stream.Seq // by partition; its end if it has none
	time int64        // math.MaxInt64 if there are none
}

func (r *positionsRun) findStart(ctx context.Context, period query.Pred) (periodStart, error) {
	start := periodStart{seqs: r.view.ends(), time: math.MaxInt64}
	for i, snap := range r.view.Snapshots {
		q := query.From(snap).Workers(r.workers).Seqs(r.bounds()).Where(period)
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

// omitsEarlierFills reports whether the argument where leaves out earlier fills by a field of the period.
func (r *positionsRun) omitsEarlierFills(ctx context.Context, where *query.Filter) bool {
	_, others, _ := where.Split(r.periodFields()...)
	start, err := r.findStart(ctx, query.And(r.widened, r.isFill()))
	r.refuse(err)
	if err != nil || start.time == math.MaxInt64 {
		return false
	}
	omitted := query.And(others, r.isFill(), query.Lt("ts", start.time))
	_, _, found := r.findLast(ctx, omitted, "ts")
	return found
}

// passReplacedGaps lets q skip the dropped records that are older than its period, because a statement stands for
// them. After the query, the result returns the error of any other gap.
func (r *positionsRun) passReplacedGaps(q *query.Query) (failure func() error, _ error) {
	selected, err := r.filter(r.holds)
	if err != nil {
		return nil, err
	}
	return r.passGaps(q, func(partition int, gap stream.DroppedError) bool {
		return r.goneUntil(partition, gap) < selected.FirstTime()
	}), nil
}

// goneUntil returns the latest time that the records of a gap may have had.
func (x *execution) goneUntil(partition int, gap stream.DroppedError) int64 {
	return x.view.Snapshots[partition].GoneUntil(gap.From)
}

// passGaps is passReplacedGaps for the gaps that isReplaced accepts.
func (r *positionsRun) passGaps(q *query.Query, isReplaced func(int, stream.DroppedError) bool) func() error {
	var replaced []*stream.DroppedError
	for i, snap := range r.view.Snapshots {
		for _, d := range snap.Dropped() {
			if isReplaced(i, d) && !d.Is(stream.ErrTiered) {
				replaced = append(replaced, r.view.Locate(i, d))
			}
		}
	}
	if len(replaced) == 0 && !r.args.flag("partial") {
		return func() error { return nil }
	}
	var other error
	q.OnMissing(func(gap *stream.DroppedError) {
		covers := func(d *stream.DroppedError) bool {
			return d.Reason == gap.Reason && d.From <= gap.From && gap.To <= d.To
		}
		switch {
		case slices.ContainsFunc(replaced, covers):
		case r.args.flag("partial"):
			r.missing(gap)
		case other == nil:
			other = fmt.Errorf("%w: %w", query.ErrIncomplete, new(*gap))
		}
	})
	return func() error { return other }
}
