package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A roll continues from an opening. With Monday's opening, which ends at the bar, and --day Tuesday:
//
//	stored records        result
//	Mon | Tue Wed         Wednesday's fill counts next time
//	Mon Tue Mon | Tue     both of Tuesday's fills count now
//	Mon | Tue Mon         the late fill is added to the opening first
//	Mon | bust of Mon     its position is computed again: see positions_rebuild.go
//
// The day's profit is the difference between the positions at its end and at its start. Both have all amendments, so it
// does not depend on the opening. positions_changes.go reports what lies between the opening and the day.

// stages are the positions at four points of a roll. Only the differences of their totals have a meaning.
type stages struct {
	opened     []query.Position // at the opening's cut, as they were known then
	revised    []query.Position // the same, as they are known now
	start, end []query.Position // of the period
}

// beginChain sets the statements that the positions go back to.
func (r *positionsRun) beginChain() {
	first := opening{cut: beforeAll}
	startsWithPeriod := r.start.Until != nil && r.since == nil
	switch {
	case r.saved != nil && r.saved.Basis != nil && len(r.saved.Basis.Chain) > 0:
		r.chain = r.saved.Basis.Chain
		return
	case r.saved != nil && r.statementEnd != nil:
		first.cut = cut{Until: r.statementEnd}
	case r.saved == nil && startsWithPeriod, r.statement != nil && r.day != "":
		first.cut = r.start
	}
	if r.statement != nil && r.statement.day != 0 {
		first.Day = r.statement.day
	}
	if r.statement != nil {
		first.Positions = r.options.Opening.Positions
	}
	r.chain = []opening{first}
}

// rolls reports whether the period or the opening needs a roll.
func (r *positionsRun) rolls() bool {
	switch {
	case r.day != "":
		return true
	case r.saved != nil:
		return r.saved.End != nil || r.chain[0].Day > 0 || r.end.Until != nil
	case r.statement == nil || r.statement.boundary == nil:
		return false
	}
	return r.statement.boundary.stream == r.state.Stream && !r.args.has("from") && !r.selectsOtherPeriod()
}

// rollOpening returns the opening of a roll, and completes the chain.
func (r *positionsRun) rollOpening(ctx context.Context) (opening, error) {
	if s := r.saved; s != nil {
		m := *cmp.Or(s.End, &boundary{Ends: s.allEnds(), Next: ends(&s.Opening), Latest: s.Latest})
		err := r.findLastDay(ctx, &m)
		return opening{m, slices.Collect(s.All)}, err
	}
	if r.statement == nil || r.statement.boundary == nil {
		return r.chain[0], nil
	}
	m := r.statement.boundary
	if m.stream != r.state.Stream {
		if m.cut != beforeAll {
			r.chain[0].cut = m.cut
		}
		return r.chain[0], nil
	}
	r.chain = []opening{{boundary: m.first}, {m.boundary, r.chain[0].Positions}}
	return r.chain[1], r.checkEnds(m.Ends, m.last, ends(&r.state.Opening))
}

// fills returns a query of the fills for which p holds. pins, if not nil, hides the records from those on.
func (r *positionsRun) fills(p query.Pred, pins []stream.Seq) *query.Query {
	q := r.from(r.view).Seqs(r.bounds()).Where(query.And(r.fillFilter, r.isFill(), r.after(r.chain[0].cut), p))
	if pins != nil {
		q.Pin(pins)
	}
	return q
}

func (r *positionsRun) netFills(p query.Pred, pins []stream.Seq) *query.Query {
	return r.own.Amended(r.fills(p, pins))
}

// A pass says how one of the runs of a roll reads the fills.
type pass struct {
	pins  []stream.Seq // if not nil, it hides the records from these on
	notes bool         // what it finds is reported

	// isLazy means that the positions are created while they are read. They then have their lots only with needsLots.
	isLazy, needsLots bool
	memory            *query.Budget // replaces that of the query, unless it is nil
	head              *query.Head   // for the fills after the cut; may be nil
}

