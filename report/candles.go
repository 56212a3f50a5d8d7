package report

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

var emptyNames = []string{query.SkipEmpty: "skip", query.NullEmpty: "null", query.CarryEmpty: "carry"}

var candlesQuery = Definition{
	Name:    "candles",
	takes:   fillRecords,
	Usage:   "DIR --every INTERVAL [flags]",
	Summary: "Print or plot OHLC candles per time interval",
	Help: `Print one candle per time interval and --by group: open, high, low, close,
volume, volume-weighted average price and record count. The average is rounded
once, half to even, to four more decimals than the price. All other values are
exact. Open and close are the prices of the earliest and the latest record.

--price bid,ask makes candles of the mean of two fields. If the stream has no
quantity, the candles have no volume. Records with a null price, and quotes with
an empty side, are left out.

Empty intervals are omitted. --empty null prints them without prices, and
--empty carry repeats the previous close, from a group's first candle to the
last candle of any group.

The totals of --running begin again with each trading day if the records have a
field day, and otherwise at midnight. --offset and --session override both.

--follow prints each candle when a record of a later interval arrives, until
Ctrl-C. It prints a candle again if a late record or a bust changes it.

--plot draws a chart for each group. A candle's body goes from open to close,
its wick goes from low to high, and its volume is below.`,
	Example: `  ledgerctl candles data/fills --every 1m --where 'sym == "ACME"'
  ledgerctl candles data/fills --every 1h --by sym --since 2026-10-12
  ledgerctl candles data/fills --every 5m --empty carry --plot
  ledgerctl candles data/trades --every 1d --by sym --role price=paid
  ledgerctl candles data/quotes --every 1m --by sym --price bid_px,ask_px
  ledgerctl candles data/fills --every 1w --by sym --tz Asia/Tokyo -o weeks.csv
  ledgerctl candles data/fills --every 1h --by sym --session 09:30-16:00 -f`,
	Params: groupParams(
		Param{Name: "price", Type: Fields, Default: "px", Help: "the `field` with the price, or two whose mean it is"},
		Param{Name: "quantity", Type: Field, Help: "the `field` with the quantity (qty if there is one)"},
		choice("order", "seq or time: `what` makes a price the first or the last (time)", "seq", "time"),
		choice("empty", "`how` to print intervals without records: skip, null or carry (skip)", emptyNames...),
		Param{Name: "running", Type: Bool, Help: "add the volume and the VWAP of each day or session so far"},
		Param{Name: "follow", Shorthand: "f", Type: Bool, Help: "continue with new candles as they complete"},
		amendmentsParam,
	),
	check: func(a Args) error {
		switch {
		case !a.has("every"):
			return invalid("how long is a candle? --every is missing, as in --every 1m")
		case a.flag("follow") && a.has("empty"):
			return invalid("--follow cannot be combined with --empty")
		case a.flag("running") && a.flag("raw"):
			return invalid("--running cannot be combined with --raw-values")
		case len(a.list("price")) > 2:
			return invalid("--price: the mean of two fields, and no more")
		}
		return checkIntervals(a)
	},
}

// A candleRun is an execution with its arguments bound to the schema.
type candleRun struct {
	*execution
	options    query.CandleOptions
	amendments *fills.Log
	keys       []printing.Column
	columns    []printing.ResultColumn
	watched    []stream.Seq // when following: amendments from here on are reported even if they are too late
}

// bindCandles also binds bars, which have more columns.
func bindCandles(x *execution, isBar bool) (*candleRun, error) {
	prices := strings.Split(x.price, ",")
	c := &candleRun{execution: x, amendments: x.own.NewLog(), options: query.CandleOptions{
		Price: prices[0], Quantity: x.quantity,
		Empty: query.Empty(max(0, slices.Index(emptyNames, x.args["empty"]))),
	}}
	c.options.Amendments = &c.amendments.AmendmentOptions
	if len(prices) == 2 {
		c.options.Other = prices[1]
	}
	isOfPrice := roles.Of(prices[0]) == roles.Price || prices[0] == x.px || !x.roles().IsGuessed(roles.Quantity)
	if c.options.Quantity == "" && x.hasField(x.qty) && isOfPrice {
		c.options.Quantity = x.qty
	} else if err := x.roles().Check(roles.Quantity); err != nil && c.options.Quantity == "" {
		x.note("there is no volume, because %v", err)
	}
	price, err := printing.Columns(x.schema, prices, false)
	var quantity []printing.Column
	if err == nil && c.options.Quantity != "" {
		quantity, err = printing.Columns(x.schema, []string{c.options.Quantity}, false)
	}
	if err != nil {
		return nil, invalid("%v; --price and --quantity name the fields", err)
	}
	if err := x.checkNumbers(c.options.Price, c.options.Other, c.options.Quantity); err != nil {
		return nil, err
	}
	if c.keys, err = x.keys(); err != nil {
		return nil, err
	}
	c.columns = printing.CandleColumns(c.keys, price, quantity)
	count := len(c.columns) - 1
	if isBar {
		end := c.columns[0]
		end.Name = "end_ts"
		c.columns = append(c.columns, end, countColumn("complete"))
	}
	if c.hasVolumeLast() && !x.args.flag("running") {
		volume := count - 2
		c.columns = slices.Concat(c.columns[:volume], c.columns[count:], c.columns[volume:count])
	}
	if x.args.flag("running") {
		err = c.addRunningColumns()
	}
	return c, cmp.Or(err, checkDistinctColumns(c.columns))
}

