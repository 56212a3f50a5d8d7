package report

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"iter"
	"math/big"
	"slices"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// A positionsRun is a query of positions. It reads the opening before it binds the condition, which may name a holding
// that only the opening has.
type positionsRun struct {
	*execution
	names       *draftNames
	fixMemory   *fills.FIXMemory
	instruments instruments  // may be nil
	since       *int64       // the start of the period, if earlier positions are carried in
	carried     []query.Pred // one of these holds for each fill that is carried into the period
	options     query.PositionOptions
	amendments  *fills.Log
	state       savedPositions // to be saved, without its positions

	// At most one of these is not nil.
	statement *statement
	saved     *savedPositions

	// statementEnd is the time before which a statement stands for the fills, also through saved positions.
	statementEnd *int64

	accountTerms string // see cutAccountTerms
	day          string // the argument, or the day that the filter names
	showsChanges bool   // the result has the columns of the argument changes

	fillFilter query.Pred   // the argument where, for fills
	widened    query.Pred   // the argument where for any record, without the start of a period
	start, end cut          // of the period
	chain      []opening    // the first statement, and then any printed lots that the positions go back to
	feeScale   uint8        // of the fields of the argument fees
	endCells   [2]string    // the columns day and end
	lostFees   []stream.Seq // the memos whose fee counts for no fill

	calendar         calendar
	prices           *marketPrices // may be nil
	revised, skipped map[positionKey]change
	changed          map[positionKey]query.Position // those of both

	// These describe an opening of saved positions.
	openedKeys  []positionKey          // also those that the filter excludes
	savedOrders *query.OrderCheckpoint // may be nil
	restated    map[positionKey]int64  // see restatedKey
	isSelected  func(positionKey) bool // nil unless the opening is a checkpoint
	openKept    func()                 // reads the positions of a checkpoint and sets openedKeys, or else keptFailure; may be nil
	keptFailure error
	origin      uint32 // see positionsBasis.Origin

	// whole has the positions with all their totals, and list with those of the period.
	whole, list   iter.Seq[query.Position]
	needsLots     bool              // the caller continues the positions
	doubtedOrders []query.FillDoubt // that the checkpoint is to save

	onOutdated   func(query.Outdated) // nil until the opening is known to be out of date for good
	doubted      map[positionKey][]positionDoubt
	missingFills map[positionKey][2]*big.Rat // the quantity by side, where only the totals of orders show it
	hasNotes     bool                        // the result has the column note
}

func positions(ctx context.Context, x *execution) error {
	r, err := findPositions(ctx, x, false)
	if err == nil {
		err = r.complete(ctx)
	}
	if err != nil {
		return err
	}
	r.hasNotes = r.hasDoubts(r.list)
	columns, keys, err := r.positionColumns()
	if err != nil {
		return err
	}
	p, err := r.begin(columns, keys)
	if err != nil {
		return err
	}
	return r.write(p, r.list)
}

// findPositions computes the positions and their doubts, for the command, for retention and for a live view. It writes
// the argument save.
func findPositions(ctx context.Context, x *execution, needsLots bool) (*positionsRun, error) {
	x.named = roleNamesOf(x.roles(), false)
	if err := x.useKept(ctx, nil, "", positionsQuery.Name); err != nil { // which may show further gaps
		return nil, err
	}
	r := &positionsRun{execution: x, amendments: x.own.NewLog(), day: x.args["day"], needsLots: needsLots}
	if err := r.prepare(ctx); err != nil {
		return nil, err
	}
	err := r.compute(ctx)
	return r, r.explainOpening(cmp.Or(r.keptFailure, err))
}

// prepare binds the arguments, reads the opening, and chooses the fills.
func (r *positionsRun) prepare(ctx context.Context) error {
	x := r.execution
	if err := r.bindFields(ctx); err != nil {
		return err
	}
	isOfOpening := r.cutAccountTerms()
	if err := r.takeDayCondition(ctx); err != nil {
		return err
	}
	names, err := r.accountNames(ctx)
	if err != nil {
		return err
	}
	r.names = &draftNames{accountNames: names, x: x}
	r.start, r.end = cut{Until: x.period.since}, cut{Until: x.period.until}
	r.takePeriodStart()
	r.fixMemory = x.own.ReadFIXMemory(names.Dictionary)
	if r.instruments, err = r.readInstruments(names); err != nil {
		return err
	}
	r.describeRules()
	if r.accountTerms != "" && !isOfOpening {
		r.state.Where = x.args["where"]
	}
	if err := r.readOpening(); err != nil {
		return err
	}
	if err := r.bindAccountTerms(); err != nil {
		return err
	}
	if err := r.continueOrders(ctx); err != nil {
		return err
	}
	if err := r.takeFills(ctx); err != nil {
		return err
	}
	if err := r.readCalendar(); err != nil {
		return err
	}
	if err := r.readPrices(ctx); err != nil {
		return err
	}
	_, _, err = r.positionColumns() // a mistake need not wait for the scan
	return err
}