// book adds the fills of q to an opening.
func (r *positionsRun) book(ctx context.Context, q *query.Query, from *query.Opening,
	how pass) (list iter.Seq[query.Position], err error) {
	o := r.options
	o.Opening, o.Order = from, new(query.FillOrder)
	o.Lots = o.Method == query.FIFO && (how.needsLots || !how.isLazy)
	if !how.notes {
		o.Amendments = &query.AmendmentOptions{Mode: o.Amendments.Mode}
	}
	if how.memory != nil {
		q.Within(how.memory)
	}
	r.informQuery(ctx, q)
	if how.isLazy {
		list, err = q.PositionsSeq(ctx, o)
	} else {
		var all []query.Position
		all, err = q.Positions(ctx, o)
		list = slices.Values(all)
	}
	if how.notes {
		o.Order.Latest = max(o.Order.Latest, r.options.Order.Latest)
		*r.options.Order = *o.Order
	}
	return list, err
}

// advance returns the positions of an opening with the further fills for which p holds. p holds for all that it has.
func (r *positionsRun) advance(ctx context.Context, o opening, p query.Pred, how pass) ([]query.Position, error) {
	list, err := r.advanceAll(ctx, o.boundary, slices.Values(o.Positions), p, how)
	if err != nil {
		return nil, err
	}
	return slices.Collect(list), nil
}

// advanceAll books the fills after a boundary for which p holds, and the late fills before it, into the positions at
// that boundary.
func (r *positionsRun) advanceAll(ctx context.Context, m boundary, list iter.Seq[query.Position], p query.Pred,
	how pass) (_ iter.Seq[query.Position], err error) {
	if m.Ends != nil {
		if list, err = r.addLateFills(ctx, m, list, p, how); err != nil {
			return nil, err
		}
	}
	q := r.fills(query.And(p, r.after(m.cut)), how.pins)
	failure := r.passGaps(q, func(partition int, gap stream.DroppedError) bool {
		switch {
		case how.isLazy:
			return r.isKept(partition, gap)
		case m.Next != nil || m.cut == beforeAll:
			isOfCheckpoint := r.saved != nil && r.saved.End != nil && m.Until == r.saved.End.Until
			return gap.To <= seqAt(m.Next, partition) || (isOfCheckpoint && r.isKept(partition, gap))
		}
		return r.goneUntil(partition, gap) < *cmp.Or(m.Until, new(r.midnight(m.cut, 1)))
	})
	q.Environment().Head = how.head
	from := query.Opening{Seqs: make([]stream.Seq, len(r.view.Snapshots))}
	if list, err = r.book(ctx, q, queries.Kept().OpeningOf(from, list), how); err != nil {
		return nil, err
	}
	return list, failure()
}

// addLateFills adds the fills that are before a boundary's cut, and were stored after its ends. It also finds the new
// amendments of the fills that the positions have.
func (r *positionsRun) addLateFills(ctx context.Context, m boundary, list iter.Seq[query.Position], p query.Pred,
	how pass) (iter.Seq[query.Position], error) {
	q, own := r.fills(query.And(p, r.before(m.cut)), how.pins), min(len(r.view.Snapshots), len(m.Ends))
	if others := r.around[streamOf(r.view)].others; others != nil {
		env := q.Environment()
		env.Others, env.OthersOpened = others.Snapshots, m.Ends[own:]
	}
	q.WatchAmendments(r.padded(m.Ends)) // one whose fill is dropped must not pass unnoticed
	if r.args.flag("partial") {
		q.OnMissing(r.missing)
	}
	from := query.Opening{Seqs: m.Ends[:own], Latest: m.Latest}
	how.needsLots = true
	if how.isLazy {
		if hasLate, err := r.hasLateRecords(ctx, m); !hasLate || err != nil { // then the positions need not be read
			if err == nil {
				_, err = r.book(ctx, q, &from, how)
			}
			return list, err
		}
	}
	return r.book(ctx, q, queries.Kept().OpeningOf(from, list), how)
}

