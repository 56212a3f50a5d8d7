package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/budget"
	"example.com/ledger/internal/roles"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// OrderOptions configures Orders.
type OrderOptions struct {
	// FillFields are the fields in which a record of the stream of fills names its orders.
	FillFields []string
	// These three are as in LifecycleOptions.
	OrderDictionary, FillDictionary Dictionary
	Amendments                      *AmendmentOptions
	OnMissing                       func(*stream.DroppedError)
	// Since, if not nil, selects the orders whose last event is not earlier. Until hides the records from that time
	// on, busts and corrections too. Both are in the stream's unit.
	Since, Until *int64
	// To, if not nil, hides the records from that sequence number on. It is ErrInvalid with a stream of fills.
	To *stream.Seq
	// Open selects the orders that are known to be able to trade.
	Open bool
	// Events, if not nil, is a result of Lifecycle with History. It selects the orders that have those events.
	Events []Event
}

// An Order is the state of an order. A value that the records do not give is null.
type Order struct {
	// ID and Client are those after the last replacement. If a field is an ID, its text is set instead.
	ID, Client         Value
	IDText, ClientText []byte

	Account, Symbol               Value
	Side                          Value // a shapes.Side, whatever the stream stores
	Source                        Value // the session of executions, or else the venue
	Price, Quantity, Filled, Open Value
	Average                       Value  // the price of the fills
	Entry, FirstFill, Last        Value  // times, in the stream's unit
	Status                        string // pending, open, partial, filled, cancelled, rejected, expired or unknown
	Notes                         []string
	Events                        []int // indexes in OrderOptions.Events
}

// An OrderList is the result of Orders.
type OrderList struct {
	// All yields the orders by their first record. Each is valid until the next. It needs no snapshot.
	All iter.Seq[*Order]
	// Notes counts the selected orders by their notes, and Unknown those that may or may not be open. Both include
	// the orders of which OrderOptions.Open cannot tell.
	Notes   map[string]int
	Unknown int
	// Strays counts the references of fills to orders that the stream lacks.
	Strays int
}

// Orders returns the state of each order, through its replacements, busts and corrections. fills may be nil, and must
// be for executions. Dropped records are ErrIncomplete, unless OnMissing is set.
//
// The condition of orders never hides an event. Its terms on the account, symbol, side, price and quantity test the
// Order. The other terms must hold for one of its records.
func Orders(ctx context.Context, orders, fills *Query, o OrderOptions) (*OrderList, error) {
	if err := checkOrderStreams(orders, fills, &o); err != nil {
		return nil, err
	}
	if fills != nil {
		fills = fills.withNames(o.FillDictionary)
	}
	r := &orderRun{q: orders.withNames(o.OrderDictionary).oneBudget(), o: &o}
	r.mem, r.isReports, r.hasKinds = r.q.budget, orders.holdsExecutions(), orders.role("kind").Name != ""
	r.holdsStates = r.q.resolver().HoldsStates()
	r.hasKinds = r.hasKinds && !r.holdsStates
	if err := r.openSources(ctx, fills); err != nil {
		return nil, err
	}
	if err := r.bindSelection(ctx); err != nil {
		return nil, err
	}
	err := r.replay(ctx)
	if errors.Is(err, errReportsUnordered) {
		err = r.replaySorted(ctx)
	}
	if err == nil {
		err = r.finish()
	}
	if err != nil {
		return nil, err
	}
	return r.list(), nil
}

func checkOrderStreams(orders, fills *Query, o *OrderOptions) error {
	switch {
	case orders.err != nil:
		return orders.err
	case !orders.hasRole(roles.Order):
		return noField(orders.s, roles.Order, 0)
	case fills == nil:
	case fills.err != nil:
		return fills.err
	case orders.holdsExecutions():
		return fmt.Errorf("%w: a stream of executions has its own fills", ErrInvalid)
	case orders.s.Unit() != fills.s.Unit():
		return fmt.Errorf("%w: orders in %v, fills in %v", ErrInvalid, orders.s.Unit(), fills.s.Unit())
	case len(o.FillFields) == 0:
		return fmt.Errorf("%w: name the field of the fills that holds the order's id with --fill-field", ErrInvalid)
	case o.To != nil:
		return fmt.Errorf("%w: the fills have other sequence numbers than the orders: use --until, not --to", ErrInvalid)
	}
	return orders.checkRetired("kind", "session", "day", "venue", roles.Client, roles.Prior, roles.Symbol)
}

