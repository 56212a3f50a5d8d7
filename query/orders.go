package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// OrderOptions configures Orders.
type OrderOptions struct {
	// FillFields names the fields of a fill record that identify the fill's orders.
	FillFields []string
	// The dictionaries, Amendments and OnMissing are as in LifecycleOptions.
	OrderDictionary, FillDictionary Dictionary
	Amendments                      *AmendmentOptions
	OnMissing                       func(*stream.DroppedError)
	// Since, if not nil, selects the orders whose last event is at or after that time. Until, if not nil, hides all
	// records from that time on, including busts and corrections. Both times are in the stream's unit.
	Since, Until *int64
	// To, if not nil, hides the records from that sequence number on. With a stream of fills, To causes ErrInvalid.
	To *stream.Seq
	// Open selects only the orders that are open or may be. Closed orders are then not kept in memory.
	Open bool
	// Doubts, if not nil, is called once all amendments have been reported. Its result, if not nil, tells the orders
	// whose state the caller will withhold, and must be safe for concurrent use. Open and the conditions on an order's
	// state then also select such an order as if its status were unknown.
	Doubts func() func(*Order) bool
	// InParts accepts a list that continues in OrderList.Next, if the orders do not fit in memory at once.
	InParts bool
	// Events, if not nil, selects the orders with these events, which come from Lifecycle with the History option.
	Events []Event
	// From, if not nil, stands for the records before it, which may have been dropped. The list then lacks the orders
	// that were closed by then. The snapshots are changed for that, as by stream.Snapshot.Substitute.
	From *OrderCheckpoint
	// OnEnd, if not nil, gets all open orders, whatever the filter selects. With Until, it needs Cut.
	OnEnd func(*OrderCheckpoint)
	// Cut, if not nil, is where the checkpoint of OnEnd lies, unless From ends later.
	Cut *OrderCut
	// Withholds, if not nil, tells the orders that are in doubt by their amendments, after Doubts was called. The
	// checkpoint keeps them unknown, because the records that show the doubt may be dropped.
	Withholds func(*Order) bool

	// stateTerms are the conditions of a parsed filter that test the status, or the filled or open quantity.
	stateTerms []*node
	stateNames *stateNames
}

// An Order is the state of an order. A value that the records do not give is null.
type Order struct {
	// ID and Client are the latest OrderID and ClOrdID. For a text or UUID field, IDText or ClientText is set instead.
	ID, Client         Value
	IDText, ClientText []byte

	Account, Symbol Value
	Side            Value // a shapes.Side, regardless of how the stream encodes sides
	Source          Value // the FIX session (for a stream of execution reports) or the venue (for other streams)

	// These replace Account, Symbol and Source if the stream stores the field as text or as a UUID.
	AccountText, SymbolText, SourceText []byte

	Price, Quantity, Filled, Open Value
	Average                       Value  // the average fill price
	Entry, FirstFill, Last        Value  // times, in the stream's unit
	Status                        string // pending, open, partial, filled, cancelled, rejected, expired or unknown
	Notes                         []string
	IsUndecided                   bool  // the status is unknown, or a value is null for a reason that Notes gives
	Events                        []int // indexes in OrderOptions.Events

	awaitsTrigger bool // it is a stop order that is not in the book yet
}

// An OrderList is the result of Orders.
type OrderList struct {
	// All yields the orders, sorted by their first record. Each Order is valid until the next is yielded. All still
	// works after the snapshots are closed.
	All iter.Seq[*Order]
	// Notes counts the selected orders that have each note. Unknown counts those that may or may not be open.
	Notes   map[string]int
	Unknown int
	// Strays counts the references from fills to orders that are not in the stream. When a filter or option selects
	// only some orders, Strays is 0, except if none of the fills matched an order.
	Strays int
	// Next, if not nil, ends this part of a list, and returns the next. It needs the snapshots. The counts above are
	// those of one part, and Strays is 0. See OrderOptions.InParts.
	Next func(context.Context) (*OrderList, error)

	run *orderRun // see LiveOrders
}

