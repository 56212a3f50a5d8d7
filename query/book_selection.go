package query

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// This file decides which records a replay reads for a condition, and to which book each one goes.
//
// A request to cancel or to amend need only name its order. If the symbols are strings, an empty one is no symbol, so
// such a record goes to the book in which its order rests.

// givesID reports whether an order can begin to rest, or to trade, under the ID of a record with a kind.
func givesID(kind int64) bool {
	return slices.Contains([]shapes.Kind{shapes.Limit, shapes.PostOnly, shapes.IOC, shapes.FOK, shapes.Market,
		shapes.Replace}, shapes.Kind(kind))
}

// changesOrder reports whether a record with a kind is about an order that has entered before.
func changesOrder(kind shapes.Kind) bool {
	return slices.Contains([]shapes.Kind{shapes.Cancel, shapes.Expire, shapes.Reject, shapes.Replace, shapes.Reduce,
		shapes.Execute}, kind)
}

// includeSymbolless widens a condition on the symbol to the records without one, if there are any.
func (r *bookReplay) includeSymbolless(ctx context.Context) error {
	p, err := r.q.recordPlan()
	if err != nil || !r.mayLackSymbols {
		return err
	}
	symbol := r.members[ofSymbol]
	isOfSymbol := func(id int) bool { return slices.Contains(r.q.columnsOf(symbol), id) }
	if !slices.ContainsFunc(p.where.columns(nil), isOfSymbol) {
		return nil
	}
	bounds := p.where.on([]int{colSeq, colTime}).pred()
	if r.isWidened, err = hasRecordIn(ctx, r.q, And(bounds, isEmpty(symbol))); r.isWidened {
		r.q.pred = And(bounds, Or(r.q.pred, isEmpty(symbol)))
	}
	return err
}

// bookWith returns the instrument of the book in which an order rests, or 0.
func (r *bookReplay) bookWith(id, venue uint64) (instrument uint64, _ error) {
	for _, s := range r.books {
		if err := s.Flush(); err != nil {
			return 0, err
		}
		if s.venue == venue && s.Rests(id) {
			return s.instrument, nil
		}
	}
	return 0, nil
}

// bindSelection moves the terms that select whole orders from the scan to r.selection.
func (r *bookReplay) bindSelection() error {
	p, err := r.q.recordPlan()
	if err != nil {
		return err
	}
	ofOrder, others := r.q.cutOrderTerms(p.where)
	isMixed := new(Filter{s: r.q.s, t: others}).Tests(r.q.field(roles.Account), r.members[ofSide].Name,
		r.members[ofPrice].Name, r.members[ofQuantity].Name)
	if isMixed || ofOrder == nil || r.rules.Quotes || r.o.OnEnd != nil {
		return fmt.Errorf("%w: only the levels of a book that is not saved can be selected by the account and the "+
			"side, and none by the price or the quantity; select only symbols and venues, or name the stream of "+
			"fills too", ErrInvalid)
	}
	r.selection, r.scope.Options = &Filter{s: r.q.s, t: ofOrder}, r.scope.Options+" orders=true"
	r.q.pred = And(others.pred(), ofOrder.on(r.q.columnsOf(r.members[ofSymbol])).pred())
	return nil
}

// excludes reports whether r.selection leaves out the order that a row may enter.
func (r *bookReplay) excludes(rows *Rows, i int) (_ bool, err error) {
	r.record, err = rows.Record(r.record[:0], i)
	return err == nil && !r.selection.Match(r.record), err
}
