package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// LifecycleOptions configures Lifecycle. The zero value looks for order in the
// stream of orders, and for taker and maker in that of fills.
type LifecycleOptions struct {
	// OrderFields of a record in the stream of orders name the order: any of them.
	// "seq" among them is the record's own number. Empty is "order".
	OrderFields []string
	// FillFields of a fill name the orders that it matched. Empty is those of
	// taker, maker, taker_order and maker_order that there are.
	FillFields []string
	Price      string // in both; "" is "px"
	Quantity   string // in both; "" is "qty"
	// OnMissing is called for each range of either journal that was dropped. nil
	// makes them an error, ErrIncomplete, unless they all precede the stored entry of the order.
	OnMissing func(*stream.DroppedError)
	// OnMissingFills, if not nil, gets the ranges of the journal of fills in place of OnMissing.
	OnMissingFills func(*stream.DroppedError)
	// Amendments configures busts and corrections. nil selects the defaults.
	Amendments *AmendmentOptions
	// The dictionaries of the two streams are needed if order ids, sides or kinds are strings. Each field
	// numbers its strings separately. The argument order is a code of the first of OrderFields.
	OrderDictionary, FillDictionary Dictionary
	// Name, if not empty, is the order's id as a string. It replaces the argument order, and is
	// required if the fields are IDs. They must then all be of one kind.
	Name string
	// History shows each fill as it was first reported, and then its busts and corrections as events of their own.
	History bool
	// Exec lets Name also be the exec of one of the order's records, in executions.
	Exec bool
}

// An Event is one record in the life of an order.
type Event struct {
	Fill     bool // from the stream of fills, else from that of orders
	Stream   int  // of several snapshots, the one that Seq is of
	Seq      stream.Seq
	Time     int64 // in its stream's unit
	Price    Value
	Quantity Value
	Filled   Value // quantity of the fills up to here
	Record   []byte
	Order    int // tells apart the orders that share the ID

	// Report is set if each record is the state of an order with its last fill: new, fill, bust, replace, pending,
	// cancel, reject, expire, or status if nothing has changed. Without a fill, Price and Quantity are the order's.
	Report string
	// Kind is set if the record is a decision of the engine, which is in the stream of fills and is no fill. It is also
	// set for a limit order whose time in force gives it another kind. It is a word such as reject, ioc or unknown.
	Kind string

	// Amendment is set if the event is a bust or correction, with LifecycleOptions.History.
	Amendment *Amendment
	trade     recordPlace // that it amends
	change    exact.Int   // that it makes to Filled
}

// eventsMax bounds the events of one order.
const eventsMax = 1 << 20

// Lifecycle returns all that happened to one order: what was asked of it, from
// one journal, and its fills, from the other, by time. Each journal's records
// stay in the order of their numbers; at the same time a request comes before a
// fill. fills may be nil. Both are queries, as From returns them, and may be of several
// snapshots. Streams with different units are ErrInvalid, and records that were dropped
// from either are ErrIncomplete, unless the order was entered after them.
//
// If fills has nothing about the order, Filled counts the executions in the stream of orders,
// hidden ones included. Busts and corrections apply: see AmendmentOptions.
//
// Records are grouped as in Orders, unless OrderFields names other fields. So the result includes the replacements of
// an order, and several orders with the ID follow one another.
//
// If orders holds executions (see HoldsExecutions), fills must be nil, and Name is any ID that the order has had in
// order, client or prior.
func Lifecycle(ctx context.Context, orders, fills *Query, order uint64, o LifecycleOptions) ([]Event, error) {
	if orders.err != nil {
		return nil, orders.err
	}
	if fills != nil && fills.err != nil {
		return nil, fills.err
	}
	orders = orders.withNames(o.OrderDictionary)
	if fills != nil {
		fills = fills.withNames(o.FillDictionary)
	}
	var gap *stream.DroppedError
	if o.OnMissing == nil {
		o.OnMissing = func(d *stream.DroppedError) { gap = cmp.Or(gap, new(*d)) }
	}
	events, err := findEvents(ctx, orders, fills, order, o)
	if err != nil {
		return nil, err
	}
	if gap != nil && !gapsPrecede(orders, fills, events) {
		return nil, incomplete(gap)
	}
	orders.nameReports(events)
	return events, nil
}

func findEvents(ctx context.Context, orders, fills *Query, order uint64, o LifecycleOptions) ([]Event, error) {
	if orders.holdsExecutions() {
		if fills != nil {
			return nil, fmt.Errorf("%w: a stream of executions has its own fills", ErrInvalid)
		}
		return orders.executionLifecycle(ctx, o)
	}
	if o.Exec {
		return nil, fmt.Errorf("%w: only a stream of executions has ExecIDs", ErrInvalid)
	}
	if fills != nil && orders.s.Unit() != fills.s.Unit() {
		return nil, fmt.Errorf("%w: orders in %v, fills in %v", ErrInvalid, orders.s.Unit(), fills.s.Unit())
	}
	if err := orders.checkRoles(roles.Kind, "venue_seq"); err != nil {
		return nil, fmt.Errorf("orders: %w", err)
	}
	if err := orders.refuseIDsBeside([]string{orders.field(roles.Kind)}, 0); err != nil {
		return nil, fmt.Errorf("orders: %w", err)
	}
	of, ff := o.OrderFields, o.FillFields
	if len(of) == 0 {
		of = []string{orders.field(roles.Order)}
	}
	if fills != nil && len(ff) == 0 {
		var err error
		if ff, err = fills.partyFields(); err != nil {
			return nil, fmt.Errorf("fills: %w", err)
		}
	}
	inline, err := o.inlineOrder(orders, fills, of, ff)
	if err != nil {
		return nil, err
	}
	id := o.orderID(of[0], order)
	id.inline = inline
	s := requestSearch{orders: orders, fills: fills, o: o, orderFields: of, fillFields: ff, ids: []orderID{id}}
	return s.run(ctx)
}

