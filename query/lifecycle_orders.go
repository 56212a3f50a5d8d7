package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Outside executions, the records with an ID may be those of several orders, and a replacement may give an order
// another ID. This file finds those IDs, and lets Orders decide which records are of one order.

// A requestSearch is one call of Lifecycle for such a stream.
type requestSearch struct {
	orders, fills           *Query
	o                       LifecycleOptions
	orderFields, fillFields []string
	ids                     []orderID // the first is the one that the caller has named
	selection               *tree     // the part of the condition that selects whole orders; may be nil
}

// An orderEvents has the events of one order, by time.
type orderEvents struct {
	events     []Event
	isClosed   bool
	isSelected bool
}

// cutSelection takes the terms on the account, the symbol and the side from the condition. They select whole orders,
// as in Orders, because a request to change an order need not repeat those values.
func (s *requestSearch) cutSelection() error {
	p, err := s.orders.recordPlan()
	if err != nil || !slices.Equal(s.orderFields, []string{s.orders.field(roles.Order)}) {
		return err
	}
	ofOrder, ofRecord := s.orders.cutOrderTerms(p.where)
	if p.where == never { // as for an account that the dictionary lacks; the condition no longer shows its fields
		ofOrder, ofRecord = never, always
	}
	if ofOrder != nil {
		s.selection, s.orders = ofOrder, new(*s.orders)
		s.orders.pred = ofRecord.pred()
	}
	return nil
}

func (s *requestSearch) run(ctx context.Context) ([]Event, error) {
	if err := s.cutSelection(); err != nil {
		return nil, err
	}
	named, err := s.events(ctx)
	if err != nil || (s.selection == nil && !s.needsGrouping(named)) || len(named) == 0 {
		return named, err
	}
	orders, err := s.group(ctx, named)
	if errors.Is(err, ErrInvalid) { // Orders needs more of a stream than a list of records does
		if s.selection == nil {
			return named, nil
		}
		s.orders.Where(s.selection.pred())
		return s.events(ctx)
	}
	for i := 0; i < len(orders) && err == nil; i++ {
		err = s.follow(ctx, orders[i])
	}
	if err == nil && len(s.ids) > 1 {
		orders, err = s.withReplacements(ctx, named)
	}
	if err != nil {
		return nil, err
	}
	var all []Event
	for number, order := range slices.DeleteFunc(orders, func(o orderEvents) bool { return !o.isSelected }) {
		own := slices.DeleteFunc(slices.Clone(order.events), func(e Event) bool { return e.Fill })
		fills := slices.DeleteFunc(order.events, func(e Event) bool { return !e.Fill })
		for _, e := range mergeEvents(s.orders, own, fills) {
			e.Order = number
			all = append(all, e)
		}
	}
	return all, nil
}

// needsGrouping reports whether some events may be those of several orders, or only a part of one.
func (s *requestSearch) needsGrouping(list []Event) bool {
	if len(list) == 0 || !slices.Equal(s.orderFields, []string{s.orders.field(roles.Order)}) {
		return false
	}
	kinds, entries := s.orders.codes(roles.Kind), 0
	var first []byte
	for _, e := range list {
		if e.Fill {
			continue
		}
		if first == nil {
			first = e.Record
		}
		if kinds.Field.Name != "" && new(orders.Event{Kind: shapes.Kind(kinds.In(e.Record))}).Enters() {
			entries++
		}
		for _, role := range []string{roles.Symbol, roles.Account, "venue"} {
			if m := s.orders.role(role); !slices.Equal(roleBytes(m, first), roleBytes(m, e.Record)) {
				return true
			}
		}
	}
	return entries > 1 || s.orders.resolver().HoldsStates() || s.orders.hasRole(roles.Prior)
}

// group divides events among their orders. One that is of none, as a hidden print is, joins the event before it.
func (s *requestSearch) group(ctx context.Context, list []Event) ([]orderEvents, error) {
	o := OrderOptions{FillFields: s.fillFields, OrderDictionary: s.o.OrderDictionary, FillDictionary: s.o.FillDictionary,
		Amendments: &AmendmentOptions{Mode: IgnoreAmendments}, Events: list}
	if s.o.OnMissing != nil {
		o.OnMissing = func(*stream.DroppedError) {} // the search has reported it
	}
	all, fills := *s.orders, s.fills
	all.pred = Pred{}
	if len(s.fillFields) == 0 {
		fills = nil
	}
	found, err := Orders(ctx, &all, fills, o)
	if err != nil {
		return nil, err
	}
	var orders []orderEvents
	numbers := make([]int, len(list)) // from 1
	for order := range found.All {
		open, isKnown := order.Open.Int64()
		orders = append(orders, orderEvents{isClosed: isKnown && open == 0, isSelected: s.selection == nil})
		for _, i := range order.Events {
			numbers[i] = cmp.Or(numbers[i], len(orders))
		}
	}
	if len(orders) == 0 {
		return []orderEvents{{events: list, isClosed: true, isSelected: s.selection == nil}}, nil
	}
	if s.selection != nil {
		if found, err = Orders(ctx, all.Where(s.selection.pred()), fills, o); err != nil {
			return nil, err
		}
		for order := range found.All {
			own := slices.IndexFunc(order.Events, func(i int) bool { return !list[i].Fill }) // a fill has two orders
			orders[numbers[order.Events[own]]-1].isSelected = true
		}
	}
	number := 1
	for i, e := range list {
		number = cmp.Or(numbers[i], number)
		orders[number-1].events = append(orders[number-1].events, e)
	}
	return slices.DeleteFunc(orders, func(o orderEvents) bool { return o.events == nil }), nil
}

