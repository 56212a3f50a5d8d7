package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

var bookQuery = Definition{
	Name:    "book",
	takes:   orderEvents,
	Usage:   "ORDERS [FILLS] [flags]",
	Summary: "Print the order book, or its best bid and offer over time",
	Help: `Print the sum of the open orders at each price, best prices first. --to and
--until give the book at an earlier point. --where selects whole orders by
account, side, price or quantity.

With FILLS, the output of a matching engine, the book adds up the orders that
ledgerctl orders --open lists.

Without FILLS, the stream contains either a venue's events, which report their
own trades (shape mbo), or requests (shape order). Ledger matches requests by
price and time, and prevents no self-trade. If the schema does not show which of
the two the stream contains, pass --records.

--quotes prints the best bid and offer after each change of one stream, starting
at --from or --since.

Events with a field venue make one book for each symbol and venue. The printed
levels and quotes are the sum of those books, and --where venue==N selects one
venue. If the records of one order have different venues, pass --ignore-venue.

If a venue's events refer to orders from before the stream began, the book is
incomplete, and ends with an empty row whose note says so. --quotes does not
report that those orders are missing.

--opening continues from a file that book --save or orders --save has written,
even if the older records have been dropped. After book --save, both runs need
the same streams, --where, --records and --ignore-venue.

docs/reference/books.md has the exact rules, and docs/reference/state.md
explains --keep.`,
	Example: `  ledgerctl book data/aapl --levels 5
  ledgerctl book data/aapl --until 2012-06-21T14:00:00Z
  ledgerctl book data/orders data/fills --where 'account == "bob"'
  ledgerctl book data/orders --to 5000 --where 'sym == "ACME"'
  ledgerctl book data/orders --opening noon.json --save evening.json
  ledgerctl book data/aapl --quotes --since 2012-06-21T14:00:00Z --format csv`,
	Params: slices.Concat([]Param{
		fillsParam, fillFieldParam,
		{Name: "levels", Type: Integer, Default: "10", check: between(0, math.MaxInt32),
			Help: "print `n` levels of each side, or all levels with 0"},
		{Name: "quotes", Type: Bool, Help: "print the best bid and offer at each change"},
		choice("records",
			"requests or events: `what` the stream holds (detected from its fields)", "requests", "events"),
		{Name: "ignore_venue", Flag: "ignore-venue", Type: Bool,
			Help: "keep one book for each symbol, whatever the field venue holds"},
		{Name: "opening", Type: Input, Help: "begin with the book in this `file`"},
		{Name: "save", Type: Output, Help: "also write the whole book to this `file`"},
	}, RangeParams(), []Param{amendmentsParam, partialParam, rawParam}),
	check: func(a Args) error {
		switch starts := a.has("from") || a.has("since"); {
		case a.has("fills") && (a.flag("quotes") || a.has("records") || a.flag("ignore_venue")):
			return invalid("--quotes, --records and --ignore-venue are for one stream: leave them out, or FILLS")
		case a.has("fill_field") && !a.has("fills"):
			return invalid("--fill-field needs a stream of fills")
		case starts && !a.flag("quotes"):
			return invalid("a book needs all records before it: --from and --since are for --quotes")
		case starts && a.has("opening"):
			return invalid("quotes begin where --opening ends: leave out --from and --since")
		case a.flag("save") && a.flag("quotes"):
			return invalid("--save cannot be combined with --quotes")
		}
		return nil
	},
}

var recordKinds = map[string]query.Records{"requests": query.Requests, "events": query.Events}

// A bookRun is a run of the query book.
type bookRun struct {
	*execution
	options query.BookOptions
}

