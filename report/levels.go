package report

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

var levelsQuery = Definition{
	Name:    "levels",
	takes:   fillRecords,
	Usage:   "DIR [flags]",
	Summary: "Print the volume traded at each price",
	Help: `Print the volume traded at each price, in ascending order, for each --by group.
--tick groups prices into steps, each labeled with its lowest price. --sides
adds the volumes of buying and selling takers.`,
	Example: `  ledgerctl levels data/fills --where 'sym == "ACME"'
  ledgerctl levels data/fills --by sym --tick 0.50 --sides --since 2026-10-12`,
	Params: slices.Concat([]Param{
		{Name: "price", Type: Field, Default: "px", Help: "the `field` with the price"},
		{Name: "quantity", Type: Field, Default: "qty", Help: "the `field` with the quantity"},
		{Name: "tick", Help: "group prices into steps of this `size`, as in 0.50"},
		{Name: "sides", Type: Bool, Help: "separate buying and selling takers, by the field side"},
		byParam, amendmentsParam,
	}, RangeParams(), []Param{rawParam}),
}

func levels(ctx context.Context, x *execution) error {
	o := query.LevelOptions{Price: x.price, Quantity: x.quantity}
	if x.args.flag("sides") {
		if err := x.requireRoles(x.view.Snapshots[0], roles.Side); err != nil {
			return err
		}
		o.Side = x.side
	}
	err := cmp.Or(x.askAmounts(), x.checkNamedField("price", x.price), x.checkNamedField("quantity", x.quantity))
	if err != nil {
		return err
	}
	if err := x.takeTrades(ctx); err != nil {
		return err
	}
	by := x.by
	columns, keys, err := levelColumns(x, by, o)
	if err != nil {
		return err
	}
	if x.args.has("tick") {
		if o.Tick, err = x.positiveDecimal("tick", o.Price, columns[len(by)].Scale); err != nil {
			return err
		}
	}
	if err := x.checkNumbers(o.Price, o.Quantity); err != nil {
		return err
	}
	q, err := x.retained(ctx)
	if err == nil {
		err = checkLevels(ctx, x, o)
	}
	if err != nil {
		return err
	}
	amendments := x.own.NewLog()
	o.Amendments = &amendments.AmendmentOptions
	if o.Absolute, err = x.own.HasSigns(ctx, x.holds, o.Quantity); err != nil {
		return err
	}
	list, err := q.By(by...).VolumeAtPriceSeq(ctx, o)
	if err != nil {
		return err
	}
	doubts, err := x.net.Doubts(ctx, q, x.holds, amendments, o.Price)
	if err != nil {
		return err
	}
	w := x.withhold(doubts, columns, len(by)+1)
	p, err := x.begin(columns, keys)
	if err != nil {
		return err
	}
	if err := writeLevels(x, p, w, list, o); err != nil {
		return err
	}
	return w.end()
}

func writeLevels(x *execution, p *printing.Results, w *withholder, list iter.Seq[query.Level],
	o query.LevelOptions) error {
	for l := range list {
		key := func(column int) query.Value { return l.Keys[column] }
		w.expect(key, math.MinInt64, math.MaxInt64)
		p.Begin(key)
		p.Keys(l.Keys, l.IDs)
		p.Cells(l.Price, l.Volume)
		if o.Side != "" {
			p.Cells(l.Buy, l.Sell)
		}
		p.Row.Int(l.Count)
		if err := p.End(x.w.Write); err != nil {
			return err
		}
	}
	return nil
}

// checkLevels refuses sides and quantities that would give wrong volumes.
func checkLevels(ctx context.Context, x *execution, o query.LevelOptions) error {
	if err := x.own.CheckVolume(ctx, x.holds, o.Quantity); err != nil || o.Side == "" {
		return err
	}
	if x.own.Has(roles.Order) {
		return x.checkOrderCodes(ctx)
	}
	selected := query.And(x.holds, x.isFill())
	if err := x.own.CheckSides(ctx, selected); err != nil {
		return err
	}
	return x.own.CheckCodes(ctx, query.And(selected, x.own.Sized()), roles.Side)
}

// positiveDecimal returns an argument as a field with that scale would store it.
func (x *execution) positiveDecimal(name, field string, scale uint8) (int64, error) {
	n, err := schema.ParseDecimal(x.args[name], schema.I64, scale)
	if err != nil || n < 1 {
		return 0, invalid("--%s: %.40q is not a number above 0 with at most %s, as %s has",
			name, x.args[name], units.Plural(uint64(scale), "decimal"), field)
	}
	return n, nil
}

func levelColumns(x *execution, by []string, o query.LevelOptions) ([]printing.ResultColumn, []printing.Column, error) {
	var names [][]string
	for _, field := range by {
		names = append(names, []string{field, field})
	}
	names = append(names, []string{"price", o.Price}, []string{"volume", o.Quantity})
	if o.Side != "" {
		names = append(names, []string{"buy", o.Quantity}, []string{"sell", o.Quantity})
	}
	columns, err := x.columns(names...)
	if err != nil {
		return nil, nil, err
	}
	for i := len(by) + 1; i < len(columns); i++ {
		columns[i].Kind = 0 // a sum can exceed its field's kind
	}
	keys, err := x.keys()
	return append(columns, countColumn("count")), keys, err
}
