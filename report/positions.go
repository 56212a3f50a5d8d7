package report

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
)

var positionsQuery = Definition{
	Name:    "positions",
	Usage:   "DIR [flags]",
	Summary: "Print each account's position and realised profit",
	Help: `Print each account's position and realised profit or loss per symbol, from a
stream of fills. Positive is long and negative is short. The fills need the
fields px, qty, side and an account. In the shape execution, that is the field
account, and fills without one count for account 0.

  fifo      an opposite trade closes the oldest lots first; exact
  average   it closes at the average cost

The fills of a position count in the order of ts, even if the newest are stored
first. One that is at most a minute late keeps its place, unless --order time is
given. --order seq takes all as they are stored. Without a field side, a
negative quantity is a sale.

` + amendmentsHelp + `

` + partialHelp + `

--save keeps the positions in a file, and --opening continues from them with the
newer records, even if the older ones have been dropped. It fails if a newer
record busts or corrects a trade that the file includes. --opening also takes a
CSV with the columns account, symbol, quantity and cost, which is the total.
Those positions hold before the first selected fill.

With --since, positions start flat. --carry carries the earlier positions in:
realised, bought, sold and trades are then those of the period.

Cost and profit are price times quantity. --instruments turns them into money,
from a CSV with the columns symbol, multiplier, price_factor and currency.`,
	Example: `  ledgerctl positions data/trades
  ledgerctl positions data/trades --method average --where sym==3
  ledgerctl positions data/trades --since 2026-10-13 --carry
  ledgerctl positions data/trades --instruments instruments.csv
  ledgerctl positions data/trades --save monday.json
  ledgerctl positions data/trades --opening monday.json --save tuesday.json`,
	Params: slices.Concat([]Param{
		choice("method", "the cost `method`, fifo or average (fifo)", "fifo", "average"),
		choice("order", "time or seq: the `order` in which fills count (time, within a minute)", "time", "seq"),
		{Name: "taker", Type: Field, Default: "taker_acct", Help: "the `field` with the taker's account"},
		{Name: "maker", Type: Field, Help: "the `field` with the maker's account (maker_acct if there is one)"},
		{Name: "opening", Type: Input, Help: "begin with the positions in this `file`: from --save, or CSV"},
		{Name: "carry", Type: Bool, Help: "with --since: carry the earlier positions in, and show the period's profit"},
		{Name: "instruments", Type: Input, Help: "a CSV `file` with each symbol's multiplier, price factor and currency"},
		{Name: "save", Type: Output, Help: "write the positions to this `file`, too"},
	}, RangeParams(), []Param{amendmentsParam, partialParam, rawParam}),
	check: func(a Args) error {
		switch {
		case a.flag("carry") && !a.has("since"):
			return invalid("--carry needs --since, the start of the period")
		case a.has("instruments") && a.flag("raw"):
			return invalid("--instruments gives money, which has no stored form: leave out --raw-values")
		case a.has("opening") && a.has("from") && !a.isStatement():
			return invalid("--opening begins where its file ends: leave out --from")
		case a.flag("save") && (a.has("since") || a.has("until")):
			return invalid("--save keeps the positions before a record: choose it by --to, not by time")
		}
		return nil
	},
}

func computePositions(ctx context.Context, x *execution, names accountNames,
	all instruments) (iter.Seq[query.Position], error) {
	since, err := x.takePeriodStart()
	if err != nil {
		return nil, err
	}
	saved := savedPositions{Version: 1, Stream: hex.EncodeToString(x.view.ID[:]),
		Method: cmp.Or(x.args["method"], "fifo"), Where: x.args["where"], Accounts: []string{names.taker, names.maker}}
	_, to := x.bounds()
	saved.Fields = query.FieldChanges(x.view.Snapshots[0])
	saved.Seqs = x.view.Ends()
	if saved.Seqs[0] = min(saved.Seqs[0], to); !x.view.Partitioned {
		saved.Seq, saved.Seqs = saved.Seqs[0], nil
	}
	o := query.PositionOptions{Taker: x.args["taker"], Maker: x.args["maker"], Lots: x.args.flag("save"),
		Dictionary: names, ByTime: x.args["order"] != "seq"}
	if !x.args.has("order") {
		o.Tolerance = time.Minute // the clocks of a feed's sources differ
	}
	saved.ByTime, saved.Tolerance, o.Order = o.ByTime, int64(o.Tolerance), new(query.FillOrder)
	if saved.Method == "average" {
		o.Method, o.Lots = query.AverageCost, false
	}
	q, err := x.history(ctx)
	if err == nil && !names.Has("side") {
		err = x.checkSideNumbers(ctx)
	}
	if err != nil {
		return nil, err
	}
	amendments := x.newAmendmentLog()
	o.Amendments, saved.Amended = &amendments.AmendmentOptions, amends(amendments.Mode, x.view.Snapshots[0])
	if x.args.isStatement() {
		o.Opening, err = x.readStatement(names, all)
	} else if x.args.has("opening") {
		o.Opening, err = saved.continued(ctx, x, o, names, since)
	}
	if err != nil {
		return nil, err
	}
	list, err := q.PositionsSeq(ctx, o)
	if err == nil && since != nil {
		list, err = inPeriod(ctx, *q, o, *since, list)
	}
	if errors.Is(err, query.ErrOpeningAmended) {
		return nil, fmt.Errorf("%w is out of date%s; use an earlier --opening or none, or --partial if the "+
			"trade was dropped", ErrState, strings.TrimPrefix(err.Error(), query.ErrOpeningAmended.Error()))
	} else if errors.Is(err, query.ErrOpeningLate) {
		return nil, fmt.Errorf("%w includes later fills%s; use an earlier --opening or none, or --order seq",
			ErrState, strings.TrimPrefix(err.Error(), query.ErrOpeningLate.Error()))
	} else if err != nil {
		return nil, err
	}
	saved.Latest = o.Order.Latest
	x.noteFillOrder(*o.Order)
	x.noteUnnamedMakers(ctx, names, o.Opening)
	if amendments.note(ctx, q); x.args.flag("save") {
		err = savePositions(x, saved, list)
	}
	return list, err
}