// Orders returns the state of each order after its replacements, busts and corrections. fills may be nil, and must be
// nil if orders holds execution reports. Dropped records cause ErrIncomplete, unless OnMissing is set.
//
// If fills has kinds, only execute and print are fills. Its other records are what a matching engine has decided by
// itself, such as a rejection. A time in force in orders overrules the kind limit.
//
// The filter of the orders query selects whole orders, not single events. Conditions on the account, symbol, side,
// price and quantity test the resulting Order. The other conditions must match at least one of the order's records.
func Orders(ctx context.Context, orders, fills *Query, o OrderOptions) (*OrderList, error) {
	if err := checkOrderStreams(orders, fills, &o); err != nil {
		return nil, err
	}
	r := newOrderRun(orders.withNames(o.OrderDictionary).oneBudget(), &o)
	if fills != nil {
		fills = fills.withNames(o.FillDictionary)
	}
	if err := r.learnNaming(ctx, fills); err != nil {
		return nil, err
	}
	r.areGapsEarlier = o.Events != nil && gapsPrecede(r.q, fills, o.Events)
	ends, err := r.beginCheckpoints(ctx, fills)
	if err != nil {
		return nil, err
	}
	if err := r.bind(ctx, fills); err != nil {
		return nil, err
	}
	if o.Doubts != nil {
		r.isDoubted = o.Doubts()
	}
	if err := r.endCheckpoints(ctx, fills, ends); err != nil {
		return nil, err
	}
	if o.Cut.isKept() {
		return &OrderList{All: slices.Values([]*Order(nil))}, nil
	}
	list, err := r.listAtOnce(ctx)
	if errors.Is(err, ErrMemory) && o.InParts && o.Events == nil {
		return r.listInParts(ctx)
	}
	return list, err
}

// learnNaming finds out how the fills name their orders. fills may be nil.
func (r *orderRun) learnNaming(ctx context.Context, fills *Query) error {
	if fills == nil {
		return nil
	}
	known := cmp.Or(r.o.From, new(OrderCheckpoint)).saved.Naming
	naming, err := findNaming(ctx, r.q, fills, r.q.field(roles.Order), r.o.FillFields, known)
	r.BySeq, r.SidesAgree = naming.bySeq, naming.sidesAgree
	if err == nil && r.BySeq && r.q.several != nil {
		err = errSeqsInSet
	}
	if err != nil {
		return fmt.Errorf("fills: %w", err)
	}
	return nil
}

// bind does all that precedes any replay.
func (r *orderRun) bind(ctx context.Context, fills *Query) error {
	if err := r.openSources(ctx, fills); err != nil {
		return err
	}
	return r.bindSelection(ctx)
}

// listAtOnce replays the orders that may be selected, or else all. After an error, their memory is free again.
func (r *orderRun) listAtOnce(ctx context.Context) (*OrderList, error) {
	if f := r.replayMarked(ctx); f != nil {
		return f.list(), nil
	}
	if f := r.replayLeads(ctx); f != nil {
		return f.list(), nil
	}
	f, err := r.replayKeptOrAll(ctx)
	if err != nil {
		return nil, err
	}
	r.beginOpenMarks(ctx, f)
	return f.list(), nil
}

// replayKeptOrAll returns a finished run of all records, or of all that a list of open orders needs.
func (r *orderRun) replayKeptOrAll(ctx context.Context) (*orderRun, error) {
	if f := r.replayKept(ctx); f != nil {
		return f, nil
	}
	if err := r.findSuspects(ctx); err != nil {
		return nil, err
	}
	return r.replayAll(ctx)
}

// replayAll returns a finished run of all records.
func (r *orderRun) replayAll(ctx context.Context) (f *orderRun, err error) {
	whole, q := *r, *r.q
	q.budget = r.q.budget.Step()
	whole.q, whole.prepared = &q, &whole
	if r.o.Open && r.o.Events == nil {
		whole.KeepsHistory = true
		f, err = whole.findOpen(ctx)
	} else {
		f, err = whole.pass(ctx, func(*orderRun) error { return nil })
	}
	if err == nil {
		err = f.finish(ctx)
	}
	if err != nil {
		q.budget.Reset()
		r.isUnordered = whole.isUnordered
	}
	return f, err
}

func newOrderRun(q *Query, o *OrderOptions) *orderRun {
	r := &orderRun{q: q, o: o, habits: new(map[int64]orders.BustHabit), witnesses: map[int64][]orders.Place{}}
	r.prepared, r.mem, r.Days = r, q.budget, map[int64]orders.SessionDays{}
	r.IsReports, r.HoldsStates = q.holdsExecutions(), q.resolver().HoldsStates()
	r.HasKinds = q.role("kind").Name != "" && !r.HoldsStates
	r.HasSides, r.PerSecond = q.hasRole(roles.Side), q.s.Unit().PerSecond()
	return r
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
		return fmt.Errorf("%w: the fills have other sequence numbers than the orders: use --until, not --to",
			ErrInvalid)
	}
	return orders.checkRetired("kind", "session", "day", "venue", roles.Client, roles.Prior, roles.Symbol)
}

