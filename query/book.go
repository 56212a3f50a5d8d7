package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/idtable"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/book"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Records is what the records of an order journal are.
type Records uint8

const (
	// RecordsBySchema: requests if the schema has a field client and none called
	// trade, as shape order; else events, as shape mbo.
	RecordsBySchema Records = iota
	// Events are what a venue reports: what rests, and each execution.
	Events
	// Requests are what an engine was asked for: orders trade by price, then time.
	Requests
)

// BookOptions configures Books and Quotes. The zero value takes px, qty, order,
// kind and side, with the codes that the stream states, or else those of package shapes.
type BookOptions struct {
	Price      string // "" is "px"
	Quantity   string // "" is "qty"
	Order      string // the order's id; "" is "order"
	Kind       string // a shapes.Kind; "" is "kind"
	Side       string // a shapes.Side; "" is "side"
	Instrument string // "" is "sym" if there is such a field, else all are one
	Records    Records
	// Left is a kind of the application whose quantity is what is left of the order;
	// 0 is none.
	Left shapes.Kind
	// IgnoreVenue keeps one book for each instrument, for Events in which the records of one order
	// have different values in the field venue.
	IgnoreVenue bool
	// SelectsOrders makes the terms of the condition on the account and the side select whole orders, while all orders
	// of a symbol are still matched. Any other term on those, the price or the quantity is then ErrInvalid, and so are
	// Quotes and OnEnd.
	SelectsOrders bool
	// Depth is the number of levels of a side that Books returns, 0 for all.
	Depth int
	// From is where Books begins, for a query of the same stream with the same condition
	// and options: the records before its Seq are not read. nil is the first record.
	// Only upper bounds on seq and ts may differ, and they must not exclude a record of
	// the checkpoint. Without OnEnd, a condition on the symbol and the venue may also select among the books of
	// a checkpoint that has no condition. Anything else, and a rewound stream, is ErrCheckpoint.
	From *BookCheckpoint
	// OnCheckpoint, if not nil, is given the books that Books passes, one each 65,536
	// records or so, and fewer of large books.
	OnCheckpoint func(*BookCheckpoint)
	// OnEnd, if not nil, is given the books after the query's last record.
	OnEnd func(*BookCheckpoint)
	// Amendments selects whether flags marks busts and corrections. Those of an execution leave
	// the book unchanged.
	Amendments AmendmentMode
	// Dictionary is needed if sides or kinds are strings, and if order ids are, to match the field prior with Order.
	// Load it after taking the snapshots.
	Dictionary Dictionary
}

// A BookLevel is what rests at one price.
type BookLevel struct {
	Price    Value // null if nothing rests
	Quantity Value
	Orders   int
}

// A Book is the resting orders of one instrument, by price.
//
// If Events have a field venue, each venue has its own orders and ids, which only its own records
// change. The levels of a Book and of a BestQuote are then the sums over the venues.
type Book struct {
	Instrument uint64
	// InstrumentText replaces Instrument if the symbol is a text or a UUID.
	InstrumentText string
	Stream         int         // of several snapshots, the one that Seq is of
	Seq            stream.Seq  // of the last record of the instrument
	Time           int64       // of the same, in the stream's unit
	Bids, Asks     []BookLevel // the best price first
	// Unknown counts the Events about orders that do not rest, such as those that
	// rested before the journal began.
	Unknown int64
	// Unclear counts the records that leave the levels in doubt: one with an unknown kind, an entry with the ID of a
	// resting order, a rejection after a replacement, and among Requests that of an order that has been matched.
	Unclear int64
	// Venues is the number of venues whose books were added up; at least 1.
	Venues int
}

// A BestQuote is the best bid and offer of an instrument after a record.
type BestQuote struct {
	Instrument     uint64
	InstrumentText string // as in a Book
	Stream         int    // of several snapshots, the one that Seq is of
	Seq            stream.Seq
	Time           int64 // in the stream's unit
	Bid, Ask       BookLevel
}

// Books returns the book of each instrument after the query's last record, by
// instrument: as it was before a number with Seqs(0, n), or before a time with a
// condition on ts.
//
// A book needs all records from the first one on: if any was dropped that the
// condition on seq allows, the error is ErrIncomplete. With OnMissing such ranges are
// named to it instead, and the book begins empty. Halts don't stop the matching of
// Requests, and the matching prevents no self-trade: BookSum has an engine's own book. A price or a
// quantity of 2^63 and more is ErrInvalid.
func (q *Query) Books(ctx context.Context, o BookOptions) ([]Book, error) {
	if o.Depth < 0 {
		return nil, fmt.Errorf("%w: books of %d levels", ErrInvalid, o.Depth)
	}
	r, err := q.bookReplay(&o, nil)
	if err == nil {
		err = r.run(ctx)
	}
	if err != nil {
		return nil, err
	}
	out, err := budget.Make[Book](r.q.budget, r.index.Len)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(r.books, compareInstruments)
	for i, next := 0, 0; i < len(out); i++ {
		if out[i], err = r.consolidate(r.books[next]); err != nil {
			return nil, err
		}
		next += out[i].Venues
	}
	if r.texts[ofSymbol] != nil {
		slices.SortFunc(out, compareBooks)
	}
	r.finish()
	return out, nil
}

