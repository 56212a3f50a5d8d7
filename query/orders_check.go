package query

import (
	"context"
	"maps"
	"slices"

	"example.com/ledger/internal/roles"
	"example.com/ledger/stream"
)

// This file lets the queries that take fills from a program's execution reports use the replay of Orders.

// A reportCheck is the result of CheckReports.
type reportCheck struct {
	// Lacking and Exceeding have the IDs of the selected orders whose fills add up to less or more than their totals,
	// and Unmatched the IDs of the orders with a bust that has found no fill. Reused has the IDs of the orders with a
	// repeat that may be the fill of another order.
	Lacking, Exceeding, Unmatched, Reused []string
	edits                                 *reportEdits
}

// Apply makes a query of the same snapshots count a repeated report once, and obey the busts.
func (c *reportCheck) Apply(q *Query) { q.reports = c.edits }

// CheckReports compares each fill in a stream of states with its order's total. The condition of q selects orders as in
// Orders. CheckReports skips dropped records, which the caller's own query reports.
func (internalAPI) CheckReports(ctx context.Context, q *Query, to stream.Seq) (*reportCheck, error) {
	if !q.resolver().HoldsStates() { // ignore the status and the kind: the totals suffice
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

// readBustedFills sets the record of each reportedBust.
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
