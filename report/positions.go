package report

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"example.com/ledger/query"
)

var positionsQuery = Definition{
	Name:    "positions",
	Usage:   "DIR [flags]",
	Summary: "Print each account's position and realised profit",
	Help: `Print each account's position and realised profit or loss per symbol, from a
stream of fills. Positive is long and negative is short. The fills need the
fields px, qty, side, and taker_acct or account. In the shape execution, fills
without an account count for account 0.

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
Those positions hold before the first selected fill. The result of --lots is
such a CSV, with a row for each open lot.

With --since, positions start flat. --carry carries the earlier positions in:
realised, bought, sold and trades are then those of the period.

Cost and profit are price times quantity. --instruments turns them into money,
from a CSV with the columns symbol, multiplier, price_factor and currency. A
root, such as MES, stands for all its contracts.

--fees adds the columns fees, open_fees and net_realised. A fee stays with the
lot that its fill opens, and reduces the profit when that lot is closed.`,
	Example: `  ledgerctl positions data/trades
  ledgerctl positions data/trades --method average --where sym==3
  ledgerctl positions data/trades --since 2026-10-13 --carry
  ledgerctl positions data/trades --instruments instruments.csv --fees fee
  ledgerctl positions data/trades --save monday.json
  ledgerctl positions data/trades --opening monday.json --save tuesday.json`,
	Params: slices.Concat([]Param{
		choice("method", "the cost `method`, fifo or average (fifo)", "fifo", "average"),
		choice("order", "time or seq: the `order` in which fills count (time, within a minute)", "time", "seq"),
		{Name: "taker", Type: Field, Default: "taker_acct", Help: "the `field` with the taker's account"},
		{Name: "maker", Type: Field, Help: "the `field` with the maker's account (maker_acct if there is one)"},
		{Name: "opening", Type: Input, Help: "begin with the positions in this `file`: from --save, or CSV"},
		{Name: "opening_account", Flag: "opening-account", Help: "the `account` of an --opening CSV that names none"},
		{Name: "carry", Type: Bool, Help: "with --since: carry the earlier positions in, and show the period's profit"},
		{Name: "instruments", Type: Input, Help: "a CSV `file` with each symbol's multiplier, price factor and currency"},
		{Name: "fees", Type: Field, Help: "show the profit net of the fees in this `field`, too"},
		{Name: "lots", Type: Bool, Help: "print a row for each open lot"},
		{Name: "save", Type: Output, Help: "write the positions to this `file`, too"},
	}, notationParams, RangeParams(), []Param{amendmentsParam, partialParam, rawParam}),
	check: checkPositionArgs,
}

func checkPositionArgs(a Args) error {
	namesSeparator := a.has("decimal") || a.has("thousands")
	startsFlat := a.has("since") && !a.flag("carry") && !a.isStatement()
	switch {
	case a.flag("carry") && !a.has("since"):
		return invalid("--carry needs --since, the start of the period")
	case a.has("instruments") && a.flag("raw"):
		return invalid("--instruments gives money, which has no stored form: leave out --raw-values")
	case a.has("fees") && a.flag("raw"):
		return invalid("--fees gives money, which has no stored form: leave out --raw-values")
	case a.has("opening") && a.has("from") && !a.isStatement():
		return invalid("--opening begins where its file ends: leave out --from")
	case a.has("opening_account") && !a.isStatement():
		return invalid("--opening-account needs a CSV as --opening")
	case namesSeparator && !a.isStatement() && !a.has("instruments"):
		return invalid("--decimal and --thousands need a CSV as --opening or --instruments")
	case len(newNotation(a, false).candidates) == 0:
		return invalid("--decimal and --thousands must be different single characters, and no part of a number")
	case a.flag("save") && a.has("until"):
		return invalid("--save keeps the positions before a record: choose it by --to, not by time")
	case a.flag("save") && startsFlat:
		return invalid("--save needs the positions before --since: add --carry, or a CSV as --opening")
	}
	return nil
}