// bindFields finds the fields of the accounts, the side and the fees, and asks for what is undecided.
func (r *positionsRun) bindFields(ctx context.Context) (err error) {
	err = cmp.Or(r.bindAccount(), r.requireRoles(r.view.Snapshots[0], roles.Price, roles.Quantity),
		r.askRoles(roles.Symbol, roles.Side))
	if err != nil {
		return err
	}
	if err := r.takeNamedPosition(); err != nil {
		return err
	}
	if _, r.feeScale, err = query.FeeFields(r.schema, r.args["fees"]); err != nil {
		return invalid("%s; --fees names another field", bare(err))
	}
	if err := r.own.CheckAmounts(append(feeFields(r.args["fees"]), r.px, r.qty)...); err != nil {
		return err
	}
	needed := []string{roles.Symbol, roles.Kind}
	if r.taker == "" {
		needed = append(needed, roles.Account)
	}
	if err := r.ask(ctx, needed...); err != nil || r.hasBuyerAndSeller() {
		return err
	}
	if qty, _ := r.schema.Member(r.qty); !qty.Kind.Signed() {
		return r.requireRoles(r.view.Snapshots[0], roles.Side)
	}
	err = r.own.SettleSigns(ctx, r.hasOpening())
	r.side = r.own.Field(roles.Side)
	return err
}

// takeFills chooses the fills. If earlier positions are carried in, the records before the period count too.
func (r *positionsRun) takeFills(ctx context.Context) error {
	where, err := r.parseWhere(ctx)
	if err != nil {
		return err
	}
	selected := r.selected(where)
	if r.carries() && r.filtersPeriod() {
		f, err := r.filter(selected.Records)
		if err != nil {
			return err
		}
		var others []string
		for _, m := range r.schema.Members() {
			if !slices.Contains(r.periodFields(), m.Name) {
				others = append(others, m.Name)
			}
		}
		selected.Records, _, _ = f.Split(others...)
	}
	r.net, err = r.own.Take(ctx, selected, fills.Holdings)
	return err
}

// complete adds the rows that only a change or a doubt has to r.list, and reviews the result.
func (r *positionsRun) complete(ctx context.Context) error {
	if r.hasChangedProfit() && r.args.flag("raw") {
		return invalid("the profit since --opening has changed by an amount that needs the columns of --changes: " +
			"leave out --raw-values")
	}
	if r.hasChangedProfit() || r.args.flag("changes") { // no other day's result has that profit
		r.showsChanges = true
		r.list = r.withChanged(r.list)
	}
	r.list = r.ofSelectedAccounts(r.withDoubted(r.list))
	return r.review(ctx, r.list)
}

// feeField matches a field in the argument fees, which is a sum of fields.
var feeField = lazyregexp.New(`\w+`)

func feeFields(sum string) []string { return feeField.FindAllString(sum, -1) }

// describeRules sets the options, and their stored form.
func (r *positionsRun) describeRules() {
	o := &r.options
	*o = query.PositionOptions{Taker: r.taker, Maker: r.maker, Fee: r.args["fees"],
		Lots: r.args.flag("save") || r.args.flag("lots") || r.needsLots, ByTime: r.args["order"] != "seq",
		Unpriced: true, Order: new(query.FillOrder), Amendments: &r.amendments.AmendmentOptions}
	if r.hasField(r.side) {
		o.Side = r.side
	}
	if r.args["method"] == "average" {
		o.Method, o.Lots = query.AverageCost, false
	}
	first := r.view.Snapshots[0]
	s := &r.state
	*s = savedPositions{Version: plainVersion, Stream: hex.EncodeToString(r.view.ID[:]),
		Method: cmp.Or(r.args["method"], "fifo"), Where: r.filterText,
		Accounts: []string{r.names.taker, r.names.maker}, Fields: r.roleChanges(),
		ByTime: o.ByTime, Amended: r.own.Amends(r.amendments.Mode)}
	// The first names let the file outlive a new name of a field.
	s.Fees = feeField.ReplaceAllStringFunc(o.Fee, first.Versions().Original)
	_, to := r.bounds()
	s.Seqs = r.view.ends()
	s.Seqs[0] = min(s.Seqs[0], to)
	if !r.view.Partitioned {
		s.Seq, s.Seqs = s.Seqs[0], nil
	}
	if others := r.around[streamOf(r.view)].others; others != nil {
		s.Others = others.ends()
	}
}

func (r *positionsRun) informQuery(ctx context.Context, q *query.Query) {
	r.useFileEnds(ctx, q)
	q.Environment().OnOutdated = r.onOutdated
	q.Environment().OnLostFee = func(seq stream.Seq) { r.lostFees = append(r.lostFees, seq) }
}

// inOneRun is computeEither for a period that needs no roll.
func (r *positionsRun) inOneRun(ctx context.Context, q *query.Query) (whole, list iter.Seq[query.Position], err error) {
	r.informQuery(ctx, q)
	gapFailure := func() error { return nil }
	if r.statement != nil {
		if gapFailure, err = r.useStatement(ctx, q); err != nil {
			return nil, nil, err
		}
	} else if r.saved != nil {
		r.useSaved(ctx, q)
	}
	q = new(*q)
	q.Environment().Head = r.headOfAllRecords()
	if whole, err = q.PositionsSeq(ctx, r.options); err != nil {
		return nil, nil, err
	}
	if err := gapFailure(); err != nil || r.carried == nil {
		return whole, whole, err
	}
	list, err = r.inPeriod(ctx, *q, whole)
	return whole, list, err
}