func book(ctx context.Context, x *execution) error {
	x.named = roleNamesOf(x.roles(), true)
	b := &bookRun{execution: x, options: query.BookOptions{Depth: int(x.args.number("levels")),
		Records: recordKinds[x.args["records"]], IgnoreVenue: x.args.flag("ignore_venue"),
		Amendments: x.mode()}}
	if err := x.requireRoles(x.view.Snapshots[0], roles.Side); err != nil {
		return err
	}
	needed := []string{roles.Symbol, roles.TimeInForce}
	if b.options.Records == query.Events {
		needed = needed[:1]
	}
	if err := x.ask(ctx, needed...); err != nil {
		return err
	}
	if err := b.useKeptBook(ctx); err != nil {
		return err
	}
	isReplayAsked := x.args.flag("quotes") || b.options.Records == query.Requests || b.options.IgnoreVenue
	opening, err := x.opening()
	if err != nil {
		return err
	}
	hasSavedOrders := query.IsOrderCheckpoint(opening)
	if hasSavedOrders && isReplayAsked {
		return invalid("--opening has saved orders, which --quotes, --records requests and --ignore-venue cannot use")
	}
	reportsStates := x.roles().ReportsStates() && !x.holdsExecutions() && !isReplayAsked && !x.hasOpening()
	if x.args.has("fills") || hasSavedOrders || reportsStates {
		return b.sumOpenOrders(ctx, false)
	}
	if err := b.prepareReplay(ctx, opening); err != nil {
		return explainCheckpoint(err)
	}
	filtersOrders, err := b.filtersOrders()
	switch {
	case err != nil:
		return err
	case filtersOrders && b.options.From != nil:
	case filtersOrders && b.canSum():
		return b.sumOpenOrders(ctx, true)
	default:
		b.options.SelectsOrders = filtersOrders
	}
	if x.args.flag("quotes") {
		return explainCheckpoint(quotes(ctx, x, b.options))
	}
	if x.keptCut() != nil && x.kept.isInUse { // the checkpoint may have records from after the cut's time
		return b.saveAtCut(ctx)
	}
	err = b.replayLevels(ctx)
	if filtersOrders && errors.Is(err, query.ErrCheckpoint) {
		err = fmt.Errorf("%w; the file of orders --save takes any --where", err)
	}
	return explainCheckpoint(err)
}

// prepareReplay checks what the one stream means, and completes the options.
func (b *bookRun) prepareReplay(ctx context.Context, opening []byte) error {
	o := &b.options
	if o.Records != query.Requests && b.hasField("venue_seq") {
		o.Left = shapes.KindLeft
	}
	if _, err := b.selection(ctx); err != nil {
		return err
	}
	if err := b.checkOrderCodes(ctx); err != nil {
		return err
	}
	err := b.requireRoles(b.view.Snapshots[0], roles.Price, roles.Quantity, roles.Order)
	if err = cmp.Or(err, b.askRoles(roles.Symbol, roles.Prior, roles.Client, roles.Trade)); err != nil {
		return err
	}
	err = checkTimesInForce(ctx, b.execution)
	if err == nil && b.roles().Has(roles.Prior) {
		o.Dictionary, err = b.idStrings(ctx, b.source)
	}
	if err == nil && b.hasOpening() {
		o.From, err = query.ParseBookCheckpoint(opening, b.memory)
	}
	if err == nil {
		err = b.checkEntries(ctx)
	}
	if err == nil {
		err = b.settleRecords(ctx)
	}
	return err
}

// canSum reports whether the list of orders can stand in for the replay.
func (b *bookRun) canSum() bool {
	needsReplay := b.args.flag("quotes") || b.hasOpening() || b.options.IgnoreVenue
	return b.holdsVenueEvents() && !needsReplay && !b.holdsExecutions()
}

// replayLevels prints the levels of query.Books.
func (b *bookRun) replayLevels(ctx context.Context) error {
	q, err := b.history(ctx)
	if err != nil {
		return err
	}
	o, gaps, events := b.options, len(b.gaps), len(b.events)
	useCheckpoints(b.execution, &o)
	var final *query.BookCheckpoint
	if b.args.flag("save") && b.period.until == nil {
		o.OnEnd = func(c *query.BookCheckpoint) { final = c }
	}
	books, err := q.Books(ctx, o)
	if errors.Is(err, query.ErrCheckpoint) && !b.hasOpening() { // the cached one does not fit
		o.From = nil
		books, err = q.Books(ctx, o)
	}
	if err == nil && b.canSum() && b.mayHaveMisread(ctx, books) {
		b.gaps, b.events = b.gaps[:gaps], b.events[:events] // the list of orders finds the gaps again
		return b.sumOpenOrders(ctx, true)
	}
	if err == nil && b.args.flag("save") && b.period.until != nil {
		final, err = b.bookAtCut(ctx)
	}
	if final != nil {
		err = saveBook(b.execution, final)
	}
	if err != nil {
		return err
	}
	b.refuse(b.own.CheckUnapplied(ctx, q))
	if !b.holdsVenueEvents() { // a saved book may have counted the requests that came too late
		for i := range books {
			books[i].Unknown = 0
		}
	}
	return b.writeLevels(books, 0, func(n int64) doubt {
		return doubtf("the book is in doubt: %s with an unknown kind, an ID that was in use, or a rejection; name the "+
			"stream of fills too, or see orders", units.Plural(uint64(n), "record"))
	})
}

