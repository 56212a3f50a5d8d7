package report

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// livePositions continue the positions with plain fills: those that have a side, a price and a quantity, are the latest
// of their position, and agree with their order. Any other record makes its position stale, and the next request for
// that position runs the ordinary query.
type livePositions struct {
	run     *positionsRun // that has ended; it prints the rows
	fills   *query.LiveFills
	printer *printing.Results
	columns []Column
	memory  *query.Budget

	isPlain, isIdle   *query.Filter // an idle record is no fill, and casts no doubt
	accounts, symbols liveNames

	byAccount   map[string][]*livePosition // each by its instrument
	wideDoubts  map[positionKey]bool       // of all accounts or all symbols
	areAllStale bool
	opened      int64 // the time from which a fill is after the opening
}

type livePosition struct {
	key     positionKey
	symbol  string // as printed
	held    *query.LivePosition
	latest  int64    // no fill of the position is later
	cells   []string // nil if they are outdated
	charged int64

	isStale, isDoubted bool
}

// The memory of a position, and of each of its open lots.
const livePositionBytes, liveLotBytes = 640, 32

// refreshPositions runs the ordinary query for the requested positions, or for all if all are stale.
func (v *liveView) refreshPositions(ctx context.Context, r *liveRead) error {
	account, symbol := r.Account, r.Symbol
	if v.positions == nil || v.positions.areAllStale {
		account, symbol = "", ""
	}
	take := func(ctx context.Context, x *execution) error {
		run, err := findPositions(ctx, x, true)
		if err == nil {
			err = run.complete(ctx)
		}
		if err != nil {
			return err
		}
		if run.refusal != nil || v.streams == nil { // an earlier attempt of the query may have dropped the view
			return cmp.Or(run.refusal, query.ErrNotLive)
		}
		err = v.catchUp(ctx, r.sources, run.view.Snapshots)
		if err == nil && v.positions == nil {
			v.positions, err = newLivePositions(ctx, run, v.streams[0].dictionary, v.memory)
		}
		if err == nil {
			err = v.positions.replace(account, symbol, run, run.list)
		}
		if err != nil {
			v.drop()
			return query.ErrNotLive
		}
		return nil
	}
	return r.query(ctx, positionsQuery.with(take), Args{"account": account, "symbol": symbol, "method": r.Method})
}

func newLivePositions(ctx context.Context, r *positionsRun, d *dictionary.Dictionary,
	memory *query.Budget) (_ *livePositions, err error) {
	if !r.canBeContinued() {
		return nil, query.ErrNotLive
	}
	l := &livePositions{run: r, memory: memory, byAccount: map[string][]*livePosition{},
		wideDoubts: map[positionKey]bool{}, accounts: newLiveNames(r.execution, r.taker),
		symbols: newLiveNames(r.execution, r.sym), opened: r.endOfOpening()}
	if l.fills, err = r.from(r.view).Within(memory).LiveFills(ctx, r.options); err != nil {
		return nil, err
	}
	isPlain, isIdle := r.plainRecords()
	if l.isPlain, err = r.own.Filter(isPlain); err != nil {
		return nil, err
	}
	if l.isIdle, err = r.own.Filter(isIdle); err != nil {
		return nil, err
	}
	return l, l.useDictionary(d)
}

// endOfOpening returns a time from which no fill is one that the opening may stand for.
func (r *positionsRun) endOfOpening() int64 {
	end := int64(math.MinInt64)
	if r.statementEnd != nil {
		end = *r.statementEnd
	}
	if r.saved == nil {
		return end
	}
	if r.saved.End != nil && r.saved.End.Until != nil {
		end = max(end, *r.saved.End.Until)
	}
	return max(end, r.saved.Latest)
}

