package query

import (
	"context"
	"maps"
	"slices"

	"example.com/ledger/internal/roles"
	"example.com/ledger/stream"
)

// This file reuses the replay of Orders to find repeated and busted fills for other queries, such as positions.

// A reportCheck is the result of CheckReports.
type reportCheck struct {
	// Each list holds the IDs of the selected orders that have one problem. Lacking: the fills add up to less than the
	// reported total. Exceeding: they add up to more. Unmatched: a bust matched no fill. Reused: a fill was skipped as
	// a duplicate, but may belong to another order with the same ID.
	Lacking, Exceeding, Unmatched, Reused []string
	edits                                 *reportEdits
}

// Apply makes q count duplicate reports once and apply busts. q must read the snapshots that were checked.
func (c *reportCheck) Apply(q *Query) { q.reports = c.edits }

// CheckReports checks that each order's fills add up to its reported total, in a stream of order states. The filter of
// q selects orders as in Orders. Dropped records are skipped, because the caller's own query reports them.
func (internalAPI) CheckReports(ctx context.Context, q *Query, to stream.Seq) (*reportCheck, error) {
	if !q.resolver().HoldsStates() { // check only the filled totals, and ignore the status and kind fields
		q.stated = maps.Clone(q.stated)
		q.stated[roles.Status], q.stated[roles.Kind] = "", ""
	}
	o := &OrderOptions{OrderDictionary: q.names, OnMissing: func(*stream.DroppedError) {}}
	if q.several == nil {
		o.To = &to
	}
	r := newOrderRun(q.oneBudget(), o)
	c := &reportCheck{edits: new(reportEdits)}
	r.edits = c.edits
	if err := r.openSources(ctx, nil); err != nil {
		return nil, err
	}
	if err := r.bindSelection(ctx); err != nil {
		return nil, err
	}
	r, err := r.pass(ctx, func(*orderRun) error { return nil })
	if err != nil {
		return nil, err
	}
	if err := r.finish(); err != nil {
		return nil, err
	}
	r.listDisagreements(c)
	return c, r.readBustedFills(ctx)
}

func (r *orderRun) listDisagreements(c *reportCheck) {
	hasDropped := slices.ContainsFunc(r.q.snapshots(), func(v *stream.Snapshot) bool { return len(v.Dropped()) > 0 })
	for s := range r.all {
		mayBeInOpening := hasDropped && !s.hasStart
		var list *[]string
		switch {
		case s.more.fills.hasStrayBust:
			list = &c.Unmatched
		case s.notes&noteSurplus != 0:
			list = &c.Exceeding
		case s.notes&noteUnstored != 0 && !mayBeInOpening:
			list = &c.Lacking
		case s.more.fills.hasUnsureRepeat:
			list = &c.Reused
		}
		if list != nil && s.order != 0 && r.selects(s) {
			*list = append(*list, r.nameOfOrder(s))
		}
	}
}

func (r *orderRun) nameOfOrder(s *orderState) string {
	number, text := r.ids.describe(s.order, nil)
	if r.ids.field.Kind.IsID() {
		return string(text)
	}
	if hasStrings(r.o.OrderDictionary, r.ids.field.Name) {
		if name, found := r.o.OrderDictionary.Text(r.ids.field.Name, r.ids.wordsOf(s.order)[0]); found {
			return name
		}
	}
	return number.String()
}

// readBustedFills loads the record of the fill that each bust in r.edits refers to.
func (r *orderRun) readBustedFills(ctx context.Context) error {
	qty := r.q.role(roles.Quantity)
	for i := range r.edits.busts {
		b := &r.edits.busts[i]
		fill := From(r.q.snapshots()[b.fill.stream]).Seqs(b.fill.seq, b.fill.seq+1)
		for rows, err := range fill.storedRows(ctx, "ts") {
			if err == nil {
				b.rec, err = rows.Record(nil, 0)
			}
			if err == nil && b.left != 0 {
				err = r.q.s.PutBits(b.rec, qty.Index, b.left/r.own.states.lastQty.factor)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