// writeLevels prints books whose quantities have at least some decimals. unclear describes query.Book.Unclear.
func (b *bookRun) writeLevels(books []query.Book, decimals uint8, unclear func(n int64) doubt) error {
	r := b.roles()
	columns, keys, err := printing.BookColumns(b.schema, b.sym, r.Field(r.OfOrder(roles.Price)), b.quantityField())
	if err != nil {
		return asInvalid(err)
	}
	for i, c := range columns {
		if strings.HasSuffix(c.Name, "_qty") && c.Scale < decimals {
			columns[i].Scale, columns[i].Kind = decimals, schema.I64
		}
	}
	venues, hasNotes := 0, false
	for _, book := range books {
		venues, hasNotes = max(venues, book.Venues), hasNotes || book.Unknown > 0 || book.Unclear > 0
	}
	if venues > 1 {
		b.note("the levels add up the books of up to %d venues; --where venue==N shows one", venues)
	}
	if !hasNotes {
		p, err := b.begin(columns, keys)
		if err != nil {
			return err
		}
		return p.Books(books, len(keys) > 0, b.w.Write)
	}
	p, err := b.begin(append(columns, noteColumn()), keys)
	if err != nil {
		return err
	}
	for _, book := range books {
		err := p.Books([]query.Book{book}, len(keys) > 0, func(row *Row) error {
			row.Empty()
			return b.w.Write(row)
		})
		if doubts := doubtsOfBook(book, unclear); err == nil && doubts != nil {
			err = b.writeDoubts(p, book, len(columns), len(keys) > 0, doubts)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// quantityField returns the field whose decimals the levels have. A state may have only the rest of its order.
func (b *bookRun) quantityField() string {
	r := b.roles()
	if field := r.Field(r.OfOrder(roles.Quantity)); b.hasField(field) || !r.Has(roles.Leaves) {
		return field
	}
	return r.Field(roles.Leaves)
}

func doubtsOfBook(book query.Book, unclear func(n int64) doubt) (doubts []doubt) {
	if book.Unknown > 0 {
		d := doubtf("the book lacks orders: %s about orders that the stream has not added",
			units.Plural(uint64(book.Unknown), "record"))
		if book.Venues > 1 {
			d += "; if the records of one order have different venues, use --ignore-venue"
		}
		doubts = append(doubts, d)
	}
	if book.Unclear > 0 {
		doubts = append(doubts, unclear(book.Unclear))
	}
	return doubts
}

// writeDoubts adds an empty row to a book, which stands for the orders that its levels may lack.
func (b *bookRun) writeDoubts(p *printing.Results, book query.Book, columns int, hasSymbol bool,
	doubts []doubt) error {
	if hasSymbol {
		p.Row.Buf = append(p.Row.Buf, book.InstrumentText...)
		p.Cell(p.Instrument(0, book.Instrument))
	}
	for p.Row.Len() < columns {
		p.Row.Empty()
	}
	p.Row.Text(b.doubts.cell(doubts...))
	return p.End(b.w.Write)
}

// useCheckpoints lets the query start from a cached book and add to the cache. The key includes
// the gaps and the schema, so that the result does not depend on which queries ran before a drop or a change.
func useCheckpoints(x *execution, o *query.BookOptions) {
	cache, snap := x.o.Books, x.view.Snapshots[0]
	if cache == nil || x.view.Partitioned || x.args.has("until") || x.hasOpening() {
		return
	}
	rules := fmt.Sprint(x.holds, o.Records, o.Amendments, o.IgnoreVenue, snap.Dropped(), snap.Horizon(), x.schema,
		x.stated, x.args["holds"], x.roles().Revision())
	key := trackKey{x.view.ID, rules, x.args.flag("partial")}
	_, to := x.bounds()
	if saved := cache.before(key, snap, min(to, snap.End())); saved != nil {
		o.From = saved.BookCheckpoint
	}
	o.OnCheckpoint = func(b *query.BookCheckpoint) {
		cache.add(key, savedBook{b, snap.Position(b.Seq())})
	}
}
