package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
)

var bookQuery = Definition{
	Name:    "book",
	takes:   orderEvents,
	Usage:   "DIR [flags]",
	Summary: "Print the order book, or its best bid and offer over time",
	Help: `Rebuild the order book from a stream of orders and print it, best prices first.
--to and --until give the book at an earlier point.

--quotes prints the best bid and offer after each change, starting at --from or
--since.

The stream holds either requests, which are matched by price and time (shape
order), or a venue's events, which report their own trades (shape mbo, as
written by import). Use --records if the schema is ambiguous.

Events with a field venue make one book for each symbol and venue. Levels and
quotes are their sum; --where venue==N selects one venue. If the records
of one order have different venues, use --ignore-venue.

` + partialHelp + `
If a venue's events refer to orders from before the stream began, the book is
incomplete, and ends with an empty row whose note says so.

--save writes all resting orders to a file, and --opening continues from that
file with the newer records, even if the older ones have been dropped. Both runs
need the same stream, --where, --records and --ignore-venue.`,
	Example: `  ledgerctl book data/aapl --levels 5
  ledgerctl book data/aapl --until 2012-06-21T14:00:00Z
  ledgerctl book data/orders --to 5000 --where sym==3
  ledgerctl book data/orders --opening noon.json --save evening.json
  ledgerctl book data/aapl --quotes --since 2012-06-21T14:00:00Z --format csv`,
	Params: slices.Concat([]Param{
		{Name: "levels", Type: Integer, Default: "10", check: between(0, math.MaxInt32),
			Help: "print `n` levels of each side (0: all)"},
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
		case starts && !a.flag("quotes"):
			return invalid("a book needs all records before it: --from and --since are for --quotes")
		case starts && a.has("opening"):
			return invalid("quotes begin where --opening ends: leave out --from and --since")
		case a.flag("save") && a.has("until"):
			return invalid("--save keeps the book before a record: choose it by --to, not by time")
		case a.flag("save") && a.flag("quotes"):
			return invalid("--save cannot be combined with --quotes")
		}
		return nil
	},
}

var recordKinds = map[string]query.Records{"requests": query.Requests, "events": query.Events}

func book(ctx context.Context, x *execution) (err error) {
	x.named = roleNamesOf(x.roles(), true)
	o := query.BookOptions{Depth: int(x.args.number("levels")), Records: recordKinds[x.args["records"]],
		IgnoreVenue: x.args.flag("ignore_venue")}
	if o.Records != query.Requests && x.hasField("venue_seq") {
		o.Left = shapes.KindLeft
	}
	if _, err := x.selection(ctx); err != nil {
		return err
	}
	if err := x.checkOrderCodes(ctx); err != nil {
		return err
	}
	err = x.requireRoles(x.view.Snapshots[0], roles.Price, roles.Quantity, roles.Order, roles.Side)
	if err = cmp.Or(err, x.askRoles(roles.Symbol, roles.Prior, roles.Client, roles.Trade)); err != nil {
		return err
	}
	o.Amendments = amendmentModes[x.args["amendments"]]
	if x.hasField(x.roles().Field(roles.Prior)) {
		o.Dictionary, err = x.idStrings(ctx, x.source)
	}
	if err == nil && x.args.has("opening") {
		o.From, err = query.ParseBookCheckpoint([]byte(x.args["opening"]), x.memory)
	}
	if err == nil {
		err = x.checkEntries(ctx, o)
	}
	if err == nil {
		err = x.settleRecords(ctx, &o)
	}
	if err == nil && x.args.flag("quotes") {
		err = quotes(ctx, x, o)
	} else if err == nil {
		err = bookLevels(ctx, x, o)
	}
	return explainCheckpoint(err)
}