func (r *positionsRun) hasLateRecords(ctx context.Context, m boundary) (bool, error) {
	for i, snap := range r.view.Snapshots {
		late, err := fills.First(ctx, *query.From(snap).Seqs(seqAt(m.Ends, i), snap.End()), r.before(m.cut), "ts")
		if late.IsFound || err != nil {
			return late.IsFound, err
		}
	}
	return false, nil
}

// padded adds the partitions that a set has gained to a list of ends.
func (r *positionsRun) padded(ends []stream.Seq) []stream.Seq {
	return slices.Concat(ends, make([]stream.Seq, max(len(r.view.Snapshots)-len(ends), 0)))
}

// unchanged returns the positions of an opening in the form that a query gives them.
func (r *positionsRun) unchanged(ctx context.Context, o opening) ([]query.Position, error) {
	q := r.fills(query.Or(), nil).OnMissing(func(*stream.DroppedError) {})
	from := &query.Opening{Seqs: make([]stream.Seq, len(r.view.Snapshots)), Positions: o.Positions}
	list, err := r.book(ctx, q, from, pass{})
	return slices.Collect(list), err
}

// earlier holds for the fills before the period. If that has no start, it holds for those before its end.
func (r *positionsRun) earlier() query.Pred { return query.And(r.before(r.start), r.before(r.end)) }

// stagesFrom computes all stages but the first from a base, for an opening with the cut c.
func (r *positionsRun) stagesFrom(ctx context.Context, base opening, c cut, how pass) (s stages, err error) {
	if s.revised, err = r.advance(ctx, base, query.And(r.before(c), r.earlier()), pass{}); err != nil {
		return s, err
	}
	if r.start != (cut{}) {
		if s.start, err = r.advance(ctx, base, r.earlier(), pass{}); err != nil {
			return s, err
		}
	}
	s.end, err = r.advance(ctx, base, r.before(r.end), how)
	return s, err
}

var errIncludesPeriod = fmt.Errorf("%w includes fills of the period", ErrState)

// checkPrecedes fails with errIncludesPeriod unless all fills of an opening are before the period.
func (r *positionsRun) checkPrecedes(ctx context.Context, o opening) error {
	byDay := r.start.Day > 0 && o.Day > r.start.Day
	byTime := r.start.Until != nil && o.Latest >= *r.start.Until
	isAfterEnd := r.end.Until != nil && o.Latest >= *r.end.Until && r.view.hasGaps()
	if byDay || byTime || isAfterEnd {
		return errIncludesPeriod
	}
	q := r.from(r.view).Where(query.And(r.fillFilter, r.isFill(), r.before(o.cut), query.Not(r.earlier())))
	if o.Ends != nil {
		q.Pin(o.Ends)
	}
	result, err := r.own.Amended(q).Run(ctx, query.Max("ts"))
	if err == nil && result.Len() > 0 && !result.At(0, 0).IsNull() {
		return errIncludesPeriod
	}
	return err
}

// interleaves returns the symbols that have a fill after a cut that may count before one ahead of the cut.
func (r *positionsRun) interleaves(ctx context.Context, c cut) (map[uint64]bool, error) {
	field := "seq"
	if r.options.ByTime {
		field = "ts"
	}
	each := func(p query.Pred, visit func(symbol, at int64)) error {
		fields := []string{field}
		if r.hasField(r.sym) {
			fields = append(fields, r.sym)
		}
		q := r.netFills(query.And(p, r.before(r.end)), nil).OnMissing(func(*stream.DroppedError) {})
		for rows, err := range q.Rows(ctx, fields...) {
			if err != nil {
				return err
			}
			for i, at := range rows.Bits(0) {
				var symbol int64
				if len(fields) > 1 {
					symbol = rows.Bits(1)[i]
				}
				visit(symbol, at)
			}
		}
		return nil
	}
	firsts, earliest, found := map[int64]int64{}, int64(math.MaxInt64), map[uint64]bool{}
	err := each(r.after(c), func(symbol, at int64) {
		if first, ok := firsts[symbol]; !ok || at < first {
			firsts[symbol], earliest = at, min(earliest, at)
		}
	})
	if err != nil || len(firsts) == 0 {
		return nil, err
	}
	err = each(query.And(r.before(c), query.Ge(field, earliest)), func(symbol, at int64) {
		if first, ok := firsts[symbol]; ok && at >= first {
			found[uint64(symbol)] = true
		}
	})
	return found, err
}