// partyFields returns the fields in which a fill names its orders.
func (q *Query) partyFields() ([]string, error) {
	fields := roles.Read(q.resolver()).NamingFields()
	for _, name := range []string{"taker", "maker", roles.TakerOrder, roles.MakerOrder} {
		if slices.Contains(fields, q.role(name).Name) {
			continue
		}
		if err := q.checkRole(name, "--fill-field"); err != nil {
			return nil, err
		}
	}
	return fields, nil
}

// isExecution reports whether a record in a stream of orders is a trade.
func isExecution(s *schema.Schema, kinds *roles.Codes, rec []byte) bool {
	kind := kinds.In(rec)
	return kind == int64(shapes.Print) || executesResting(s, kind)
}

// executesResting reports whether a kind is the execution of a resting order.
func executesResting(s *schema.Schema, kind int64) bool {
	if kind != shapes.KindFilled {
		return kind == int64(shapes.Execute)
	}
	return hasField(s, "venue_seq")
}

// mergeEvents merges an order's records and its fills by time, and sets Filled.
func mergeEvents(orders *Query, asked, done []Event) []Event {
	kinds := orders.codes(roles.Kind)
	out := slices.Grow([]Event(nil), len(asked)+len(done))
	isFill := func(e Event) bool { return e.Fill && e.Kind == "" }
	filled, hasFills := intValue(exact.Int{}, 0), slices.ContainsFunc(done, isFill)
	var reported string // the field of a state that has it
	if m := orders.role(roles.Filled); orders.resolver().HoldsStates() && m.Scale == orders.role(roles.Quantity).Scale {
		reported = m.Name
	}
	counts := func(e Event) bool {
		return isFill(e) || (!hasFills && !e.Fill && isExecution(orders.s, &kinds, e.Record))
	}
	for _, list := range [][]Event{asked, done} {
		if i := slices.IndexFunc(list, counts); i >= 0 {
			filled = intValue(exact.Int{}, list[i].Quantity.scale)
		}
	}
	for len(asked)+len(done) > 0 {
		from := &asked
		if len(asked) == 0 || len(done) > 0 && done[0].Time < asked[0].Time {
			from = &done
		}
		e := (*from)[0]
		*from = (*from)[1:]
		if counts(e) {
			filled.num.Add(e.fills())
		}
		e.Filled = filled
		if reported != "" && !hasFills {
			e.Filled = orders.recordField(e.Record, reported)
		}
		out = append(out, e)
	}
	return out
}

// events returns the records of one stream that name the order.
func events(ctx context.Context, q *Query, named Pred, o LifecycleOptions, fill bool) ([]Event, error) {
	var out []Event
	px, qty := defaultTo(o.Price, q.field(roles.Price)), defaultTo(o.Quantity, q.field(roles.Quantity))
	onMissing := o.OnMissing
	if fill && o.OnMissingFills != nil {
		onMissing = o.OnMissingFills
	}
	history := q.oneBudget().Where(named).OnMissing(onMissing).withHistory()
	if err := q.refuseIDs(px, qty); err != nil {
		return nil, err
	}
	a := &amender{q: history}
	var amendments []Event
	if o.History {
		a.onMatched = func(m Amendment, rec []byte, trade *tradeRecord) {
			amendments = append(amendments, Event{Fill: fill, Stream: m.Stream, Seq: m.Seq, Time: m.Time,
				Price: q.recordField(rec, px), Quantity: q.recordField(rec, qty), Record: rec,
				Amendment: &m, trade: trade.place()})
		}
	}
	if o.History && q.netsReports(cmp.Or(o.Amendments, new(AmendmentOptions)).Mode) {
		o.Amendments = &AmendmentOptions{Mode: IgnoreAmendments} // each report is an event, with the total after it
	}
	amended, err := a.run(ctx, o.Amendments, memberNames(q.s))
	if err != nil {
		return nil, err
	}
	if o.History {
		amended.restoreTrades(amendments)
	}
	err = amended.eachRows(ctx, []string{px, qty}, func(r *Rows) error {
		for i := range r.Bits(0) {
			if len(out) == eventsMax {
				return fmt.Errorf("%w: more than %d records of the order", ErrTooMany, eventsMax)
			}
			rec, err := r.Record(nil, i)
			if err == nil { // an event is kept here and in the merged list
				err = history.budget.Reserve(2*budget.Footprint[Event]() + int64(len(rec)))
			}
			if err != nil {
				return err
			}
			out = append(out, Event{
				Fill: fill, Stream: r.Stream(i), Seq: r.Seq(i), Time: schema.Time(rec),
				Price: r.At(i, 0), Quantity: r.At(i, 1), Record: rec,
			})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return withAmendments(out, amendments), nil
}