// withReplacements returns the orders that have one of the named events, with the events under their other IDs.
func (s *requestSearch) withReplacements(ctx context.Context, named []Event) ([]orderEvents, error) {
	list, err := s.events(ctx)
	if err != nil {
		return nil, err
	}
	isNamed := map[orders.Origin]bool{}
	for _, e := range named {
		isNamed[e.origin()] = true
	}
	orders, err := s.group(ctx, list)
	return slices.DeleteFunc(orders, func(o orderEvents) bool {
		return !slices.ContainsFunc(o.events, func(e Event) bool { return isNamed[e.origin()] })
	}), err
}

// follow adds the IDs that an order may have had before and after its events.
func (s *requestSearch) follow(ctx context.Context, o orderEvents) error {
	own := slices.DeleteFunc(slices.Clone(o.events), func(e Event) bool { return e.Fill || e.Amendment != nil })
	order, prior := s.orders.role(roles.Order), s.orders.role(roles.Prior)
	if len(own) == 0 || prior.Name == "" {
		return nil
	}
	seen := map[string]bool{}
	isNew := func(id orderID, rec []byte) bool {
		key := fmt.Sprint(id.text, " ", storedBits(s.orders.s, rec, colSeq))
		wasSeen := seen[key]
		seen[key] = true
		return !wasSeen && len(seen) < eventsMax
	}
	var err error
	for rec := own[0].Record; rec != nil && textOf(prior, rec) != "" && isNew(s.idIn(prior, rec), rec); {
		s.ids = append(s.ids, s.idIn(prior, rec))
		if rec, err = s.neighbour(ctx, rec, prior, order); err != nil {
			return err
		}
	}
	for rec := own[len(own)-1].Record; !o.isClosed; {
		if rec, err = s.neighbour(ctx, rec, order, prior); rec == nil || !isNew(s.idIn(order, rec), rec) {
			return err
		}
		s.ids = append(s.ids, s.idIn(order, rec))
	}
	return nil
}

// neighbour returns the nearest record of a symbol that has the ID of one field in the other, or nil. From prior to
// order, that is the earlier record that has introduced the ID. From order to prior, it is the later one that replaces
// it.
func (s *requestSearch) neighbour(ctx context.Context, rec []byte, from, to schema.Member) ([]byte, error) {
	id, order, prior := s.idIn(from, rec), s.orders.role(roles.Order), s.orders.role(roles.Prior)
	q := From(s.orders.snapshots()...).Workers(s.orders.workers).Where(id.in(s.o.OrderDictionary, []string{to.Name}))
	if sym := s.orders.role(roles.Symbol); !sym.Kind.IsID() && numberOf(sym, rec) != 0 {
		q.Where(In(sym.Name, 0, storedBits(s.orders.s, rec, sym.Index)))
	}
	isForward := from.Name == order.Name
	switch {
	case isForward && textOf(from, rec) == "":
		return nil, nil // every record without a prior would match
	case isForward:
		q.Where(Ge("ts", schema.Time(rec)))
	default:
		q.Where(Le("ts", schema.Time(rec))).Reverse()
	}
	kinds := s.orders.codes(roles.Kind)
	for rows, err := range q.storedRows(ctx, "ts") {
		for i := 0; err == nil && i < rows.Len(); i++ {
			var found []byte
			if found, err = rows.Record(nil, i); err != nil {
				break
			}
			renames := textOf(prior, found) != "" && s.idIn(prior, found).text != s.idIn(order, found).text
			enters := new(orders.Event{Kind: shapes.Kind(kinds.In(found))}).Enters()
			if renames || (enters && !isForward) {
				return found, nil
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// idIn returns the ID in a field of a record.
func (s *requestSearch) idIn(m schema.Member, rec []byte) orderID {
	if m.Kind.IsID() {
		return orderID{text: textOf(m, rec), inline: true}
	}
	return new(LifecycleOptions{OrderDictionary: s.o.OrderDictionary}).orderID(m.Name, numberOf(m, rec))
}

// naming returns the condition that one of the fields has one of the IDs.
func (s *requestSearch) naming(d Dictionary, fields []string) Pred {
	var terms []Pred
	for _, id := range s.ids {
		terms = append(terms, id.in(d, fields))
	}
	return Or(terms...)
}

// events returns the records of both streams that have one of the IDs.
func (s *requestSearch) events(ctx context.Context) ([]Event, error) {
	ofOrders, named := s.o, s.naming(s.o.OrderDictionary, s.orderFields)
	if !s.orders.hasRole(roles.Trade) && s.fills != nil { // ApplyAmendments refers to the fills then
		ofOrders.Amendments = nil
	}
	asked, err := events(ctx, s.orders, named, ofOrders, false)
	if err != nil {
		return nil, fmt.Errorf("orders: %w", err)
	}
	nameTimesInForce(s.orders, asked)
	if s.fills == nil {
		return mergeEvents(s.orders, asked, nil), nil
	}
	ofFills := s.naming(s.o.FillDictionary, s.fillFields)
	naming, err := findNaming(ctx, s.orders, s.fills, s.orderFields[0], s.fillFields, roles.Unstated)
	if err == nil && naming.bySeq {
		ofFills, err = seqsOfOrder(ctx, s.orders, named, s.fills, s.fillFields, nil)
	}
	var done []Event
	if err == nil {
		done, err = events(ctx, s.fills.trades(), ofFills, s.o, true)
	}
	if err == nil {
		done, err = s.nameDecisions(done)
	}
	if err != nil {
		return nil, fmt.Errorf("fills: %w", err)
	}
	return mergeEvents(s.orders, asked, done), nil
}