// isOutdated reports whether an error means that an opening cannot simply be continued.
func isOutdated(err error) bool {
	return errors.Is(err, query.ErrOpeningAmended) || errors.Is(err, query.ErrOpeningLate) ||
		errors.Is(err, errIncludesPeriod)
}

// roll returns the positions at the start and the end of the period.
func (r *positionsRun) roll(ctx context.Context) (s stages, _ error) {
	o, err := r.rollOpening(ctx)
	if err != nil {
		return s, err
	}
	held, err := r.unchanged(ctx, o)
	if err != nil {
		return s, err
	}
	if err = r.checkPrecedes(ctx, o); err == nil {
		s, err = r.stagesFrom(ctx, o, o.cut, pass{notes: true})
		s.opened = held
	}
	switch {
	case o.Ends == nil:
	case isOutdated(err):
		s, err = r.rebuild(ctx, o, held, err)
	case err == nil:
		s, err = r.restoreOrder(ctx, o, s)
	}
	if err != nil {
		return s, err
	}
	r.findChanges(s)
	return s, r.reviewStatement(ctx, o)
}

// reviewStatement finds what the chain's first statement may lack, among the records that are new to an opening.
func (r *positionsRun) reviewStatement(ctx context.Context, o opening) error {
	c := r.chain[0].cut
	if c == beforeAll {
		return nil
	}
	start := periodStart{seqs: r.padded(o.Ends), time: math.MaxInt64}
	if o.Ends == nil {
		var err error
		if start, err = r.findStart(ctx, query.And(r.isFill(), r.after(c))); err != nil {
			return err
		}
		if err := r.checkDroppedEvening(ctx, c, start); err != nil {
			return err
		}
	}
	replaced := query.And(r.fillFilter, r.before(c))
	r.doubtLateFills(ctx, replaced, start, lateFillReason)
	f, err := r.filter(replaced)
	if err != nil || !r.state.Amended {
		return err
	}
	if o.Ends == nil {
		r.includeOvernightAmendments(ctx, start.seqs)
	}
	q := r.netFills(query.And(r.after(o.cut), r.before(r.end)), nil)
	q.WatchAmendments(start.seqs)
	env := q.Environment()
	env.Unselected, env.OnUnselected = f, func(a query.Amendment) {
		if a.Seq >= seqAt(start.seqs, a.Stream) {
			r.doubtStatement(a)
		}
	}
	for _, err := range q.OnMissing(func(*stream.DroppedError) {}).Limit(1).Rows(ctx, "ts") {
		if err != nil {
			return err
		}
	}
	return nil
}

// checkDroppedEvening refuses dropped records that a statement replaces by their time, if they may be of the next
// trading day.
func (r *positionsRun) checkDroppedEvening(ctx context.Context, c cut, start periodStart) error {
	const weekend = 3
	if r.dayField() == "" || c.Until != nil || r.args.flag("partial") {
		return nil
	}
	for i, snap := range r.view.Snapshots {
		for _, gap := range snap.Dropped() {
			latest := r.goneUntil(i, gap)
			if latest < r.midnight(c, -weekend) || gap.Is(stream.ErrTiered) {
				continue
			}
			_, dayWentOn := r.findFill(ctx, query.And(r.before(c), query.Gt("ts", latest)), nil)
			_, beginsInEvening := r.eveningBefore(ctx, dayOf(dateOf(c.Day).AddDate(0, 0, 1)))
			if (beginsInEvening && !dayWentOn) || latest >= start.time {
				return fmt.Errorf("%w: %w; the trading day may have begun by then; if it has not, add --partial",
					query.ErrIncomplete, r.view.Locate(i, gap))
			}
		}
	}
	return nil
}
