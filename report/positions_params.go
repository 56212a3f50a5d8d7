package report

import (
	"slices"
)

// This file has the parameters of the query positions, and the checks that need no stream.

var positionsQuery = Definition{
	Name:    "positions",
	takes:   fillRecords,
	Usage:   "DIR [flags]",
	Summary: "Print each account's position and realised profit",
	Help: `Print each account's position and realised profit or loss per symbol, from a
stream of fills. A positive quantity is long, and a negative one is short. The
fills need a price, a quantity and a side. If they have no side, a negative
quantity is a sale. Fills without an account count for account 0.

A trade with a taker and a maker, or with a buyer and a seller, is booked for
both parties. In --where, account selects an account's rows, whichever party the
account was.

The fills count in the order of ts. With --method fifo, an opposite trade closes
the oldest lots first. With --method average, it closes at the average cost.

--day gives the positions at the end of a trading day, with the profit and the
trades of that day. If a record has no field day, --tz and --offset decide its
day. A trading day that begins at noon or later has the next date. With --since,
--from or a time in --where, the earlier positions are also included, and the
profit and the trades are those of the period.

--opening continues from a file that --save has written, even if the older
records have been dropped. --opening also takes the output of --lots, or a
custodian's CSV with the columns account, symbol, quantity and total cost. That
CSV gives the positions at the start of the period or, with --day, at the end of
the date in its column as_of.

Cost and profit are price times quantity. --instruments turns them into money,
from a CSV with the columns symbol, multiplier, price_factor and currency. A
root such as MES stands for all its contracts, and * for all other symbols.

--fees adds the columns fees, open_fees and net_realised. A fee stays with the
lot that its fill opens, and reduces the profit when that lot is closed.

docs/reference/positions.md has the exact rules. docs/reference/state.md
explains --keep, and docs/live.md explains --follow.`,
	Example: `  ledgerctl positions data/trades
  ledgerctl positions data/trades --method average --symbol ACME
  ledgerctl positions data/trades --account alice --follow
  ledgerctl positions data/trades --day 2026-10-13
  ledgerctl positions data/trades --instruments instruments.csv --fees fee
  ledgerctl positions fills --day 2026-10-13 --opening mon.json --save tue.json`,
	Params: slices.Concat([]Param{
		choice("method", "the cost `method`, fifo or average (fifo)", "fifo", "average"),
		choice("order", "time or seq: the `order` in which fills count (time)", "time", "seq"),
		{Name: "taker", Type: Field, Default: "taker_acct", Help: "the `field` with the taker's account"},
		{Name: "maker", Type: Field, Help: "the `field` with the maker's account (maker_acct if there is one)"},
		{Name: "day", check: checkDay, Help: "show the trading day of this `date`, with the earlier positions"},
		{Name: "opening", Type: Input, Help: "begin with the positions in this `file`: from --save, or CSV"},
		{Name: "opening_account", Flag: "opening-account", Help: "the `account` of an --opening CSV that names none"},
		{Name: "map", Type: Fields, Help: "`COLUMN=HEADER` names a column of an --opening CSV, as in cost=Book"},
		{Name: "carry", Type: Bool, Help: "add the fills before --since to an --opening CSV, which is older than they are"},
		{Name: "flat", Type: Bool, Help: "start the period without the earlier positions"},
		{Name: "instruments", Type: Input, Help: "a CSV `file` with each symbol's multiplier, price factor and currency"},
		{Name: "fees", Type: Field, Help: "show the profit net of the fees in this `field`, or in a sum such as fee-rebate"},
		{Name: "marks", Type: Input, Help: "add the unrealised profit at the prices in this `file` of symbol and price"},
		{Name: "marks_stream", Flag: "marks-stream", Type: Stream,
			Help: "the same at the last prices of this `stream`, which --marks also takes"},
		{Name: "changes", Type: Bool, Help: "add the revised and the skipped profit since --opening"},
		offsetParam, accountParam, symbolParam, followRowsParam,
		{Name: "lots", Type: Bool, Help: "print a row for each open lot"},
		{Name: "save", Type: Output, Help: "write the positions to this `file`, too"},
	}, notationParams, RangeParams(), []Param{amendmentsParam, partialParam, rawParam}),
	check: checkPositionArgs,
}

func checkPositionArgs(a Args) error {
	namesSeparator := a.has("decimal") || a.has("thousands")
	hasStart := a.has("since") || a.has("from") || a.has("where")
	switch {
	case a.flag("flat") && (!hasStart || a.flag("carry") || a.has("day") || a.has("opening")):
		return invalid("--flat needs --since, --from or --where, and excludes --carry, --day and --opening")
	case a.flag("carry") && !a.has("since") && !a.has("day") && !a.has("where"):
		return invalid(carryNeedsPeriod)
	case a.has("day") && (a.has("since") || a.has("until") || a.has("from")):
		return invalid("a trading day is the whole period: leave out --since, --until and --from")
	case a.flag("changes") && (!a.has("day") || !a.has("opening")):
		return invalid("--changes needs --day and --opening")
	case a.has("marks") && a.has("marks_stream"):
		return invalid("give either --marks or --marks-stream")
	case a.flag("raw") && (a.has("marks") || a.has("marks_stream") || a.flag("changes")):
		return invalid("--marks and --changes give money, which has no stored form: leave out --raw-values")
	case a.has("offset") && !a.has("day") && !a.flag("carry") && !a.flag("save") && !a.flag("lots"):
		return invalid("--offset moves the start of a trading day: add --day")
	case a.has("map") && !a.isStatement():
		return invalid("--map needs a CSV as --opening")
	case a.has("instruments") && a.flag("raw"):
		return invalid("--instruments gives money, which has no stored form: leave out --raw-values")
	case a.has("fees") && a.flag("raw"):
		return invalid("--fees gives money, which has no stored form: leave out --raw-values")
	case a.has("opening") && a.has("from") && !a.isStatement():
		return invalid("--opening begins where its file ends: leave out --from")
	case a.has("opening_account") && !a.isStatement():
		return invalid("--opening-account needs a CSV as --opening")
	case namesSeparator && !a.isStatement() && !a.has("instruments") && !a.has("marks"):
		return invalid("--decimal and --thousands need a CSV as --opening or --instruments")
	case !hasValidSeparators(a):
		return invalid("--decimal and --thousands must be different single characters, and no part of a number")
	case a.flag("save") && a.has("since") && a.flag("flat"):
		return invalid("--save needs the positions before --since: leave out --flat")
	}
	return checkFollowedRows(a)
}
