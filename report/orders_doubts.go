package report

import (
	"context"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// orderDoubts are the doubts about busts and corrections that concern a list of orders.
type orderDoubts struct {
	byID   map[string]doubt // in executions, whose amendments have an OrderID
	trades []tradeDoubt     // in other streams
	stored []tradeDoubt     // of FIX imports
}

// doubtsOfOrders is takeDoubts for a list of orders. The result also has the stored doubts.
func (l *amendmentLog) doubtsOfOrders(stored []tradeDoubt) orderDoubts {
	x := l.x
	order, hasOrder := x.schema.Member(x.roles().Field(roles.Order))
	if !l.executions || !hasOrder || !order.Kind.IsID() {
		return orderDoubts{trades: l.takeDoubts(), stored: stored}
	}
	byID := map[string]doubt{}
	for _, a := range l.doubtful {
		d, isDoubted := l.doubtOf(a)
		if !isDoubted || a.Stream >= len(x.view.Snapshots) {
			continue
		}
		if record, err := x.view.Snapshots[a.Stream].Get(nil, a.Seq); err == nil { // the query has just read it
			byID[string(order.AppendID(nil, order.Bytes(record)))] = d.doubt
		}
	}
	l.reportApplied()
	return orderDoubts{byID: byID, stored: stored}
}

// findBeside adds the doubts about the amendments that may concern the trades of a lifecycle. Unlike an execution, such
// an amendment need not name the order. traded is the stream with the fills.
func (l *amendmentLog) findBeside(ctx context.Context, events []query.Event, traded *View) error {
	x := l.x
	if l.executions || len(events) == 0 || !x.amends(l.Mode, traded.Snapshots[0]) {
		return nil
	}
	begin := events[0].Time
	for _, e := range events {
		begin = min(begin, e.Time)
	}
	memory := x.memory.Step()
	defer memory.Reset()
	q := x.from(traded).Within(memory).Where(query.Ge("ts", begin)).OnMissing(func(*stream.DroppedError) {})
	if found, err := q.HasAmendments(ctx); !found || err != nil {
		return err
	}
	for _, err := range q.Amend(query.AmendmentOptions{Mode: l.Mode, OnAmendment: l.addDoubt}).Limit(1).Rows(ctx, "ts") {
		if err != nil {
			return err
		}
	}
	return nil
}

// selection returns the result of query.OrderOptions.Doubts. Only the bust of an execution reopens an order, so no
// other doubt adds to the open orders.
func (d orderDoubts) selection(onlyOpen bool) func(*query.Order) bool {
	if onlyOpen {
		d = orderDoubts{byID: d.byID}
	}
	if len(d.byID)+len(d.trades)+len(d.stored) == 0 {
		return nil
	}
	return func(o *query.Order) bool { return d.causeOf(o) != "" }
}

// withhold empties what an order has filled, if a doubt concerns the order.
func (d orderDoubts) withhold(o *query.Order) {
	if cause := d.causeOf(o); cause != "" {
		o.Filled, o.Open, o.Average = query.Value{}, query.Value{}, query.Value{}
		o.Status, o.IsUndecided, o.Notes = "unknown", true, append(o.Notes, string(cause))
	}
}

// causeOf returns the first doubt that concerns an order, or "".
func (d orderDoubts) causeOf(o *query.Order) doubt {
	cause := d.byID[string(o.IDText)]
	for i := 0; i < len(d.trades) && cause == ""; i++ {
		if d.trades[i].mayBeOf(o) {
			cause = d.trades[i].doubt
		}
	}
	for i := 0; i < len(d.stored) && cause == ""; i++ {
		if d.stored[i].mayChange(o) {
			cause = d.stored[i].doubt
		}
	}
	return cause
}

// mayBeOf reports whether an order has traded in the symbol and within the times of a doubt.
func (d tradeDoubt) mayBeOf(o *query.Order) bool {
	first, hasTraded := o.FirstFill.Int64()
	last, _ := o.Last.Int64()
	symbol, hasSymbol := o.Symbol.Int64()
	isOtherSymbol := hasSymbol && !d.anySymbol && uint64(symbol) != d.symbol
	return hasTraded && !isOtherSymbol && first <= d.to && d.from <= last
}