// canBeContinued reports whether a plain fill leaves the query's checks of the whole stream as they are.
func (r *positionsRun) canBeContinued() bool {
	names, g := r.names.accountNames, r.own.Reading
	hasTwoParties := r.hasField(names.maker)
	// After an opening that ends with a trading day, the day of each fill decides whether it counts.
	endsByDay := r.saved != nil && r.saved.End != nil && r.saved.End.Until == nil
	switch {
	case endsByDay, r.chain[0].Day > 0, r.instruments != nil, !r.hasField(r.sym) && len(g.SymbolFields()) > 0:
		return false
	case !r.hasBuyerAndSeller() && (!r.hasField(r.side) || g.YieldsToSigns()):
		return false
	case hasTwoParties && (names.Has(names.taker) != names.Has(names.maker) || r.hasField(roles.Account)):
		return false
	case g.Form == roles.Reports:
		return r.own.NetsReports() && !hasTwoParties && (r.taker == "" || r.taker == g.Field(roles.Account))
	}
	return g.Form == roles.Fills || (g.Form == roles.Events && g.IsDeclared)
}

// plainRecords returns the conditions for which doubtOddFills finds nothing.
func (r *positionsRun) plainRecords() (isPlain, isIdle query.Pred) {
	isPlain = query.And(r.isFill(), r.own.Known(r.qty, query.Gt(r.qty, 0)), r.own.Known(r.px, query.And()))
	if r.hasField(r.side) {
		isPlain = query.And(isPlain, r.own.Known(r.side, fills.HasCode(r.roles(), roles.Side, shapes.Buy, shapes.Sell)))
	}
	if unpriced, ok := r.own.Unpriced(); ok {
		isPlain = query.And(isPlain, query.Not(unpriced))
	}
	isIdle = r.own.Known(r.qty, query.Eq(r.qty, 0))
	if r.own.Form == roles.Events { // liveStream has stopped at any kind without a word
		isIdle = query.Or(isIdle, query.Not(r.isFill()))
	}
	return isPlain, isIdle
}

func (l *livePositions) useDictionary(d *dictionary.Dictionary) error {
	r := l.run
	r.loaded, r.execution.names, r.names.Dictionary = d, nil, d
	r.showsChanges, r.hasNotes = false, false
	columns, keys, err := r.positionColumns()
	if err != nil {
		return err
	}
	if l.printer, err = r.printer(columns, keys); err != nil {
		return err
	}
	l.columns = l.printer.Head()
	return l.fills.UseDictionary(d)
}

// replace takes the result of the ordinary query with some arguments.
func (l *livePositions) replace(account, symbol string, r *positionsRun, list iter.Seq[query.Position]) error {
	if len(r.names.added) > 0 {
		return query.ErrNotLive // an opening has names whose codes the stream will give to other strings
	}
	remove := func(p *livePosition) bool {
		isSelected := symbol == "" || p.symbol == symbol
		if isSelected {
			l.memory.Release(p.charged)
		}
		return isSelected
	}
	if account == "" {
		for name, positions := range l.byAccount {
			l.byAccount[name] = slices.DeleteFunc(positions, remove)
		}
		l.areAllStale = false
		clear(l.wideDoubts)
	} else {
		l.byAccount[account] = slices.DeleteFunc(l.byAccount[account], remove)
	}
	for key := range r.doubted {
		if key.account == anyCode || key.instrument == anyCode {
			l.wideDoubts[key] = true
		}
	}
	latest := max(r.options.Order.Latest, l.opened)
	if r.saved != nil { // the query may have taken several runs, each with its own latest fill
		latest = max(latest, l.fills.Latest())
	}
	for found := range list {
		p := l.find(keyOf(found))
		p.held, p.latest, p.cells, p.isStale = l.fills.Resume(&found), latest, nil, false
		p.isDoubted = p.isDoubted || r.doubted[p.key] != nil
		if err := l.charge(p); err != nil {
			return err
		}
	}
	return nil
}

// find returns a position, which may be new.
func (l *livePositions) find(key positionKey) *livePosition {
	account, isMaker := l.run.names.makerOnly(key.account)
	if !isMaker {
		account = l.accounts.keyOf(l.cell(0, key.account))
	}
	list := l.byAccount[account]
	at, isKnown := slices.BinarySearchFunc(list, key.instrument, func(p *livePosition, instrument uint64) int {
		return cmp.Compare(p.key.instrument, instrument)
	})
	if isKnown {
		list[at].key = key // a maker's code changes when its name is first a taker's
		return list[at]
	}
	p := &livePosition{key: key, held: l.fills.Resume(nil), latest: l.opened}
	if l.symbols.hasField {
		p.symbol = l.cell(1, key.instrument)
	}
	p.isDoubted = l.wideDoubts[positionKey{anyCode, key.instrument}] ||
		l.wideDoubts[positionKey{key.account, anyCode}] || l.wideDoubts[positionKey{anyCode, anyCode}]
	l.byAccount[account] = slices.Insert(list, at, p)
	return p
}

