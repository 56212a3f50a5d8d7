package fills

import (
	"context"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
)

// This file has the doubts about busts and corrections for what lists orders, and adds nothing up.

// OfSelectedOrders returns the log for a list of orders. That query amends the fills of all orders, and applies its
// condition afterwards. So the amendments are counted again, for the part of it that an order shares with its fills.
func (l *Log) OfSelectedOrders(ctx context.Context, where query.Pred) (*Log, error) {
	s := l.stream
	if s.Form != roles.Executions || l.applied+len(l.doubtful) == 0 {
		return l, nil
	}
	var shared []string
	var unstated []query.Pred // a fill may leave a value to the order's other records
	for _, role := range []string{roles.Account, roles.Symbol, roles.Order} {
		m := s.member(role)
		if !slices.Contains(where.Fields(), m.Name) {
			continue
		}
		none := query.Eq(m.Name, 0)
		if m.Kind.IsID() {
			none = query.Eq(m.Name, "")
		}
		shared, unstated = append(shared, m.Name), append(unstated, none)
	}
	if shared == nil {
		return l, nil
	}
	f, err := s.Filter(where)
	if err != nil {
		return l, err
	}
	selected, _, _ := f.Split(shared...)
	narrow := s.NewLog()
	return narrow, s.examine(ctx, s.Query().Seqs(0, s.To).Where(query.Or(append(unstated, selected)...)),
		narrow.AmendmentOptions)
}

// EachAmendment visits the busts and corrections that concern the records of q.
func (s *Stream) EachAmendment(ctx context.Context, q *query.Query, visit func(query.Amendment)) error {
	return s.examine(ctx, q, query.AmendmentOptions{Mode: s.Mode, OnAmendment: visit})
}

// examine makes q find its amendments, and reads no more than that needs.
func (s *Stream) examine(ctx context.Context, q *query.Query, o query.AmendmentOptions) error {
	memory := s.Memory.Step()
	defer memory.Reset()
	_, err := First(ctx, *q.Within(memory).Amend(o), query.And(), "ts")
	return err
}

// TakeByOrder is Take for executions, whose amendments have the ID of their order. It returns the causes by that ID.
// isByOrder is false for any other stream.
func (l *Log) TakeByOrder() (causes map[string]string, isByOrder bool, _ error) {
	s := l.stream
	order := s.member(roles.Order)
	if s.Form != roles.Executions || !order.Kind.IsID() {
		return nil, false, nil
	}
	causes = map[string]string{}
	for _, a := range l.doubtful {
		cause := a.Doubt(l.hasDropped)
		if cause == "" || a.Stream >= len(s.snapshots) {
			continue
		}
		record, err := s.snapshots[a.Stream].Get(nil, a.Seq)
		if err != nil {
			return nil, true, err
		}
		causes[string(order.AppendID(nil, order.Bytes(record)))] = cause
	}
	l.reportApplied()
	return causes, true, nil
}

// FindBeside adds the doubts about the amendments that may concern the trades of a lifecycle. Unlike an execution, such
// an amendment need not name the order. traded is the stream with the fills.
func (l *Log) FindBeside(ctx context.Context, events []query.Event, traded *Stream) error {
	if l.stream.Form == roles.Executions || len(events) == 0 || !traded.Amends(l.Mode) {
		return nil
	}
	begin := events[0].Time
	for _, e := range events {
		begin = min(begin, e.Time)
	}
	q := traded.Query().Where(query.Ge("ts", begin))
	if found, err := q.HasAmendments(ctx); !found || err != nil {
		return err
	}
	return traded.examine(ctx, q, query.AmendmentOptions{Mode: l.Mode, OnAmendment: l.AddDoubt})
}