func bookLevels(ctx context.Context, x *execution, o query.BookOptions) error {
	columns, keys, err := printing.BookColumns(x.schema, x.sym, x.px, x.qty)
	if err != nil {
		return asInvalid(err)
	}
	q, err := x.history(ctx)
	if err != nil {
		return err
	}
	useCheckpoints(x, &o)
	var final *query.BookCheckpoint
	if x.args.flag("save") {
		o.OnEnd = func(c *query.BookCheckpoint) { final = c }
	}
	books, err := q.Books(ctx, o)
	if errors.Is(err, query.ErrCheckpoint) && !x.args.has("opening") { // the cached one does not fit
		o.From = nil
		books, err = q.Books(ctx, o)
	}
	if final != nil {
		err = saveBook(x, final)
	}
	if err != nil {
		return err
	}
	x.newAmendmentLog().noteUnapplied(ctx, x.view.Snapshots[0], q)
	venues := 0
	for _, b := range books {
		venues = max(venues, b.Venues)
	}
	if venues > 1 {
		x.note("the levels add up the books of up to %d venues; --where venue==N shows one", venues)
	}
	isPartial := func(b query.Book) bool { return b.Unknown > 0 && x.holdsVenueEvents(o) }
	if !slices.ContainsFunc(books, isPartial) {
		p, err := x.begin(columns, keys)
		if err != nil {
			return err
		}
		return p.Books(books, len(keys) > 0, x.w.Write)
	}
	p, err := x.begin(append(columns, noteColumn()), keys)
	if err != nil {
		return err
	}
	for _, b := range books {
		err := p.Books([]query.Book{b}, len(keys) > 0, func(row *Row) error {
			row.Empty()
			return x.w.Write(row)
		})
		if err == nil && isPartial(b) {
			err = x.writeUnknownOrders(p, b, len(columns), len(keys) > 0)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// holdsVenueEvents is false for requests, among which a cancel of an order that has just traded is ordinary.
func (x *execution) holdsVenueEvents(o query.BookOptions) bool {
	has := func(role string) bool { return x.hasField(x.roles().Field(role)) }
	areRequests := has(roles.Client) && !has(roles.Trade)
	return o.Records == query.Events || (o.Records == query.RecordsBySchema && !areRequests)
}

// writeUnknownOrders adds an empty row to a book, which stands for the orders that the stream lacks.
func (x *execution) writeUnknownOrders(p *printing.Results, b query.Book, columns int, hasSymbol bool) error {
	if hasSymbol {
		p.Cell(p.Code(0, b.Instrument))
	}
	for p.Row.Len() < columns {
		p.Row.Empty()
	}
	d := doubtf("the book lacks orders: %s about orders that the stream has not added",
		units.Plural(uint64(b.Unknown), "record"))
	if b.Venues > 1 {
		d += "; if the records of one order have different venues, use --ignore-venue"
	}
	p.Row.Text(x.doubts.cell(d))
	return p.End(x.w.Write)
}

func saveBook(x *execution, c *query.BookCheckpoint) error {
	if err := x.memory.Reserve(int64(c.Size())); err != nil { // about what encoding takes
		return err
	}
	state, err := c.MarshalJSON()
	x.events = append(x.events, Event{State: append(state, '\n')})
	return err
}

// useCheckpoints lets the query start from a cached book and add to the cache. The key includes
// the gaps and the schema, so that the result does not depend on which queries ran before a drop or a change.
func useCheckpoints(x *execution, o *query.BookOptions) {
	cache, snap := x.o.Books, x.view.Snapshots[0]
	if cache == nil || x.view.Partitioned || x.args.has("until") || x.args.has("opening") {
		return
	}
	rules := fmt.Sprint(x.holds, o.Records, o.Amendments, o.IgnoreVenue, snap.Dropped(), snap.Horizon(), x.schema,
		x.stated, x.roles().Revision())
	key := trackKey{x.view.ID, rules, x.args.flag("partial")}
	_, to := x.bounds()
	if saved := cache.before(key, snap, min(to, snap.End())); saved != nil {
		o.From = saved.BookCheckpoint
	}
	o.OnCheckpoint = func(b *query.BookCheckpoint) {
		cache.add(key, savedBook{b, snap.Position(b.Seq())})
	}
}
