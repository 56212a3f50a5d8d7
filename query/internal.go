package query

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Internal returns the operations that only this module may call.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}

// WatchAmendments makes q examine all amendments from these sequence numbers on, even those of other trades.
func (internalAPI) WatchAmendments(q *Query, from []stream.Seq) { q.watched = from }

// WatchUnselected calls visit for each amendment that q examines and does not select, if f holds for it or its trade.
func (internalAPI) WatchUnselected(q *Query, f *Filter, visit func(Amendment)) {
	q.bystanders, q.onBystander = f, visit
}

// IsInSecondCurrency reports whether the positions in a symbol have Position.SecondCurrency.
func (internalAPI) IsInSecondCurrency(symbol string) bool { return isInSecondCurrency(symbol) }

// UseNames gives q the strings of its stream, for its sides and kinds and for what a correction omits.
func (internalAPI) UseNames(q *Query, d Dictionary) { q.names = d }

// UseRoles gives q the roles that a flag has stated.
func (internalAPI) UseRoles(q *Query, stated roles.Stated) { q.stated = stated }

// NewFilter is the function NewFilter, with the words and the nulls of a stream.
func (internalAPI) NewFilter(r roles.Resolver, p Pred) (*Filter, error) {
	return newFilter(r, r.Nulls(), p)
}

// AmendAcross makes the query of one partition apply the amendments that are in the others. opened has the end of each
// of those when the query's Opening was saved, or is shorter.
func (internalAPI) AmendAcross(q *Query, others []*stream.Snapshot, opened []stream.Seq) {
	q.others, q.othersOpened = others, opened
}

// Pin hides the records of each snapshot from its element of ends on, amendments too. Those of AmendAcross follow the
// query's own. A snapshot without an element is hidden entirely.
func (internalAPI) Pin(q *Query, ends []stream.Seq) {
	q.pins = make([]stream.Seq, len(q.snapshots())+len(q.others))
	copy(q.pins, ends)
	if q.several == nil {
		q.Where(Lt("seq", q.pins[0]))
	}
}

// WatchLostFees makes Positions call visit for each memo whose fee belongs to no fill.
func (internalAPI) WatchLostFees(q *Query, visit func(stream.Seq)) { q.onLostFee = visit }

// UseFileEnds tells Positions where imported files end, if it asks. The times across such an end show no direction.
func (internalAPI) UseFileEnds(q *Query, ends func(snapshot int) []stream.Seq) { q.fileEnds = ends }

// AmendedFilters returns a copy of f for each snapshot of q, whose Scan yields the amended records. They also fit
// later snapshots with the same records. q's condition limits the records that will be scanned. In each snapshot,
// records from its element of ends on do not count.
func (internalAPI) AmendedFilters(ctx context.Context, f *Filter, q *Query, ends []stream.Seq) ([]*Filter, error) {
	a := &amender{q: q.oneBudget().Where(f.t.pred()), pinned: ends}
	amended, err := a.run(ctx, nil, memberNames(q.s))
	if err != nil {
		return nil, err
	}
	var filters []*Filter
	for _, v := range q.snapshots() {
		filters = append(filters, &Filter{s: f.s, t: f.t, edits: amended.edits[v]})
	}
	return filters, nil
}

// SelectsAmendment reports whether f selects a bust or correction in [from, to). It is for a note, and so asks the
// bucket only for segments that a scan would read, and passes over what it cannot read.
func (internalAPI) SelectsAmendment(ctx context.Context, f *Filter, v *stream.Snapshot, from, to stream.Seq) bool {
	flagged, err := ParseWhere(f.s, fmt.Sprintf("flags >= %d && flags & %d != 0", shapes.FlagCorrect, amendmentBits))
	if err != nil {
		return false
	}
	q := From(v).Workers(1).Seqs(from, to).Where(And(flagged, f.t.pred())).OnMissing(func(*stream.DroppedError) {})
	for _, err := range q.Limit(1).storedRows(ctx, "ts") {
		return err == nil
	}
	return false
}

// MayHold reports whether f can select a record that has the same values as rec in the named fields.
func (internalAPI) MayHold(f *Filter, rec []byte, fields ...string) bool {
	var cols []int
	for _, name := range fields {
		if id, ok := f.s.Index(name); ok {
			cols = append(cols, id)
		}
	}
	return f.match(f.t.on(cols), rec)
}

// Split returns two conditions that hold wherever f does: one on the named fields, and one on all others. exact means
// that f is the first of them.
func (internalAPI) Split(f *Filter, fields ...string) (named, others Pred, exact bool) {
	cols, rest := []int{}, []int{colSeq, colTime}
	for id := range f.s.NumFields() {
		if slices.Contains(fields, f.s.MemberOf(id).Name) {
			cols = append(cols, id)
		} else {
			rest = append(rest, id)
		}
	}
	exact = !slices.ContainsFunc(f.t.columns(nil), func(id int) bool { return !slices.Contains(cols, id) })
	return f.t.on(cols).pred(), f.t.on(rest).pred(), exact
}

// A periodStart is a condition without the lower bounds of its period.
type periodStart struct {
	Widened   Pred
	Earlier   Pred // holds for the records below any of those bounds
	HasStart  bool // there was such a bound
	HasPeriod bool // some part of the condition compares a field of the period with constants
}

// CutStart removes from a condition the lower bounds that it demands of some fields, such as ts. Strings have no order,
// and so no bound. A 0 stands for no value in a stored field, and stays excluded.
func (internalAPI) CutStart(f *Filter, d Dictionary, fields ...string) (start periodStart) {
	where := f.t
	var below []*tree
	for _, name := range fields {
		c, err := lookup(f.s, name, 0)
		if err != nil {
			continue
		}
		start.HasPeriod = start.HasPeriod || f.t.bounds(c.id)
		least := domain(c.kind).lo
		if c.id >= 0 {
			least = order(1, c.kind.Signed())
		}
		allowed, isBounded := where.conjunct(c.id)
		if !isBounded || d.Has(name) || allowed.hull().lo <= least {
			continue
		}
		before := set{{least, allowed.hull().lo - 1}}
		below = append(below, leaf(c.id, c.kind, before))
		where = combine(opAnd, []*tree{where.without(c.id), leaf(c.id, c.kind, allowed.or(before))})
	}
	start.Widened, start.Earlier, start.HasStart = where.pred(), combine(opOr, below).pred(), below != nil
	return start
}

// bounds reports whether some part of t compares a column with constants.
func (t *tree) bounds(col int) bool {
	return (t.op == opIn && t.col == col) || slices.ContainsFunc(t.kids, func(k *tree) bool { return k.bounds(col) })
}

// FirstTime returns a ts before which f holds for no record.
func (internalAPI) FirstTime(f *Filter) int64 {
	first, _ := f.t.times()
	return first
}