func (l *livePositions) cell(column int, code uint64) string {
	return string(l.printer.AppendValue(nil, column, l.printer.Code(column, code)))
}

func (l *livePositions) charge(p *livePosition) error {
	more := livePositionBytes + int64(p.held.Lots())*liveLotBytes - p.charged
	if more <= 0 {
		return nil
	}
	p.charged += more
	return l.memory.Reserve(more)
}

// take books some new records, each with its effect.
func (l *livePositions) take(records []byte, effects []query.ReportEffect, isImported func() bool) error {
	width := l.run.schema.Width()
	for i, effect := range effects {
		record := records[i*width:][:width]
		keepsOrder := l.fills.Observe(schema.Time(record), isImported)
		l.areAllStale = l.areAllStale || !keepsOrder || effect == query.ReportRevisesAny
		isRevised, holdsReports := effect == query.ReportRevises, l.run.own.Form == roles.Reports
		switch {
		case l.areAllStale:
		case !isRevised && (effect == query.ReportRepeats || l.isIdle.Match(record)):
			l.reviewDoubt(record, holdsReports)
		case !isRevised && l.isPlain.Match(record):
			if err := l.book(record); err != nil {
				return err
			}
		case holdsReports:
			account, instrument := l.fills.Key(record)
			l.find(positionKey{account, instrument}).isStale = true
		default:
			l.areAllStale = true
		}
	}
	return nil
}

// reviewDoubt lets a report without a new fill end the doubt of its position, as one with a lower total can.
func (l *livePositions) reviewDoubt(record []byte, holdsReports bool) {
	if !holdsReports {
		return
	}
	account, instrument := l.fills.Key(record)
	for _, p := range l.byAccount[l.accounts.keyOf(l.cell(0, account))] {
		p.isStale = p.isStale || (p.isDoubted && p.key.instrument == instrument)
	}
}

func (l *livePositions) book(record []byte) (err error) {
	ts := schema.Time(record)
	failure := l.fills.Trades(record, func(account, instrument uint64, px, qty int64) {
		p := l.find(positionKey{account, instrument})
		p.isStale = p.isStale || p.isDoubted || ts < p.latest
		if !p.isStale {
			p.held.Trade(px, qty)
			p.latest, p.cells = ts, nil
		}
		err = cmp.Or(err, l.charge(p))
	})
	return cmp.Or(failure, err)
}

// selected returns the positions of the arguments account and symbol.
func (l *livePositions) selected(account, symbol string) []*livePosition {
	account = l.accounts.cellOf(account)
	list := l.byAccount[account]
	if symbol == "" {
		return list
	}
	if at := slices.IndexFunc(list, func(p *livePosition) bool { return p.symbol == symbol }); at >= 0 {
		return list[at : at+1]
	}
	return nil
}

func (l *livePositions) isStale(account, symbol string) bool {
	return l.areAllStale || slices.ContainsFunc(l.selected(account, symbol), func(p *livePosition) bool {
		return p.isStale
	})
}

func (l *livePositions) answer(account, symbol string) (Table, bool) {
	list := l.selected(account, symbol)
	isAccountAsPrinted := l.accounts.isAsPrinted(l.accounts.cellOf(account))
	isSymbolAsPrinted := symbol == "" || (l.symbols.hasField && l.symbols.isAsPrinted(symbol))
	if l.areAllStale || (len(list) == 0 && (!isAccountAsPrinted || !isSymbolAsPrinted)) {
		return Table{}, false
	}
	t := Table{Columns: l.columns, Rows: make([][]string, len(list))}
	for i, p := range list {
		if p.isDoubted || p.isStale {
			return Table{}, false
		}
		if p.cells == nil {
			l.run.addCells(l.printer, new(l.fills.Describe(p.key.account, p.key.instrument, p.held)), 0)
			p.cells = takeCells(l.printer)
		}
		t.Rows[i] = p.cells
	}
	return t, true
}