// hasVolumeLast reports whether release 7 answered this request without volume and vwap. Programs may read the other
// columns by position, so those keep their places.
func (c *candleRun) hasVolumeLast() bool {
	isNamed := c.args.has("quantity") || c.stated[roles.Quantity] != ""
	isFound := c.options.Quantity != "" && c.options.Quantity != roles.Quantity && !isNamed
	return isFound && !c.isPriceFound
}

func checkDistinctColumns(columns []printing.ResultColumn) error {
	var names []string
	for _, column := range columns {
		names = append(names, column.Name)
	}
	return checkDistinct(names)
}

func (c *candleRun) compute(ctx context.Context) (*query.Query, iter.Seq[query.Candle], error) {
	q, err := c.grouped(ctx, c.keys)
	if err == nil {
		err = c.checkVolume(ctx)
	}
	switch {
	case err != nil:
		return nil, nil, err
	case c.o.MaxGroups > 0:
		q.MaxGroups(max(1, c.o.MaxGroups/2))
	}
	q.WatchAmendments(c.watched)
	if c.args.flag("running") {
		c.omitCutTotals(ctx, q)
	} else {
		c.omitCutIntervals(ctx, q)
	}
	isUnordered := !c.args.has("order") && slices.ContainsFunc(c.view.Snapshots, unsorted)
	c.options.ByTime = c.args["order"] == "time" || isUnordered
	if c.options.Absolute, err = c.own.HasSigns(ctx, c.holds, c.options.Quantity); err != nil {
		return nil, nil, err
	}
	list, err := q.CandlesSeq(ctx, c.options)
	return q, list, err
}

// checkVolume is fills.Stream.CheckVolume, unless a null explains the negative quantities. Call it after grouped.
func (c *candleRun) checkVolume(ctx context.Context) error {
	if null, hasNull := c.nulls[c.options.Quantity]; hasNull && null < 0 {
		return nil
	}
	return c.own.CheckVolume(ctx, c.holds, c.options.Quantity)
}

// findDoubts returns the doubts about the candles or bars of q, which has run.
func (c *candleRun) findDoubts(ctx context.Context, q *query.Query) ([]fills.Doubt, error) {
	return c.net.Doubts(ctx, q, c.holds, c.amendments, c.options.Price)
}

func (c *candleRun) withholdCandles(doubts []fills.Doubt) *withholder {
	return c.withhold(doubts, c.columns, 1+len(c.keys))
}

// candleKeys returns the keys of a candle by column. The first column is its time.
func candleKeys(candle *query.Candle) func(column int) query.Value {
	return func(column int) query.Value { return candle.Keys[column-1] }
}

// timesOf returns the first and the last time of the trades that a candle's row depends on.
func (c *candleRun) timesOf(candle *query.Candle) (first, last int64) {
	first, last, _ = c.args.interval().Bounds(candle.Start, c.schema.Unit()) // the query has checked the interval
	if c.args.flag("running") {
		first = math.MinInt64
	}
	return first, last
}

func candles(ctx context.Context, x *execution) error {
	if err := x.takeTrades(ctx); err != nil {
		return err
	}
	c, err := bindCandles(x, false)
	if err != nil {
		return err
	}
	if x.args.flag("follow") {
		return c.follow(ctx)
	}
	q, list, err := c.compute(ctx)
	if err != nil {
		return err
	}
	doubts, err := c.findDoubts(ctx, q)
	if err != nil {
		return err
	}
	w := c.withholdCandles(doubts)
	running, err := c.beginRunning(ctx)
	if err != nil {
		return err
	}
	c.dateGaps(ctx)
	p, err := x.begin(c.columns, c.keys)
	if err != nil {
		return err
	}
	if err := c.write(p, w, list, running); err != nil {
		return err
	}
	return w.end()
}
