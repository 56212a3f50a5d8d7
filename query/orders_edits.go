package query

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
)

// This file finds the repeats and busts in a program's reports, among as few records as the query allows.

// findReportEdits finds the repeats and busts in a stream of states with fills.
func (q *Query) findReportEdits(ctx context.Context) (*reportEdits, error) {
	r, where, err := q.newCheck(ctx)
	if err != nil {
		return nil, err
	}
	marks, err := r.markEdits(ctx, where)
	if err != nil {
		return nil, err
	}
	all := &reportEdits{omitted: placesOf(marks, markFound)}
	for _, m := range marks {
		if m.kind == markBust {
			all.busts = append(all.busts, reportedBust{bust: m.at, fill: m.other, left: m.amount})
		}
	}
	if all.doubted, err = r.orderIDsAt(ctx, placesOf(marks, markDoubted)); err != nil {
		return nil, err
	}
	return all, r.readBustedFills(ctx, all.busts)
}

// markEdits returns the marks of at least the orders that concern a condition.
func (r *orderRun) markEdits(ctx context.Context, where *tree) ([]mark, error) {
	fixed := r.scope // the fields that no record of an order changes
	if r.own.names[2].words == 0 {
		fixed = append(slices.Clip(fixed), roles.Order)
	}
	ofOrders := where.on(r.columnsOf(fixed))
	l, isLinked := r.links()
	tail := l.tailOf(ctx, where)
	if s, ok := r.markSearch("edits"); ok && !tail.isSmall {
		s.mayBegin = ofOrders == always && !tail.isFew()
		s.isFiltered = r.q.selectsOwners(ofOrders) && tail.records == math.MaxInt
		s.find = func(among picks, kept []mark) ([]mark, error) { return r.findEdits(ctx, among, Pred{}, kept) }
		if marks, ok := r.q.marks(ctx, s); ok {
			return marks, nil
		}
	}
	if isLinked && tail.isFew() {
		if linked, err := l.toSelected(ctx, And(tail.where, ofOrders.pred()), tail.most); err == nil {
			return r.findEdits(ctx, linked, ofOrders.pred(), nil)
		}
	}
	return r.findEdits(ctx, nil, ofOrders.pred(), nil)
}

// findEdits appends the marks of those of some records for which where holds. A report to omit has the kind markFound.
func (r *orderRun) findEdits(ctx context.Context, among picks, where Pred, marks []mark) ([]mark, error) {
	narrow := *r
	narrow.among = among
	err := narrow.examineSuspects(ctx, where, func(f *orderRun, sought map[string]bool) error {
		for d := range f.table.Doubts(sought) {
			marks = append(marks, mark{at: recordAt(d.First), kind: markDoubted})
		}
		for _, at := range f.table.Edits.Omitted {
			marks = append(marks, mark{at: recordAt(at), kind: markFound})
		}
		for _, b := range f.table.Edits.Busts {
			marks = append(marks, mark{at: recordAt(b.At), kind: markBust, other: recordAt(b.Fill), amount: b.Left})
		}
		return nil
	})
	return marks, err
}

// orderIDsAt returns the keys of the OrderIDs of some records.
func (r *orderRun) orderIDsAt(ctx context.Context, places []recordPlace) (map[string]bool, error) {
	ids, order := map[string]bool{}, r.own.names[0]
	if len(places) == 0 {
		return ids, nil
	}
	q := r.upToEnd(r.q).pick(picksOf(len(r.q.snapshots()), places), 0)
	return ids, q.eachRows(ctx, r.own.fields[order.at:][:order.words], func(rows *Rows) error {
		for i := range rows.n {
			id := make([]uint64, r.names[orders.OrderIDs].Words)
			for word := range order.words {
				id[word] = uint64(rows.vals[word][i])
			}
			ids[orders.Key(id)] = true
		}
		return nil
	})
}

// readBustedFills loads the record of the fill that each bust refers to.
func (r *orderRun) readBustedFills(ctx context.Context, busts []reportedBust) error {
	qty := r.q.role(roles.Quantity)
	for i := range busts {
		b := &busts[i]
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

// selectsOwners reports whether a condition tests the account, the symbol or the side, and nothing else.
func (q *Query) selectsOwners(where *tree) bool {
	ofOrder, others := q.cutOrderTerms(where)
	return ofOrder != nil && q.selectsAllBy(others)
}