// An orderRun is one call of Orders.
type orderRun struct {
	orderTable
	q           *Query
	o           *OrderOptions
	own, fills  *orderSource // fills may be nil
	scope       []string     // the fields within whose values an ID is unique
	qtyScale    uint8
	ofRow       *Filter    // tests the state of an order
	matches     [][]uint64 // by snapshot, a bit for each record that selects its order; nil if all do
	eventPlaces map[eventPlace][]int
}

type eventPlace struct {
	recordPlace
	isFill bool
}

// rowRoles are the fields that an Order has too, in the order of orderRun.selects.
var rowRoles = []string{roles.Account, roles.Symbol, roles.Side, roles.Price, roles.Quantity}

// bindSelection divides the query's condition between orders and records, and finds the records.
func (r *orderRun) bindSelection(ctx context.Context) error {
	p, err := r.q.recordPlan()
	if err != nil {
		return err
	}
	if !r.isReports && r.fills == nil { // all records of an order agree in these fields
		r.own.q.Where(p.where.on(r.columnsOf(r.scope)).pred())
	}
	terms, inRow := []*tree{p.where}, r.columnsOf(rowRoles)
	if p.where.op == opAnd {
		terms = p.where.kids
	}
	var ofRow, ofRecords []*tree
	for _, t := range terms {
		if slices.ContainsFunc(t.columns(nil), func(id int) bool { return !slices.Contains(inRow, id) }) {
			ofRecords = append(ofRecords, t)
		} else {
			ofRow = append(ofRow, t)
		}
	}
	r.ofRow = &Filter{s: r.q.s, t: combine(opAnd, ofRow)}
	if len(ofRecords) == 0 {
		return nil
	}
	for _, v := range r.q.snapshots() {
		set, err := budget.Make[uint64](r.mem, int((v.End()-v.Oldest())/64+1))
		if err != nil {
			return err
		}
		r.matches = append(r.matches, set)
	}
	matching := From(r.q.snapshots()...).Workers(r.q.workers).Within(r.mem).Where(combine(opAnd, ofRecords).pred())
	return matching.eachRows(ctx, []string{"seq"}, func(rows *Rows) error {
		for i := range rows.Len() {
			word, mask := r.matchOf(recordPlace{rows.Stream(i), rows.Seq(i)})
			*word |= mask
		}
		return nil
	})
}

func (r *orderRun) columnsOf(names []string) (ids []int) {
	for _, name := range names {
		ids = append(ids, r.q.columnsOf(r.q.role(r.q.resolver().OfOrder(name)))...)
	}
	return ids
}

func (r *orderRun) matchOf(at recordPlace) (word *uint64, mask uint64) {
	n := at.seq - r.q.snapshots()[at.stream].Oldest()
	return &r.matches[at.stream][n/64], 1 << (n % 64)
}

// replay applies the records as they are stored. At the same time, a request comes before a fill.
func (r *orderRun) replay(ctx context.Context) error {
	if r.fills == nil {
		return r.own.each(ctx, r.take)
	}
	next, stop := iter.Pull2(r.fills.batches(ctx))
	defer stop()
	var waiting []orderEvent
	takeFills := func(last int64) (err error) {
		for more := true; more && err == nil; {
			if len(waiting) == 0 {
				waiting, err, more = next()
				continue
			}
			if waiting[0].ts > last {
				break
			}
			err = r.take(&waiting[0])
			waiting = waiting[1:]
		}
		return err
	}
	err := r.own.each(ctx, func(e *orderEvent) error { return cmp.Or(takeFills(e.ts-1), r.take(e)) })
	if err == nil {
		err = takeFills(math.MaxInt64)
	}
	early := r.strays // the clock of the fills may be behind
	r.strays = nil
	for i := 0; i < len(early) && err == nil; i++ {
		err = r.take(&early[i])
	}
	return err
}