// A positionsRun is a query of positions. It reads the opening before it binds the condition, which may name a holding
// that only the opening has.
type positionsRun struct {
	*execution
	names       *draftNames
	instruments instruments // may be nil
	since       *int64      // the start of the period, if earlier positions are carried in
	options     query.PositionOptions
	amendments  *amendmentLog
	state       savedPositions // to be saved, without its positions

	// At most one of these is not nil.
	statement *statement
	saved     *savedPositions

	// statementEnd is the time before which a statement stands for the fills, also through saved positions.
	statementEnd *int64
}

func positions(ctx context.Context, x *execution) error {
	x.useOwnAccount()
	if err := x.checkNamedFields("taker", "maker", "fees"); err != nil {
		return err
	}
	columns, keys, err := x.positionColumns()
	if err != nil {
		return err
	}
	if err := x.checkSigns(ctx); err != nil {
		return err
	}
	x.noteMixedKinds()
	names, err := x.accountNames(ctx)
	if err != nil {
		return err
	}
	columns[0].Text = names.Has(names.maker) && !x.args.flag("raw")
	r := &positionsRun{execution: x, names: &draftNames{accountNames: names, x: x}, amendments: x.newAmendmentLog()}
	if r.since, err = x.takePeriodStart(); err != nil {
		return err
	}
	if r.instruments, err = x.readInstruments(names); err != nil {
		return err
	}
	r.describeRules()
	if err := r.readOpening(); err != nil {
		return err
	}
	list, err := r.compute(ctx)
	if err != nil {
		return explainOpening(err)
	}
	if err := r.review(ctx, list); err != nil {
		return err
	}
	p, err := x.begin(columns, keys)
	if err != nil {
		return err
	}
	return r.write(p, list)
}

// describeRules sets the options, and their stored form.
func (r *positionsRun) describeRules() {
	o := &r.options
	*o = query.PositionOptions{Taker: r.args["taker"], Maker: r.args["maker"], Fee: r.args["fees"],
		Lots: r.args.flag("save") || r.args.flag("lots"), ByTime: r.args["order"] != "seq",
		Order: new(query.FillOrder), Amendments: &r.amendments.AmendmentOptions}
	if !r.args.has("order") {
		o.Tolerance = time.Minute // the clocks of a feed's sources differ
	}
	if r.args["method"] == "average" {
		o.Method, o.Lots = query.AverageCost, false
	}
	first := r.view.Snapshots[0]
	s := &r.state
	*s = savedPositions{Version: plainVersion, Stream: hex.EncodeToString(r.view.ID[:]),
		Method: cmp.Or(r.args["method"], "fifo"), Where: r.args["where"],
		Accounts: []string{r.names.taker, r.names.maker}, Fields: query.FieldChanges(first),
		ByTime: o.ByTime, Tolerance: int64(o.Tolerance), Amended: amends(r.amendments.Mode, first)}
	s.Fees = first.Versions().Original(o.Fee) // so that the file outlives a new name of the field
	_, to := r.bounds()
	s.Seqs = r.view.Ends()
	s.Seqs[0] = min(s.Seqs[0], to)
	if !r.view.Partitioned {
		s.Seq, s.Seqs = s.Seqs[0], nil
	}
	if others := r.around[streamOf(r.view)].others; others != nil {
		s.Others = others.Ends()
	}
}

func (r *positionsRun) readOpening() (err error) {
	if !r.args.has("opening") {
		return nil
	}
	r.names.Dictionary = r.names.Clone()
	r.execution.names = r.names.Dictionary
	if r.args.isStatement() {
		r.statement, err = r.readStatement(r.names, r.instruments)
		return err
	}
	if r.saved, err = loadOpening(r.execution, r.state); err != nil {
		return err
	}
	if err := r.saved.checkPeriod(r.since); err != nil {
		return err
	}
	if err := r.names.recode(r.saved); err != nil {
		return err
	}
	return r.checkBasis()
}

