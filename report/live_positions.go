package report

import (
	"cmp"
	"context"
	"math"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
)

// livePositions have all positions of a stream. A plain fill advances its position: see live_fills.go. Any other record
// makes some positions stale, and the next request for one of those runs the ordinary query for that one alone.
type livePositions struct {
	run     *positionsRun // that has ended; it prints the rows
	fills   *query.LiveFills
	printer *printing.Results
	columns []Column
	memory  *query.Budget
	changes *changeLog

	plainFills
	accounts, symbols liveNames

	byAccount  map[string][]*livePosition // each by its instrument
	wideDoubts map[positionKey]bool       // of all accounts or all symbols
	hasDoubts  bool                       // some position may be doubted
	opened     int64                      // the time from which a fill is after the opening

	stale        map[*livePosition]bool
	staleSymbols map[string]bool // in which any account may have a stale position, or a new one
	areAllStale  bool
}

type livePosition struct {
	key     positionKey
	names   rowNames
	held    *query.LivePosition
	cells   []string // nil if they are outdated
	charged int64

	// No fill of the position counts after one with this time in this partition.
	latest    int64
	partition int

	isDoubted bool
	judged    *judgedPosition // of a doubted position that is not stale; otherwise nil
}

// A judgedPosition is a doubted position as the query has found it.
type judgedPosition struct {
	query.Position // with the quantities of its missing fills, and without its lots
	verdict
}

// reasons returns the doubts that leave some of the position's cells empty.
func (p *livePosition) reasons() []doubt {
	if p.judged == nil {
		return nil
	}
	return p.judged.reasons
}

// The memory of a position, and of each of its open lots with its fee.
const livePositionBytes, liveLotBytes, liveFeeBytes = 640, 32, 80

// refreshPositions runs the ordinary query for the positions of an account and a symbol. "" stands for all.
func (v *liveView) refreshPositions(ctx context.Context, r *liveRead, names rowNames) error {
	take := func(ctx context.Context, x *execution) error {
		// The view has watched the times since its query of all positions. If the query has further records that change
		// their order, catchUp makes all positions stale. The query of a symbol follows a correction, which may give two
		// fills with one time to one account.
		x.runsForward = names.account != "" && v.positions != nil && v.positions.run.options.Order.Reversed == 0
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
		if err := v.catchUp(ctx, r, run.view); err != nil {
			return err
		}
		if err := v.takePositions(ctx, names, run); err != nil {
			v.drop()
			return query.ErrNotLive
		}
		return nil
	}
	args := r.decidingArgs()
	args["account"], args["symbol"] = names.account, names.symbol
	return r.query(ctx, positionsQuery.with(take), args)
}

func (v *liveView) takePositions(ctx context.Context, names rowNames, run *positionsRun) (err error) {
	if len(run.names.added) > 0 {
		return query.ErrNotLive // an opening has names whose codes the stream will give to other strings
	}
	if names == (rowNames{}) {
		if v.positions != nil {
			v.positions.memory.Reset()
		}
		v.changes.restart()
		if v.positions, err = newLivePositions(ctx, run, v.streams[0].dictionary, v.memory.Step()); err != nil {
			return err
		}
		v.positions.changes = &v.changes
	}
	return v.positions.replace(names, run)
}