// replaySorted starts again, for logs that were not imported in the order of their times.
func (r *orderRun) replaySorted(ctx context.Context) error {
	r.reset()
	var events pagedList[orderEvent]
	var sorted []uint32
	err := r.own.each(ctx, func(e *orderEvent) error {
		if err := events.extend(r.mem, len(sorted)+1); err != nil {
			return err
		}
		*events.at(uint32(len(sorted))) = *e
		return appendCharged(r.mem, &sorted, uint32(len(sorted)))
	})
	if err != nil {
		return err
	}
	slices.SortFunc(sorted, func(a, b uint32) int {
		return cmp.Or(cmp.Compare(events.at(a).ts, events.at(b).ts), cmp.Compare(a, b))
	})
	for i := 0; i < len(sorted) && err == nil; i++ {
		err = r.take(events.at(sorted[i]))
	}
	return cmp.Or(err, ctx.Err())
}

// take applies an event to its order.
func (r *orderRun) take(e *orderEvent) error {
	if e.followsGap {
		r.beforeGap, e.followsGap = r.count, false
	}
	s, err := r.orderOf(e)
	if s == nil {
		return err
	}
	isMatch := r.matches == nil
	if !isMatch && !e.isFill {
		word, mask := r.matchOf(e.recordPlace)
		isMatch = *word&mask != 0
	}
	if r.o.Events != nil {
		indexes := r.eventPlaces[e.eventPlace]
		isMatch = isMatch && indexes != nil
		r.rare(s).events = append(r.rare(s).events, indexes...)
	}
	s.isSelected = s.isSelected || isMatch
	return r.apply(s, e)
}

// finish adds what only the end of the records shows.
func (r *orderRun) finish() error {
	if r.own.hasGap || cmp.Or(r.fills, r.own).hasGap {
		r.beforeGap = r.count
	}
	isOneDay := true // of one session, where an ID has one order
	for s := range r.all {
		r.settle(s)
		isOneDay = isOneDay && s.day == r.states.at(1).day && s.source == r.states.at(1).source
	}
	if r.isReports && !isOneDay {
		return r.markNamesakes()
	}
	return nil
}

// selects reports whether an order passes all but OrderOptions.Open. rec is scratch.
func (r *orderRun) selects(s *orderState, rec []byte) bool {
	isOld := r.o.Since != nil && s.lastEvent < *r.o.Since
	if !s.isSelected || isOld {
		return false
	}
	if r.ofRow.All() {
		return true
	}
	for i, value := range [...]int64{s.account, s.sym, int64(s.side), s.px, s.qty / r.own.qtyFactor} {
		if i == ofSide && !r.own.side.IsStandard {
			putValue(r.q.s, rec, &r.own.side.Codes, s.sidePlace)
		} else if m := &r.own.members[i]; m.Name != "" {
			_ = r.q.s.PutBits(rec, m.Index, value) // it has come from that field
		}
	}
	return r.ofRow.Match(rec)
}

func (r *orderRun) list() *OrderList {
	l := &OrderList{Notes: map[string]int{}, Strays: len(r.strays)}
	rec := make([]byte, r.q.s.Width())
	for s := range r.all {
		_, open := r.statusOf(s)
		isExcluded := r.o.Open && open == 0
		s.isSelected = !isExcluded && r.selects(s, rec)
		if !s.isSelected {
			continue
		}
		for note := range s.notes.all {
			l.Notes[note]++
		}
		if open == openUnknown {
			l.Unknown++
			s.isSelected = !r.o.Open
		}
	}
	l.All = func(yield func(*Order) bool) {
		var o Order
		for s := range r.all {
			if s.isSelected && !yield(r.describe(&o, s)) {
				return
			}
		}
	}
	return l
}

func (r *orderRun) statusOf(s *orderState) (status string, open int64) {
	if r.holdsStates {
		return s.reportedStatus()
	}
	return s.status()
}