func positions(ctx context.Context, x *execution) error {
	if x.holdsExecutions() {
		x.useOwnAccount()
	}
	if err := x.checkNamedFields("taker", "maker"); err != nil {
		return err
	}
	columns, err := x.columns([]string{"account", x.args["taker"]}, []string{"quantity", "qty"},
		[]string{"cost", "px", "qty"}, []string{"realised", "px", "qty"},
		[]string{"bought", "qty"}, []string{"sold", "qty"})
	if err != nil {
		return err
	}
	for i := 1; i < len(columns); i++ {
		columns[i].Kind = 0 // a sum can exceed its field's kind
	}
	symbol, keys := x.symbolColumn()
	if err := x.checkSigns(ctx); err != nil {
		return err
	}
	x.noteMixedKinds()
	names, err := x.accountNames(ctx)
	if err != nil {
		return err
	}
	columns[0].Text = names.Has(names.maker) && !x.args.flag("raw")
	all, err := x.readInstruments(names)
	if err != nil {
		return err
	}
	if x.args.isStatement() {
		names.Dictionary = names.Clone()
		x.names = names.Dictionary
	}
	list, err := computePositions(ctx, x, names, all)
	if err != nil {
		return err
	}
	empty := true
	for range list {
		empty = false
		break
	}
	x.noteFlatStart(ctx)
	x.noteSidelessFills(ctx)
	x.noteMixedPrices(names, list)
	x.noteUnpriced(ctx, "px", unpricedAsZero)
	if empty && !x.holdsExecutions() {
		x.note("no fill names an account in %s; --taker and --maker name other fields", x.args["taker"])
	}
	columns = append(slices.Insert(columns, 1, symbol...), countColumn("trades"))
	if all != nil {
		x.noteUnlisted(all, names, list)
		columns = append(columns, printing.ResultColumn{Column: query.Column{Name: "currency"}, Text: true})
	}
	noProfit := x.withoutProfit(names, list)
	p, err := x.begin(columns, keys)
	if err != nil {
		return err
	}
	return x.writePositions(p, list, names, all, noProfit)
}

// writePositions prints cost and profit in money if all is not nil. It leaves out a profit of the instruments in
// noProfit, unless that is 0.
func (x *execution) writePositions(p *printing.Results, list iter.Seq[query.Position], names accountNames,
	all instruments, noProfit map[uint64]bool) error {
	hasSymbol := x.hasField("sym")
	for position := range list {
		sym := printing.Whole(position.Instrument)
		p.Begin(func(int) query.Value { return sym })
		if name, ok := names.makerOnly(position.Account); ok && !x.args.flag("raw") {
			p.Row.Text(name)
		} else {
			p.Cell(printing.Whole(position.Account))
		}
		if hasSymbol {
			p.Cell(sym)
		}
		p.Cell(position.Quantity)
		var held instrument
		writeAmount := p.Cell
		if all != nil {
			held = all.of(names.symbol(position))
			decimals := p.Decimals(p.Row.Len(), position.Cost.Scale())
			writeAmount = func(amount query.Value) { p.Row.Text(held.money(amount, decimals)) }
		}
		writeAmount(position.Cost)
		if noProfit[position.Instrument] && position.Realised.Rat().Sign() != 0 {
			p.Row.Empty()
		} else {
			writeAmount(position.Realised)
		}
		p.Cells(position.Bought, position.Sold)
		p.Row.Int(position.Trades)
		if all != nil {
			p.Row.Text(held.currency)
		}
		if err := p.End(x.w.Write); err != nil {
			return err
		}
	}
	return nil
}