// Quotes yields the best bid and offer of an instrument after each record that
// changed one of them: its price, its quantity or its number of orders. The records
// are those of Books. An error comes last, with a zero BestQuote. A record that
// Book.Unclear would count is ErrIncomplete, unless the query has OnMissing.
func (q *Query) Quotes(ctx context.Context, o BookOptions) iter.Seq2[BestQuote, error] {
	return func(yield func(BestQuote, error) bool) {
		r, err := q.bookReplay(&o, yield)
		if err == nil {
			err = r.run(ctx)
		}
		if err == nil {
			r.finish()
		} else if !errors.Is(err, errQuotesEnded) {
			yield(BestQuote{}, err)
		}
	}
}

var errQuotesEnded = errors.New("query: the loop over quotes has ended")

// A bookReplay makes the books of a query's records.
type bookReplay struct {
	eventReader
	levelScales
	unpriced []bool // scratch: the rows whose price is null

	q            *Query
	o            *BookOptions
	order, prior nameColumn
	ids          *textIDs   // nil if the IDs are numbers
	numbers      [2][]int64 // scratch, for those of ids
	selection    *Filter    // see BookOptions.SelectsOrders; may be nil
	record       []byte     // scratch, for selection
	rules        book.Rules
	yield        func(BestQuote, error) bool // of Quotes

	mayLackSymbols bool // see book_selection.go
	isWidened      bool // the scan has the records without a symbol, although the condition excludes them
	statesPrices   bool // 0 is a price, so a replacement with it does not leave the price as it is
	namesRequests  bool // a rejection may name the request that it refuses, by the ID of a client

	books      []*bookState
	index      idtable.Table[*bookState] // one book of each instrument
	recent     [1024]*bookState          // a cache of index
	zeros      []int64
	priorCodes translation // to order ids
	unresumed  *Query      // all records, if the checkpoint lacks the venues that they have

	// For checkpoints.
	scope            bookScope
	end              stream.Seq // of the query's range
	next             []stream.Seq
	latest           int64
	gaps             []stream.DroppedError
	unsaved, spacing uint64 // records since the last checkpoint, and between two
}

// A bookState is the book of one instrument on one venue.
type bookState struct {
	instrument uint64
	venue      uint64
	sibling    *bookState // the next in the ring of the instrument's books
	stream     int
	seq        stream.Seq
	time       int64
	book.Book
}

func compareInstruments(a, b *bookState) int {
	return cmp.Or(cmp.Compare(a.instrument, b.instrument), cmp.Compare(a.venue, b.venue))
}

func (q *Query) bookReplay(o *BookOptions, yield func(BestQuote, error) bool) (*bookReplay, error) {
	q = q.withNames(o.Dictionary)
	if _, err := q.recordPlan(); err != nil {
		return nil, err
	}
	if err := cmp.Or(q.checkBookRoles(o), q.checkAmendments(o.Amendments)); err != nil {
		return nil, err
	}
	if o.OnEnd != nil && (q.limit > 0 || q.last > 0 || q.reverse) {
		return nil, fmt.Errorf("%w: OnEnd cannot be combined with Limit, Last or Reverse", ErrInvalid)
	}
	r := &bookReplay{q: q.oneBudget().withHistory(), o: o, yield: yield, latest: math.MinInt64,
		next: make([]stream.Seq, len(q.snapshots()))}
	if q.missing != nil {
		r.q.missing = func(d *stream.DroppedError) {
			r.gaps = append(r.gaps, *d)
			q.missing(d)
		}
	}
	err := r.bindFields()
	if err == nil && o.SelectsOrders {
		err = r.bindSelection()
	}
	if err == nil {
		err = r.index.Reserve(r.q.budget)
	}
	if err == nil && o.From != nil {
		err = r.resume(o.From)
	}
	return r, err
}