// describe fills o and returns it.
func (r *orderRun) describe(o *Order, s *orderState) *Order {
	// These set values in place, because copying them took a tenth of a listing.
	number := func(v *Value, n int64, scale uint8, isKnown bool) {
		v.num, v.set, v.scale, v.digits = int192Of(n), isKnown, scale, scale
	}
	field := func(v *Value, column int, n int64, isKnown bool) {
		m := &r.own.members[column]
		v.num, v.scale, v.digits = int192Bits(uint64(n), m.Kind.Signed()), m.Scale, m.Scale
		v.set = isKnown && m.Name != ""
	}
	o.ID, o.IDText = r.ids.describe(s.order, o.IDText[:0])
	o.Client, o.ClientText = r.clients.describe(s.client, o.ClientText[:0])
	field(&o.Account, ofAccount, s.account, true)
	field(&o.Symbol, ofSymbol, s.sym, true)
	field(&o.Side, ofSide, int64(s.side), true)
	field(&o.Source, ofSource, s.source, true)
	field(&o.Price, ofPrice, s.px, s.px != 0)
	number(&o.Quantity, s.qty, r.qtyScale, s.qty > 0)
	status, open := r.statusOf(s)
	o.Status = status
	number(&o.Open, open, r.qtyScale, open >= 0)
	knowsFills := s.notes&(noteNoFills|noteLegs|noteShrunk) == 0 && s.filled != unreported
	hasPrices := r.fillsApart || !r.holdsStates
	number(&o.Filled, s.filled, r.qtyScale, knowsFills)
	o.Average = Value{}
	if knowsFills && hasPrices && s.notes&(noteUnpriced|noteUnstored) == 0 {
		scale := cmp.Or(r.fills, r.own).members[ofPrice].Scale
		o.Average = quotient(s.value, int192Of(s.filled), scale, scale+moreDigits)
	}
	number(&o.Entry, s.entry, 0, s.hasStart)
	number(&o.Last, s.lastEvent, 0, true)
	number(&o.FirstFill, s.firstFill, 0, s.firstFill != math.MaxInt64 && s.notes&noteUnstored == 0)
	o.Notes = o.Notes[:0]
	if s.notes != 0 {
		o.Notes = slices.AppendSeq(o.Notes, s.notes.all)
	}
	if r.o.Events != nil {
		o.Events = slices.Compact(slices.Sorted(slices.Values(r.rare(s).events)))
	}
	return o
}

// narrow limits the scans to what OrderOptions.Events needs.
func (r *orderRun) narrow(ctx context.Context) error {
	r.eventPlaces = map[eventPlace][]int{}
	seqs := map[bool][]stream.Seq{}
	var ids, symbols []uint64
	order, prior, sym := r.q.role(roles.Order), r.q.role(roles.Prior), r.q.role(roles.Symbol)
	for i, e := range r.o.Events {
		at := eventPlace{e.place(), e.Fill}
		r.eventPlaces[at], seqs[e.Fill] = append(r.eventPlaces[at], i), append(seqs[e.Fill], at.seq)
		if !e.Fill {
			ids, symbols = append(ids, numberOf(order, e.Record)), append(symbols, numberOf(sym, e.Record))
		}
	}
	named := In("seq", seqs[false]...)
	if !r.isReports && prior.Name != "" { // Lifecycle does not follow such an order to its other IDs
		isRenamed, err := true, error(nil)
		if !prior.Kind.IsID() && !hasStrings(r.o.OrderDictionary, prior.Name) {
			isRenamed, err = r.hasRecord(ctx, And(Ne(prior.Name, 0), Or(named, In(prior.Name, ids...))))
		}
		if isRenamed && slices.Contains(r.scope, sym.Name) {
			r.own.q.Where(In(sym.Name, symbols...))
		}
		if isRenamed || err != nil {
			return err
		}
	}
	if !r.isReports && r.hasKinds {
		named = Or(named, oneOf(r.own.kind.Codes, uint8(shapes.Clear)))
	}
	r.own.q.Where(named)
	if r.fills != nil {
		r.fills.q.Where(In("seq", seqs[true]...))
	}
	return nil
}

func (r *orderRun) hasRecord(ctx context.Context, p Pred) (bool, error) {
	for _, err := range From(r.q.snapshots()...).Where(p).Limit(1).storedRows(ctx, "seq") {
		return err == nil, err
	}
	return false, nil
}