// useStatement makes the statement stand for all records before the selection of q. See passReplacedGaps for failure.
func (r *positionsRun) useStatement(ctx context.Context, q *query.Query) (failure func() error, _ error) {
	selected, err := query.NewFilter(r.schema, r.holds)
	if err != nil {
		return nil, err
	}
	if r.options.Opening, err = r.statement.opening(selected); err != nil {
		return nil, err
	}
	if first := queries.FirstTime(selected); first != math.MinInt64 {
		r.statementEnd = &first
	}
	if err := r.watchLateRecords(ctx, q); err != nil {
		return nil, err
	}
	return r.passReplacedGaps(q)
}

func (r *positionsRun) useSaved(ctx context.Context, q *query.Query) error {
	if others := r.around[streamOf(r.view)].others; others != nil {
		queries.AmendAcross(q, others.Snapshots, r.saved.Others)
	}
	if err := r.saved.checkRules(ctx, r.execution, r.options, r.names.accountNames); err != nil {
		return err
	}
	r.options.Opening = &r.saved.Opening
	r.noteFillsOfStatement(ctx)
	return nil
}

func (r *positionsRun) compute(ctx context.Context) (iter.Seq[query.Position], error) {
	r.options.Dictionary = r.names.accountNames
	q, err := r.history(ctx)
	if err == nil && !r.names.Has("side") {
		err = r.checkSideNumbers(ctx)
	}
	if err != nil {
		return nil, err
	}
	r.useFileEnds(ctx, q)
	gapFailure := func() error { return nil }
	if r.statement != nil {
		gapFailure, err = r.useStatement(ctx, q)
	} else if r.saved != nil {
		err = r.useSaved(ctx, q)
	}
	if err != nil {
		return nil, err
	}
	whole, err := q.PositionsSeq(ctx, r.options)
	if err != nil {
		return nil, err
	}
	if err := gapFailure(); err != nil {
		return nil, err
	}
	list := whole
	if r.since != nil {
		if list, err = inPeriod(ctx, *q, r.options, *r.since, whole); err != nil {
			return nil, err
		}
	}
	r.noteFillOrder(*r.options.Order)
	r.noteUnnamedMakers(ctx, r.names.accountNames, r.options.Opening)
	r.amendments.note(ctx, q)
	if !r.args.flag("save") {
		return list, nil
	}
	r.state.Latest, r.state.Names = r.options.Order.Latest, r.names.added
	r.state.Basis = r.basisOf(whole)
	return list, savePositions(r.execution, r.state, whole)
}

// explainOpening adds the remedy to the errors of package query about saved positions.
func explainOpening(err error) error {
	switch {
	case errors.Is(err, query.ErrOpeningAmended):
		return fmt.Errorf("%w is out of date%s; use an earlier --opening or none, or --partial if the "+
			"trade was dropped", ErrState, strings.TrimPrefix(err.Error(), query.ErrOpeningAmended.Error()))
	case errors.Is(err, query.ErrOpeningLate):
		return fmt.Errorf("%w includes later fills%s; use an earlier --opening or none, or --order seq",
			ErrState, strings.TrimPrefix(err.Error(), query.ErrOpeningLate.Error()))
	}
	return err
}

// review warns of all that the positions leave out or assume.
func (r *positionsRun) review(ctx context.Context, list iter.Seq[query.Position]) error {
	names, empty := r.names.accountNames, true
	for range list {
		empty = false
		break
	}
	r.noteFlatStart(ctx, names)
	r.noteSidelessFills(ctx)
	r.noteMixedPrices(names, list)
	r.noteUnpriced(ctx, "px", unpricedAsZero)
	r.noteSimilarAccounts(names, list)
	r.noteSecondCurrency(names, list)
	r.noteFees(ctx, names)
	switch {
	case !empty:
		r.noteOwnerlessFills(ctx, names)
	case r.holdsExecutions():
		r.note("no fill is selected")
	default:
		r.note("no fill names an account in %s; --taker and --maker name other fields", r.args["taker"])
	}
	if r.instruments == nil {
		return nil
	}
	return r.checkListed(r.instruments, names, list)
}