// bindFields chooses the fields and the rules.
func (r *bookReplay) bindFields() error {
	q, o := r.q, r.o
	has := func(role string) bool { // these fields change the rules, which a caller that names its fields relies on
		isNamed := o.Price != "" || o.Quantity != "" || o.Order != ""
		return q.hasRole(role) && (!isNamed || !q.resolver().IsGuessed(role))
	}
	areRequests := o.Records == RecordsBySchema && has(roles.Client) && !has(roles.Trade)
	isImported := hasField(q.s, "venue_seq")
	mayShareIDs := has(roles.Account) && !isImported // each account may choose its own
	r.rules = book.Rules{Left: o.Left, Quotes: r.yield != nil, IsFeed: has(roles.Trade) && !mayShareIDs,
		Match: o.Records == Requests || areRequests}
	r.namesRequests, r.statesPrices = has(roles.Client) && !r.rules.Match, isImported
	names := []string{defaultTo(o.Price, q.field(roles.Price)), defaultTo(o.Quantity, q.field(roles.Quantity)),
		defaultTo(o.Order, q.field(roles.Order)), defaultTo(o.Kind, q.field(roles.Kind)),
		defaultTo(o.Side, q.field(roles.Side)), "ts"}
	var order, prior schema.Member
	targets := []*schema.Member{&r.members[ofPrice], &r.members[ofQuantity], &order, &r.members[ofKind],
		&r.members[ofSide], nil}
	if q.optional(&names, o.Instrument, roles.Symbol) >= 0 {
		targets = append(targets, &r.members[ofSymbol])
	}
	if has(roles.Prior) {
		names, targets = append(names, q.field(roles.Prior)), append(targets, &prior)
	}
	r.describe(names)
	if q.applies(o.Amendments) {
		names, targets = append(names, "flags"), append(targets, &r.members[ofFlags])
	}
	if !r.rules.Match && !o.IgnoreVenue && q.optional(&names, "", "venue") >= 0 {
		targets = append(targets, &r.members[ofSource])
	}
	for i, target := range targets {
		if m, found := q.s.Member(names[i]); found && target != nil {
			*target = m
		} else if target != nil {
			return noField(q.s, names[i], 0)
		}
	}
	return r.bindReader(order, prior)
}

func (r *bookReplay) bindReader(order, prior schema.Member) error {
	for _, key := range []int{ofSymbol, ofSource} {
		if m := r.members[key]; m.Kind.IsID() {
			r.texts[key] = &textColumn{field: m, table: keytable.New(wordCount(m.Kind), nil, r.q.budget)}
		}
	}
	symbol := r.members[ofSymbol]
	r.mayLackSymbols = symbol.Kind.IsID() || (symbol.Name != "" && hasStrings(r.q.env.Names, symbol.Name))
	r.levelScales = levelScales{r.members[ofPrice].Scale, r.members[ofQuantity].Scale}
	if err := r.bind(r.q); err != nil {
		return err
	}
	return cmp.Or(checkCodes(r.side.Codes), checkCodes(r.kind.Codes), r.bindTerms(r.q), r.bindIDs(order, prior))
}

// run applies the records.
func (r *bookReplay) run(ctx context.Context) error {
	if r.unresumed != nil {
		if err := r.assignVenues(ctx, *r.unresumed); err != nil {
			return err
		}
	}
	if err := r.includeSymbolless(ctx); err != nil {
		return err
	}
	for rows, err := range r.q.storedRows(ctx, r.fields...) {
		if err == nil {
			err = r.add(rows)
		}
		if err == nil && r.o.OnCheckpoint != nil {
			err = r.offerCheckpoint(rows)
		}
		if err != nil {
			return err
		}
	}
	return r.flush()
}

// flush applies the pending records of all books.
func (r *bookReplay) flush() error {
	for _, s := range r.books {
		if err := s.Flush(); err != nil {
			return err
		}
	}
	return nil
}

// optionalBits returns a column's values, or zeros for the column -1.
func (r *bookReplay) optionalBits(rows *Rows, column int) []int64 {
	if column >= 0 {
		return rows.Bits(column)
	}
	r.zeros = slices.Grow(r.zeros, rows.Len())
	return r.zeros[:rows.Len()]
}