func newLivePositions(ctx context.Context, r *positionsRun, d *dictionary.Dictionary,
	memory *query.Budget) (_ *livePositions, err error) {
	if !r.canBeContinued() {
		return nil, query.ErrNotLive
	}
	l := &livePositions{run: r, memory: memory, byAccount: map[string][]*livePosition{},
		wideDoubts: map[positionKey]bool{}, stale: map[*livePosition]bool{}, staleSymbols: map[string]bool{},
		accounts: newLiveNames(r.execution, r.taker), symbols: newLiveNames(r.execution, r.sym), opened: r.endOfOpening()}
	if l.fills, err = r.from(r.view).Within(memory).LiveFills(ctx, r.options); err != nil {
		return nil, err
	}
	if l.plainFills, err = r.bindPlainFills(); err != nil {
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

// replace takes the result of the ordinary query for some names.
func (l *livePositions) replace(names rowNames, r *positionsRun) error {
	l.remove(names)
	l.run.options.Order.Reversed = max(l.run.options.Order.Reversed, r.options.Order.Reversed)
	for key := range r.doubted {
		if isWide := key.account == anyCode || key.instrument == anyCode; isWide && !l.wideDoubts[key] {
			l.wideDoubts[key] = true
			l.areAllStale = l.areAllStale || names != rowNames{} // the doubt concerns further positions
		}
	}
	latest := max(r.options.Order.Latest, l.opened)
	if r.saved != nil { // the query may have taken several runs, each with its own latest fill
		latest = max(latest, l.fills.Latest())
	}
	for found := range r.list {
		p := l.find(keyOf(found))
		p.held, p.latest, p.partition = l.fills.Resume(&found), latest, len(r.view.Snapshots)-1
		p.cells, p.isDoubted = nil, p.isDoubted || r.doubted[p.key] != nil
		delete(l.stale, p)
		if p.isDoubted {
			v := r.judge(&found)
			p.judged, l.hasDoubts = &judgedPosition{v.withMissingFills(found), v}, true
			p.judged.Lots = nil
		}
		l.notePosition(&found)
		if err := l.charge(p); err != nil {
			return err
		}
	}
	return nil
}

// remove removes the positions with some names.
func (l *livePositions) remove(names rowNames) {
	isSelected := func(p *livePosition) bool {
		if names.symbol != "" && p.names.symbol != names.symbol {
			return false
		}
		l.memory.Release(p.charged)
		l.changes.add(p.names)
		delete(l.stale, p)
		return true
	}
	if names.account != "" {
		account := l.accounts.cellOf(names.account)
		l.byAccount[account] = slices.DeleteFunc(l.byAccount[account], isSelected)
		return
	}
	for account, positions := range l.byAccount {
		l.byAccount[account] = slices.DeleteFunc(positions, isSelected)
	}
	delete(l.staleSymbols, names.symbol)
}

// find returns a position, which may be new.
func (l *livePositions) find(key positionKey) *livePosition {
	cell := l.accountCell(key.account)
	account := l.accounts.keyOf(cell)
	list := l.byAccount[account]
	at, isKnown := slices.BinarySearchFunc(list, key.instrument, func(p *livePosition, instrument uint64) int {
		return cmp.Compare(p.key.instrument, instrument)
	})
	if isKnown {
		list[at].key = key // a maker's code changes when its name is first a taker's
		return list[at]
	}
	p := &livePosition{key: key, names: rowNames{account: cell}, held: l.fills.Resume(nil), latest: math.MinInt64}
	if l.symbols.hasField {
		p.names.symbol = l.cell(1, key.instrument)
	}
	p.isDoubted = l.wideDoubts[positionKey{anyCode, key.instrument}] ||
		l.wideDoubts[positionKey{key.account, anyCode}] || l.wideDoubts[positionKey{anyCode, anyCode}]
	l.byAccount[account] = slices.Insert(list, at, p)
	l.changes.add(p.names)
	return p
}

func (l *livePositions) accountCell(code uint64) string {
	if name, isMaker := l.run.names.makerOnly(code); isMaker {
		return name
	}
	return l.cell(0, code)
}

func (l *livePositions) cell(column int, code uint64) string {
	return string(l.printer.AppendValue(nil, column, l.printer.Code(column, code)))
}

func (l *livePositions) charge(p *livePosition) error {
	lotBytes := int64(liveLotBytes)
	if l.run.options.Fee != "" {
		lotBytes += liveFeeBytes
	}
	more := livePositionBytes + int64(p.held.Lots())*lotBytes - p.charged
	if more <= 0 {
		return nil
	}
	p.charged += more
	return l.memory.Reserve(more)
}

func (l *livePositions) outdate(p *livePosition) { l.stale[p] = true }

// selected returns the positions of the arguments account and symbol.
func (l *livePositions) selected(names rowNames) []*livePosition {
	list := l.byAccount[l.accounts.cellOf(names.account)]
	if names.symbol == "" {
		return list
	}
	if at := slices.IndexFunc(list, func(p *livePosition) bool { return p.names.symbol == names.symbol }); at >= 0 {
		return list[at : at+1]
	}
	return nil
}

// staleAmong returns the names for a query that refreshes some of the positions with the names wanted, where "" stands
// for all. isStale is false if none needs that.
func (l *livePositions) staleAmong(wanted rowNames) (names rowNames, isStale bool) {
	if l.areAllStale || len(l.staleSymbols) > refreshesMax/2 {
		return rowNames{}, true
	}
	for symbol := range l.staleSymbols {
		if wanted.symbol == "" || wanted.symbol == symbol {
			return rowNames{symbol: symbol}, true
		}
	}
	if len(l.stale) == 0 {
		return names, false
	}
	if wanted.account != "" {
		stale := slices.DeleteFunc(slices.Clone(l.selected(wanted)), func(p *livePosition) bool { return !l.stale[p] })
		if len(stale) == 1 && l.symbols.isAsPrinted(stale[0].names.symbol) {
			wanted.symbol = stale[0].names.symbol
		}
		return wanted, len(stale) > 0
	}
	for p := range l.stale {
		names = p.names
	}
	isNamed := l.accounts.isAsPrinted(names.account) && (!l.symbols.hasField || l.symbols.isAsPrinted(names.symbol))
	if !isNamed || names.account == "" || len(l.stale) > refreshesMax/2 {
		return rowNames{}, true
	}
	return names, true
}

// answer returns the positions with some names, none of which is stale. ok is false if only the query can tell.
func (l *livePositions) answer(names rowNames) (list []*livePosition, ok bool) {
	list = l.selected(names)
	isAccountAsPrinted := l.accounts.isAsPrinted(l.accounts.cellOf(names.account))
	isSymbolAsPrinted := names.symbol == "" || (l.symbols.hasField && l.symbols.isAsPrinted(names.symbol))
	if len(list) == 0 {
		return nil, isAccountAsPrinted && isSymbolAsPrinted
	}
	return list, !l.hasFarDoubts() || !slices.ContainsFunc(list, func(p *livePosition) bool { return p.isDoubted })
}

// hasFarDoubts reports whether a record may change the doubt of a position that the record does not name.
func (l *livePositions) hasFarDoubts() bool {
	return len(l.wideDoubts) > 0 || (l.hasDoubts && l.run.fixMemory.HasMarks)
}

// failureOfPositions returns the error with which the query ends after some rows.
func failureOfPositions(list []*livePosition) error {
	var log doubtLog
	for _, p := range list {
		log.cell(p.reasons()...)
	}
	return log.failure()
}

// describe returns a position, and the cells that are undecided.
func (l *livePositions) describe(p *livePosition) (query.Position, cellSet) {
	if p.judged != nil {
		return p.judged.Position, p.judged.empty
	}
	return l.fills.Describe(p.key.account, p.key.instrument, p.held), 0
}

func (l *livePositions) table(list []*livePosition, hasNotes bool) Table {
	t := Table{Columns: l.columns, Rows: make([][]string, len(list))}
	if hasNotes {
		t.Columns = withNoteColumn(l.columns)
	}
	for i, p := range list {
		if p.cells == nil {
			position, empty := l.describe(p)
			l.run.addCells(l.printer, &position, empty)
			p.cells = takeCells(l.printer)
		}
		t.Rows[i] = p.cells
		if hasNotes {
			t.Rows[i] = append(slices.Clip(p.cells), joinDoubts(p.reasons()))
		}
	}
	return t
}