// An orderRun holds the state of one call of Orders. Each pass over the records works on a copy made by fork.
type orderRun struct {
	orders.Rules
	table        *orders.Table    // of this pass; nil before the first
	names        [2]*orders.Names // by OrderIDs and ClientIDs: those of table, or before the first pass their forms
	mem          *Budget
	isCheck      bool                     // the run compares fills with totals for another query: see orders_check.go
	witnesses    map[int64][]orders.Place // by session: see addWitness
	q            *Query
	o            *OrderOptions
	own, fills   *orderSource // fills may be nil
	scope        []string     // the fields, such as the symbol, that identify an order together with its ID
	qtyScale     uint8
	tests        []orderTest
	matches      recordSet         // the records that match the filter (nil means all); an order needs one to be selected
	alternatives []recordSet       // the matching records of each condition that OR or NOT combines with a state test
	leads        []*tree           // see leadsOf
	isDoubted    func(*Order) bool // see OrderOptions.Doubts; may be nil
	eventPlaces  map[orders.Origin][]int
	isSearch     bool // the run only groups records into orders, for Lifecycle
	isUnordered  bool // a pass has failed with ErrUnordered, so later passes sort the records by time

	isPrefiltered  bool          // the scan leaves out the records that the filter rules out by their symbol
	among          picks         // the records that a check examines, or that a pass has kept
	opening        *orderOpening // may be nil
	areGapsEarlier bool          // no missing record concerns the orders of OrderOptions.Events

	// These two fields select the orders of a list of doubts. nil selects all.
	concerns  *tree                 // holds for some record of each such order
	concerned map[orders.Place]bool // those records, among the records of the pass

	prepared *orderRun
	habits   *map[int64]orders.BustHabit // by session; the parts of a list learn them once
	waiting  []orders.Event              // fills that have been read but not yet applied
	row      testedOrder                 // scratch space for orderRun.selects, reused for each order
}

// needsAnnotations reports whether annotate says more than that each order is selected.
func (r *orderRun) needsAnnotations() bool {
	return r.matches != nil || r.concerned != nil || r.alternatives != nil || r.o.Events != nil || r.opening != nil
}

// annotate returns what the filter, the lifecycle and the opening say about an event.
func (r *orderRun) annotate(e *orders.Event) (m orders.Annotations) {
	isMatch := r.matches == nil || r.isAmong(r.matches, e)
	if r.concerned != nil {
		isMatch = r.concerned[e.Place]
	}
	for i, records := range r.alternatives {
		if r.isAmong(records, e) {
			m.Matched |= 1 << i
		}
	}
	if r.o.Events != nil {
		m.Tags = r.eventPlaces[e.Origin]
		isMatch = isMatch && m.Tags != nil
	}
	if r.opening != nil {
		var use recordUse
		m.Opening, use = r.opening.sideOf(e.Origin)
		m.HasGap, m.HasStray = use == ofUnsure || (!e.IsFill && r.opening.unsure[e.Place]), use == ofContradicted
		m.IsPunctual = use == asPunctualFill || use == asContext
	}
	m.IsExcluded = !isMatch
	return m
}

// finish settles the orders after the last record.
func (r *orderRun) finish(ctx context.Context) error {
	endsInGap := r.own.hasGap || cmp.Or(r.fills, r.own).hasGap
	return r.table.Settle(endsInGap, func() (map[int64]orders.BustHabit, error) { return r.bustHabits(ctx) })
}

// placeIn returns the place of a row.
func placeIn(rows *Rows, i int) orders.Place {
	return orders.Place{Stream: rows.Stream(i), Seq: uint64(rows.Seq(i))}
}

func placeOf(at recordPlace) orders.Place {
	return orders.Place{Stream: at.stream, Seq: uint64(at.seq)}
}

func recordAt(at orders.Place) recordPlace { return recordPlace{at.Stream, stream.Seq(at.Seq)} }

// narrow limits the scans to the records of OrderOptions.Events.
func (r *orderRun) narrow() {
	r.eventPlaces = map[orders.Origin][]int{}
	seqs := map[bool][]stream.Seq{}
	for i, e := range r.o.Events {
		at := e.origin()
		r.eventPlaces[at], seqs[e.Fill] = append(r.eventPlaces[at], i), append(seqs[e.Fill], e.Seq)
	}
	r.AreApart = r.areOfTwoLifecycles
	r.own.q.Where(r.withClears(In("seq", seqs[false]...)))
	if r.fills != nil {
		r.fills.q.Where(In("seq", seqs[true]...))
	}
}

// areOfTwoLifecycles reports whether Lifecycle put e in another order than the event with an index.
func (r *orderRun) areOfTwoLifecycles(index int, e *orders.Event) bool {
	indexes := r.eventPlaces[e.Origin]
	return len(indexes) > 0 && r.o.Events[indexes[0]].Order != r.o.Events[index].Order
}

func (e *Event) origin() orders.Origin {
	return orders.Origin{Place: placeOf(e.place()), IsFill: e.Fill}
}

func (r *orderRun) hasRecord(ctx context.Context, p Pred) (bool, error) {
	return hasRecordIn(ctx, r.q, p)
}

// hasRecordIn searches all records of q's snapshots.
func hasRecordIn(ctx context.Context, q *Query, p Pred) (bool, error) {
	for _, err := range From(q.snapshots()...).Where(p).Limit(1).storedRows(ctx, "seq") {
		return err == nil, err
	}
	return false, nil
}