// add passes rows to their books.
func (r *bookReplay) add(rows *Rows) error {
	r.unpriced = rows.appendNulls(r.unpriced[:0], r.places[ofPrice])
	v, err := r.readColumns(rows)
	if err != nil {
		return err
	}
	id, prior, err := r.readIDs(rows, v[ofKind])
	if err != nil {
		return err
	}
	px, qty, isSigned := v[ofPrice], v[ofQuantity], r.members[ofPrice].Kind.Signed()
	for i, ts := range rows.Bits(0) {
		if qty[i] < 0 || (px[i] < 0 && !isSigned) {
			return fmt.Errorf("%w: record %d: price %v, quantity %v", ErrInvalid, rows.Seq(i),
				rows.At(i, r.places[ofPrice]), rows.At(i, r.places[ofQuantity]))
		}
		kind, priorID := r.kindOf(v[ofKind][i], v[ofFlags][i]), r.priorCodes.of(uint64(prior[i]))
		if r.isStop(kind, rows, i) { // a replay does not know when the order is triggered
			kind = book.KindUnclear
		}
		instrument, venue := uint64(v[ofSymbol][i]), uint64(v[ofSource][i])
		if instrument == 0 && r.mayLackSymbols && changesOrder(kind) {
			if instrument, err = r.bookWith(cmp.Or(priorID, uint64(id[i])), venue); err != nil {
				return err
			}
		}
		if instrument == 0 && r.isWidened {
			continue
		}
		s := *r.cached(instrument, venue)
		if s == nil || s.instrument != instrument || s.venue != venue || s.IsFull() {
			if s, err = r.book(instrument, venue); err != nil {
				return err
			}
		}
		rec := s.Next()
		rec.ID, rec.Prior, rec.Px, rec.Qty = uint64(id[i]), priorID, px[i], qty[i]
		rec.Kind, rec.Side, rec.IsExcluded = kind, r.sideOf(v[ofSide][i]), false
		rec.Unpriced = px[i] == 0 && !r.statesPrices
		if len(r.unpriced) > 0 {
			rec.Unpriced = r.unpriced[i]
			if rec.Unpriced {
				rec.TakeAnyPrice()
			}
		}
		if r.selection != nil {
			if rec.IsExcluded, err = r.excludes(rows, i); err != nil {
				return err
			}
		}
		s.stream, s.seq, s.time, r.latest = rows.Stream(i), rows.Seq(i), ts, max(r.latest, ts)
		if r.rules.Quotes {
			if err := r.quote(s); err != nil {
				return err
			}
		}
	}
	return nil
}

// kindOf returns the kind that an event has for a book. A kind of the application changes no order.
func (r *bookReplay) kindOf(kind, flags int64) shapes.Kind {
	switch {
	case kind == 0 && (!r.kind.IsStandard || r.hasTerms()), kind == int64(shapes.Reject) && r.namesRequests:
		return book.KindUnclear
	case uint64(kind) >= uint64(book.KindUnclear), flags&amendmentBits != 0 && kind == int64(shapes.Execute):
		return shapes.Memo
	}
	return shapes.Kind(kind)
}

// quote applies a book's pending record, and yields the best levels if they changed.
func (r *bookReplay) quote(s *bookState) error {
	best, changed, err := s.requoteVenues()
	if s.Unclear > 0 && r.q.missing == nil {
		return fmt.Errorf("%w: the book is in doubt at record %d, after an unknown kind, an ID that was in use, or "+
			"a rejection; orders shows the cause", ErrIncomplete, s.seq)
	}
	if changed && !r.yield(BestQuote{
		Instrument: s.instrument, InstrumentText: string(r.texts[ofSymbol].appendText(nil, int64(s.instrument))),
		Stream: s.stream, Seq: s.seq, Time: s.time,
		Bid: r.level(best[shapes.Buy]), Ask: r.level(best[shapes.Sell]),
	}, nil) {
		return errQuotesEnded
	}
	return err
}

// cached returns the place of a book in recent.
func (r *bookReplay) cached(instrument, venue uint64) **bookState {
	return &r.recent[(instrument+61*venue)%uint64(len(r.recent))]
}

// book returns a book with room for a pending record. It creates a missing book.
func (r *bookReplay) book(instrument, venue uint64) (s *bookState, err error) {
	slot, _ := r.index.Find(instrument)
	if s = slot.Value.onVenue(venue); s == nil {
		s = &bookState{instrument: instrument, venue: venue}
		if err := cmp.Or(r.q.budget.Reserve(budget.Footprint[bookState]()), r.addBook(s)); err != nil {
			return nil, err
		}
	}
	*r.cached(instrument, venue) = s
	return s, s.MakeRoom(len(r.books))
}

func (r *bookReplay) addBook(s *bookState) error {
	if len(r.books) >= r.q.groups {
		return fmt.Errorf("%w: more than %d books", ErrTooMany, r.q.groups)
	}
	s.Use(r.rules, r.q.budget)
	slot, i := r.index.Find(s.instrument)
	if first := slot.Value; first != nil {
		s.sibling, first.sibling = first.sibling, s
	} else {
		slot.Value, s.sibling = s, s
		r.index.Set(i, s.instrument, 1)
	}
	return cmp.Or(r.index.Reserve(r.q.budget), budget.Append(r.q.budget, &r.books, s))
}

// levelScales are the decimals of a book's prices and quantities.
type levelScales struct{ px, qty uint8 }

func (r levelScales) level(t book.Level) BookLevel {
	if t.Orders == 0 {
		return BookLevel{Price: Value{scale: r.px, digits: r.px}, Quantity: intValue(exact.Int{}, r.qty)}
	}
	return BookLevel{Price: intValue(exact.Of(t.Px), r.px), Quantity: intValue(t.Qty, r.qty), Orders: t.Orders}
}