// computeEither returns the positions with all their totals, and with those of the period.
func (r *positionsRun) computeEither(ctx context.Context,
	q *query.Query) (whole, list iter.Seq[query.Position], err error) {
	r.beginChain()
	if r.rollsFromBase() {
		start, end, err := r.rollBase(ctx)
		return end, r.ofRolledPeriod(start, end), err
	}
	if !r.rolls() {
		whole, list, err = r.inOneRun(ctx, q)
		if !isOutdated(err) || r.saved == nil {
			return whole, list, err
		}
		r.amendments.Reset()
	}
	s, err := r.roll(ctx)
	if r.mayDoubtOutdated(err) {
		r.amendments.Reset()
		r.onOutdated = r.doubtOutdated()
		s, err = r.roll(ctx)
	}
	isRefused := isOutdated(err) || errors.Is(err, ErrState) || errors.Is(err, query.ErrIncomplete)
	if isRefused && r.statement != nil && r.period.since != nil {
		return nil, nil, invalid("--opening cannot be continued from its end: %s; remove its columns day and end if "+
			"it is to count as a custodian's statement", bare(err))
	}
	whole = slices.Values(s.end)
	return whole, r.ofRolledPeriod(s.start, whole), err
}

// ofRolledPeriod returns the positions at the end of the period, without the totals from before its start. It also
// limits r.holds to the period.
func (r *positionsRun) ofRolledPeriod(start []query.Position, end iter.Seq[query.Position]) iter.Seq[query.Position] {
	r.holds = query.And(r.holds, r.before(r.end))
	if r.start == (cut{}) {
		return end
	}
	r.holds = query.And(r.holds, r.after(r.start))
	return withoutEarlier(end, start)
}

// compute books the fills into the positions r.whole and r.list, and finds the doubts that the records raise.
func (r *positionsRun) compute(ctx context.Context) error {
	r.options.Dictionary = r.names.accountNames
	if cut := r.keptCut(); cut != nil {
		r.doubtAllUnmatched(cut)
	}
	q, err := r.selectPositions(ctx)
	if err == nil {
		err = r.checkSides(ctx)
	}
	if err == nil {
		err = r.bindOpening(ctx)
	}
	if err == nil {
		err = r.checkFeeSigns(ctx)
	}
	if err != nil {
		return err
	}
	if r.whole, r.list, err = r.computeEither(ctx, q); err != nil {
		return err
	}
	if err := r.prepareBoundary(ctx); err != nil {
		return err
	}
	r.noteCutDay(ctx, r.start.Until)
	if err := r.checkStoredDays(ctx); err != nil {
		return err
	}
	if err := r.doubtOrders(ctx); err != nil {
		return err
	}
	r.doubtUnsureFills(ctx)
	r.doubtOddFills(ctx)
	r.doubtFIXRecords(ctx, r.whole)
	r.doubtMissingFees(ctx, r.whole)
	r.keepSavedDoubts()
	r.noteFillOrder(*r.options.Order)
	r.checkUnnamedMakers(ctx, r.names.accountNames, r.options.Opening)
	r.refuse(r.own.CheckUnapplied(ctx, q))
	r.doubtAmendments()
	switch {
	case r.kept.saving != nil:
		return r.saveKept(ctx, r.whole)
	case r.args.flag("save"):
		return r.save(ctx, r.whole)
	}
	return nil
}

// checkFeeSigns asks what negative fees mean, unless some fee is positive, also among the fills of a checkpoint.
func (r *positionsRun) checkFeeSigns(ctx context.Context) error {
	question := r.net.CheckFeeSigns(ctx, r.holds, r.args["fees"])
	if !errors.Is(question, query.ErrInvalid) || !r.kept.isInUse {
		return question
	}
	for p := range r.saved.All {
		if p.Fees != nil && p.Fees.Paid.Rat().Sign() > 0 {
			return nil
		}
	}
	return question
}

// review adds the doubts and the notes that depend on the symbols and accounts of the result.
func (r *positionsRun) review(ctx context.Context, list iter.Seq[query.Position]) error {
	names, empty := r.names.accountNames, true
	for range list {
		empty = false
		break
	}
	if err := r.checkSymbolNames(ctx); err != nil {
		return err
	}
	r.doubtMixedPrices(ctx, names, list)
	r.noteSimilarAccounts(names, list)
	r.doubtSecondCurrency(names, list)
	if r.args.has("fees") && r.hasField(names.maker) {
		r.note("the fees in %s are the taker's, and the maker has none", r.args["fees"])
	}
	if r.prices != nil {
		r.reviewMarks(ctx, list)
	}
	if empty {
		r.note("no fill is selected")
	}
	if r.instruments == nil {
		return nil
	}
	return r.checkListed(list)
}
