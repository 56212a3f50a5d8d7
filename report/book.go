package report

import (
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/printing"
	"example.com/ledger/internal/units"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
)

var bookQuery = Definition{
	Name:    "book",
	Usage:   "DIR [flags]",
	Summary: "Print the order book, or its best bid and offer over time",
	Help: `Print the book that a journal of orders makes, the best prices first: as it is
now, before the record --to, or before the time --until.

With --quotes print the best bid and offer after each record that changed one of
them; --from and --since choose from where on they are printed.

The journal has requests to an engine, which trade by price, then time (shape
order), or a venue's events, which say themselves what traded (shape mbo, as
import writes it). --records decides where the schema can't.

` + partialHelp + `
Orders that rested before the journal began are not in the book either; records
about such are counted on standard error.`,
	Example: `  ledgerctl book data/aapl --levels 5
  ledgerctl book data/aapl --until 2012-06-21T14:00:00Z
  ledgerctl book data/orders --to 5000 --where sym==3
  ledgerctl book data/aapl --quotes --since 2012-06-21T14:00:00Z --format csv`,
	Params: slices.Concat([]Param{
		{Name: "levels", Type: Integer, Default: "10", check: between(0, math.MaxInt32),
			Help: "print `n` levels of each side (0: all)"},
		{Name: "quotes", Type: Bool, Help: "print the best bid and offer at each change"},
		choice("records", "requests or events: `what` the journal has (by its fields)", "requests", "events"),
	}, RangeParams(), []Param{partialParam, rawParam}),
	check: func(a Args) error {
		if !a.flag("quotes") && (a.has("from") || a.has("since")) {
			return invalid("a book needs all records before it: --from and --since are for --quotes")
		}
		return nil
	},
	run: book,
}

var recordKinds = map[string]query.Records{"requests": query.Requests, "events": query.Events}

func book(ctx context.Context, x *execution) error {
	o := query.BookOptions{Depth: int(x.args.number("levels")), Records: recordKinds[x.args["records"]]}
	if o.Records != query.Requests && x.hasField("venue_seq") {
		o.Left = shapes.KindLeft
	}
	x.noteUnusualCodes(ctx)
	if x.args.flag("quotes") {
		return quotes(ctx, x, o)
	}
	columns, keys, err := printing.BookColumns(x.schema)
	if err != nil {
		return invalid("%v", err)
	}
	q, err := x.history(ctx)
	if err != nil {
		return err
	}
	useCheckpoints(x, &o)
	books, err := q.Books(ctx, o)
	if err != nil {
		return err
	}
	unknown := uint64(0)
	for _, b := range books {
		unknown += uint64(b.Unknown)
	}
	if unknown > 0 {
		x.note("%s about orders that the journal doesn't have: they rested before it began",
			units.Plural(unknown, "record"))
	}
	p, err := x.begin(columns, keys)
	if err != nil {
		return err
	}
	return p.Books(books, len(keys) > 0, x.w.Write)
}

// useCheckpoints lets the query start from a cached book and add to the cache. The key includes
// the gaps, so that the result does not depend on which queries ran before a drop.
func useCheckpoints(x *execution, o *query.BookOptions) {
	cache, snap := x.o.Books, x.view.Snapshots[0]
	if cache == nil || x.view.Partitioned || x.args.has("until") {
		return
	}
	key := trackKey{x.view.ID, fmt.Sprint(x.holds, o.Records, snap.Dropped()), x.args.flag("partial")}
	_, to := x.bounds()
	if saved := cache.before(key, snap, min(to, snap.End())); saved != nil {
		o.From = saved.BookCheckpoint
		for _, g := range saved.missing {
			x.gap(g)
		}
	}
	o.OnCheckpoint = func(b *query.BookCheckpoint) {
		cache.add(key, savedBook{b, snap.Position(b.Seq()), slices.Clone(x.gaps)})
	}
}
