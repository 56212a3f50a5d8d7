package fills

import (
	"context"
	"fmt"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A Doubt is about the trades of a symbol within some times. It concerns each row that adds up such trades.
type Doubt struct {
	Cause     string
	Symbol    uint64 // as stored
	AnySymbol bool
	From, To  int64 // the first and the last time
}

// Concerns reports whether the doubt is about a symbol at some time from first to last.
func (d Doubt) Concerns(symbol uint64, first, last int64) bool {
	return (d.AnySymbol || d.Symbol == symbol) && d.From <= last && first <= d.To
}

// Doubts returns the doubts about the trades for which selected holds, and about their amendments. price is the field
// that q takes as the price. Call it after q has run.
func (n *Net) Doubts(ctx context.Context, q *query.Query, selected query.Pred, log *Log,
	price string) ([]Doubt, error) {
	if err := n.CheckUnapplied(ctx, q); err != nil {
		return nil, err
	}
	// A missing fill is found by the other records of its order.
	doubts, err := n.doubts(ctx, selected, n.choice.Records, log, true)
	if err != nil || price != n.Field(roles.Price) {
		return doubts, err
	}
	unpriced, err := n.unpricedDoubts(ctx, selected)
	return append(doubts, unpriced...), err
}

// doubts compares the fills with the totals of the orders that have a record for which ofOrders holds.
func (n *Net) doubts(ctx context.Context, selected, ofOrders query.Pred, log *Log, readsPrice bool) ([]Doubt, error) {
	doubts := log.Take()
	orders, err := n.OrderDoubts(ctx, ofOrders)
	if err != nil {
		return nil, err
	}
	for _, d := range orders {
		doubts = append(doubts, Doubt{Cause: d.Note(), Symbol: d.Symbol, From: d.From, To: d.To})
	}
	unsure, err := n.unsureDoubts(ctx, query.And(selected, n.IsFill))
	if err != nil {
		return nil, err
	}
	doubts = append(doubts, unsure...)
	var more []Doubt
	if qty := n.Field(roles.Quantity); n.NetsReports() {
		negative := n.Amended(n.inRange(query.And(query.Lt(qty, 0), selected)))
		more, err = n.doubtEach(ctx, negative, fixed(fmt.Sprintf("a report has a negative %s, and busts no fill", qty)))
	} else if readsPrice {
		more, err = n.storedDoubts(ctx, selected, n.choice.Records)
	} else {
		more, err = n.storedDoubts(ctx, selected, n.choice.Records, fixrecord.CausePrices)
	}
	return append(doubts, more...), err
}

// ComparesTotals reports whether the net fills depend on the earlier records of each fill's order.
func (s *Stream) ComparesTotals() bool {
	hasTotals := s.Form == roles.Executions || s.NetsReports()
	return hasTotals && s.Mode != query.IgnoreAmendments && s.Has(roles.Order)
}

// MayAmend holds for the reports that take back a fill. The amendments of executions have flags instead.
func (s *Stream) MayAmend() query.Pred {
	if qty := s.member(roles.Quantity); s.NetsReports() && qty.Kind.Signed() {
		return query.Lt(qty.Name, 0)
	}
	return query.Or()
}

// unsureDoubts returns a doubt for each selected record that may repeat a report of an order whose records were
// dropped.
func (s *Stream) unsureDoubts(ctx context.Context, selected query.Pred) (doubts []Doubt, _ error) {
	if s.Orders == nil {
		return nil, nil
	}
	cause := func(seq stream.Seq) string { return fmt.Sprintf("record %d may repeat a fill that was dropped", seq) }
	for i, snap := range s.snapshots {
		seqs := s.Orders.Unsure(i)
		if seqs == nil {
			continue
		}
		q := s.Prepare(query.From(snap)).Seqs(s.From, s.To).Where(query.And(query.In("seq", seqs...), selected))
		more, err := s.doubtEach(ctx, q, cause)
		if err != nil {
			return nil, err
		}
		doubts = append(doubts, more...)
	}
	return doubts, nil
}

// OrderDoubts returns the orders whose fills disagree with their totals, among those that a condition concerns. The
// condition need not select fills.
func (s *Stream) OrderDoubts(ctx context.Context, where query.Pred) ([]query.FillDoubt, error) {
	if !s.ComparesTotals() {
		return nil, nil
	}
	return s.inRange(where).FillDoubts(ctx)
}

func fixed(cause string) func(stream.Seq) string { return func(stream.Seq) string { return cause } }

// doubtEach returns a doubt for each record of q.
func (s *Stream) doubtEach(ctx context.Context, q *query.Query, cause func(stream.Seq) string) ([]Doubt, error) {
	fields := []string{"ts"}
	if m := s.member(roles.Symbol); m.Name != "" && !m.Kind.IsID() {
		fields = append(fields, m.Name)
	}
	var doubts []Doubt
	for rows, err := range q.OnMissing(skipDropped).Rows(ctx, fields...) {
		if err != nil {
			return nil, err
		}
		for i, ts := range rows.Bits(0) {
			d := Doubt{Cause: cause(rows.Seq(i)), From: ts, To: ts, AnySymbol: len(fields) == 1}
			if !d.AnySymbol {
				d.Symbol = uint64(rows.Bits(1)[i])
			}
			doubts = append(doubts, d)
		}
	}
	return doubts, nil
}
