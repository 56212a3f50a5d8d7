package report

import (
	"context"
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
)

var barsQuery = Definition{
	Name:    "bars",
	takes:   fillRecords,
	Usage:   "DIR (--ticks N | --volume QUANTITY) [flags]",
	Summary: "Print candles of a fixed number of trades or a fixed volume",
	Help: `Print a bar for every --ticks trades, or whenever the traded quantity reaches
--volume, for each group of --by. A trade is never split: a volume bar ends with
the trade that reaches the volume, and the next bar starts at zero.

Bars have the columns of candles, and are listed in the order of their first
trades. ts and end_ts are the times of the first and the last trade. The column
complete is 0 for a group's last bar if that bar is not full yet.`,
	Example: `  ledgerctl bars data/fills --ticks 500 --by sym
  ledgerctl bars data/fills --volume 10000 --where 'sym == "ACME"'`,
	Params: slices.Concat([]Param{
		{Name: "ticks", Type: Integer, check: between(1, math.MaxInt64), Help: "a bar for every `n` trades"},
		{Name: "volume", Help: "end a bar when it reaches this `quantity`, as in 2.5"},
		{Name: "price", Type: Field, Default: "px", Help: "the `field` with the price"},
		{Name: "quantity", Type: Field, Help: "the `field` with the quantity (qty if there is one)"},
		{Name: "order", Suggest: []string{"seq"}, check: oneOf("seq"),
			Help: "seq: count the trades in the `order` of storing, even if their times go back"},
		byParam, amendmentsParam,
	}, RangeParams(), []Param{rawParam}),
	check: func(a Args) error {
		switch {
		case a.has("ticks") == a.has("volume"):
			return invalid("give the size of a bar with either --ticks or --volume")
		case len(a.list("price")) > 1:
			return invalid("--price: bars take one field")
		}
		return nil
	},
}

func (c *candleRun) barOptions() (o query.BarOptions, err error) {
	o = query.BarOptions{Ticks: int64(c.args.number("ticks")), Price: c.options.Price,
		Quantity: c.options.Quantity, Amendments: c.options.Amendments}
	if !c.args.has("volume") {
		return o, nil
	}
	field, ok := c.schema.Member(o.Quantity)
	if !ok {
		return o, invalid("--volume needs a quantity: name its field with --quantity")
	}
	o.Volume, err = c.positiveDecimal("volume", o.Quantity, field.Scale)
	return o, err
}

func bars(ctx context.Context, x *execution) error {
	x.joinsRecords = true
	isGuessed := x.hasField(x.qty) && x.qty != roles.Quantity && x.stated[roles.Quantity] == ""
	if x.args.has("ticks") && !x.args.has("quantity") && isGuessed {
		_, _, isSigned := x.findLast(ctx, query.Lt(x.qty, 0), x.qty)
		if isSigned && x.own.Form != roles.Reports { // bars would refuse a negative quantity that is no bust
			x.note("there is no volume, because %s has negative values", x.qty)
			x.qty = ""
		}
	}
	if err := x.takeTrades(ctx); err != nil {
		return err
	}
	c, err := bindCandles(x, true)
	if err != nil {
		return err
	}
	o, err := c.barOptions()
	if err != nil {
		return err
	}
	q, err := x.grouped(ctx, c.keys)
	if err != nil {
		return err
	}
	if err := c.checkVolume(ctx); err != nil {
		return err
	}
	list, err := q.Bars(ctx, o)
	if err == nil && !x.args.has("order") {
		err = checkBarOrder(list)
	}
	if err != nil {
		return err
	}
	doubts, err := c.findDoubts(ctx, q)
	if err != nil {
		return err
	}
	w := c.withholdCandles(doubts)
	p, err := x.begin(c.columns, c.keys)
	if err != nil {
		return err
	}
	for bar := range list {
		w.expect(candleKeys(&bar.Candle), math.MinInt64, bar.End) // a bar begins where the one before it ends
		p.Candle(&bar.Candle)
		p.Time(bar.End)
		if bar.Complete {
			p.Row.Int(1)
		} else {
			p.Row.Int(0)
		}
		if err := p.EndCandle(&bar.Candle, x.w.Write); err != nil {
			return err
		}
	}
	return w.end()
}

// checkBarOrder refuses bars that end before they start.
func checkBarOrder(bars iter.Seq[query.Bar]) error {
	forward, backward := 0, 0
	for bar := range bars {
		if bar.End > bar.Start {
			forward++
		} else if bar.End < bar.Start {
			backward++
		}
	}
	switch {
	case backward > forward:
		return invalid("the newest trades are first, and bars need them in time order; copy them with " +
			"ledgerctl dump OLD --reverse | ledgerctl append NEW")
	case backward > 0:
		return invalid("the trades are not in time order, so %d of the bars would end before they start; "+
			"--order seq counts them as they are stored", backward)
	}
	return nil
}
