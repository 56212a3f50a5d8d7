package report

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// This file decides what a new record means for the live positions:
//
//	the record                                                       its effect
//	is no fill, or repeats one                                       none, unless its position is doubted
//	has a side, a price and a quantity, and is its position's last   it is booked
//	is late, or its order has a bust or a doubt                      the position is stale
//	is a bust or a correction by its flags                           the positions in its trade's symbol are stale
//	is anything else                                                 all positions are stale

// plainFills tell the records that a view can book.
type plainFills struct {
	isPlain, isIdle *query.Filter // an idle record is no fill, and casts no doubt
	isFlagged       query.Pred    // holds for an amendment

	// The query refuses a stream whose first signed quantities are all positive, or whose fees are all negative.
	mayLackSales, mayLackCharges bool

	repeated map[liveRecord]bool // among the new records

	// These are for executions, by instrument.
	traded, hasMixedPrices map[uint64]bool
}

type liveRecord struct {
	partition int
	seq       stream.Seq
}

// canBeContinued reports whether a plain fill leaves the query's checks of the whole stream as they are.
func (r *positionsRun) canBeContinued() bool {
	names, g := r.names.accountNames, r.own.Reading
	hasTwoParties := r.hasField(names.maker)
	// After an opening that ends with a trading day, the day of each fill decides whether it counts.
	endsByDay := r.saved != nil && r.saved.End != nil && r.saved.End.Until == nil
	isByAccount := !hasTwoParties && (r.taker == "" || r.taker == g.Field(roles.Account))
	switch {
	case endsByDay, r.chain[0].Day > 0, r.instruments != nil, !r.hasField(r.sym) && len(g.SymbolFields()) > 0:
		return false
	case r.state.Others != nil: // the other partitions may have its busts
		return false
	case hasTwoParties && (names.Has(names.taker) != names.Has(names.maker) || r.hasField(roles.Account)):
		return false
	case g.Form == roles.Reports:
		return r.own.NetsReports() && isByAccount && r.hasField(r.side) && !g.YieldsToSigns()
	case g.Form == roles.Executions:
		return isByAccount && r.hasField(r.side)
	}
	return g.Form == roles.Fills || (g.Form == roles.Events && g.IsDeclared)
}

func (r *positionsRun) hasSigns() bool { return !r.hasBuyerAndSeller() && !r.hasField(r.side) }

func (r *positionsRun) bindPlainFills() (p plainFills, err error) {
	p = plainFills{isFlagged: query.Or(), repeated: map[liveRecord]bool{},
		traded: map[uint64]bool{}, hasMixedPrices: map[uint64]bool{},
		mayLackSales: r.hasSigns() && !r.hasOpening(), mayLackCharges: r.hasField(r.options.Fee)}
	if r.state.Amended {
		flagged := fmt.Sprintf("%s & %d != 0", roleName(r.view.Snapshots[0], "flags"), shapes.FlagBust|shapes.FlagCorrect)
		if p.isFlagged, err = query.ParseWhere(r.schema, flagged); err != nil {
			return p, err
		}
	}
	isPlain, isIdle := r.plainRecords()
	if p.isPlain, err = r.own.Filter(isPlain); err != nil {
		return p, err
	}
	p.isIdle, err = r.own.Filter(isIdle)
	return p, err
}

// plainRecords returns conditions for the records that raise no doubt: the fills that have all their values, and the
// records that change no position.
func (r *positionsRun) plainRecords() (isPlain, isIdle query.Pred) {
	hasQuantity := query.Gt(r.qty, 0)
	if r.hasSigns() {
		hasQuantity = query.Ne(r.qty, 0)
	}
	isPlain = query.And(r.isFill(), r.own.Known(r.qty, hasQuantity), r.own.Known(r.px, query.And()))
	if r.hasField(r.side) {
		isPlain = query.And(isPlain, r.own.Known(r.side, fills.HasCode(r.roles(), roles.Side, shapes.Buy, shapes.Sell)))
	}
	if unpriced, ok := r.own.Unpriced(); ok {
		isPlain = query.And(isPlain, query.Not(unpriced))
	}
	var feeless []query.Pred
	for _, field := range feeFields(r.options.Fee) {
		feeless = append(feeless, query.Not(r.own.Known(field, query.Ne(field, 0))))
	}
	isEmpty, lacksFee := r.own.Known(r.qty, query.Eq(r.qty, 0)), query.And(feeless...)
	switch r.own.Form {
	case roles.Reports:
		return isPlain, isEmpty
	case roles.Events: // liveStream has stopped at any kind without a word
		return isPlain, query.Or(query.And(isEmpty, lacksFee), query.Not(r.isFill()))
	case roles.Executions: // any report may have the fee of a fill
		return isPlain, query.And(query.Not(r.isFill()), lacksFee)
	}
	return isPlain, query.And(isEmpty, lacksFee)
}

// notePosition notes whether a position proves that the stream has sales and positive fees, and that its instrument has
// traded.
func (l *livePositions) notePosition(p *query.Position) {
	if l.mayLackSales && p.Sold.Rat().Sign() > 0 {
		l.mayLackSales = false
	}
	if l.mayLackCharges && p.Fees.Paid.Rat().Sign() > 0 {
		l.mayLackCharges = false
	}
	if l.run.own.Form == roles.Executions {
		l.traded[p.Instrument] = true
	}
}

// Repeated implements query.FillWatcher.
func (l *livePositions) Repeated(partition int, seq stream.Seq) {
	l.repeated[liveRecord{partition, seq}] = true
}

// Linked implements query.FillWatcher.
func (l *livePositions) Linked(record []byte, isRevised bool) {
	if !isRevised {
		l.reviewDoubt(record)
		return
	}
	account, instrument := l.fills.Key(record)
	l.outdate(l.find(positionKey{account, instrument}))
}

// A newRecord is one that take has to book.
type newRecord struct {
	partition int
	row       []byte
}

// take books the new records of each partition of a view, after LiveOrders has taken them.
func (l *livePositions) take(ctx context.Context, source Source, v *View, records [][]byte) error {
	defer clear(l.repeated)
	isImported := func() bool { return isImported(ctx, source) }
	var few [4]newRecord
	all, amendments := few[:0], map[liveRecord]bool(nil)
	for partition, rows := range records {
		for row := range slices.Chunk(rows, l.run.schema.Width()) {
			keepsOrder := l.fills.Observe(partition, row, isImported)
			l.areAllStale = l.areAllStale || !keepsOrder
			if !l.fills.IsAmendment(row) {
				all = append(all, newRecord{partition, row})
				continue
			}
			if amendments == nil {
				amendments = map[liveRecord]bool{}
			}
			amendments[liveRecord{partition, stream.Seq(schema.Seq(row))}] = true
		}
	}
	if len(records) > 1 { // a position may have fills in several partitions
		slices.SortStableFunc(all, func(a, b newRecord) int { return cmp.Compare(schema.Time(a.row), schema.Time(b.row)) })
	}
	if amendments != nil && !l.areAllStale {
		if err := l.takeAmendments(ctx, v, amendments); err != nil {
			return err
		}
	}
	for i := 0; i < len(all) && !l.areAllStale; i++ {
		if err := l.takeOne(all[i]); err != nil {
			return err
		}
	}
	return nil
}

func (l *livePositions) takeOne(record newRecord) error {
	row := record.row
	switch {
	case l.repeated[liveRecord{record.partition, stream.Seq(schema.Seq(row))}], l.isIdle.Match(row):
		l.reviewDoubt(row)
	case l.isPlain.Match(row) && !l.fills.MayBeAmended(row):
		return l.book(record)
	case l.run.own.Form == roles.Reports:
		l.Linked(row, true)
	default:
		l.areAllStale = true
	}
	return nil
}

// takeAmendments makes the positions stale that some new busts and corrections may change. A correction may give its
// fill to any account.
func (l *livePositions) takeAmendments(ctx context.Context, v *View, amendments map[liveRecord]bool) error {
	err := l.fills.EachAmendment(ctx, v.Snapshots, func(a query.Amendment) {
		at := liveRecord{a.Stream, a.Seq}
		if !amendments[at] || !a.Matched || a.Ambiguous || a.Moved || !l.symbols.hasField {
			return
		}
		if symbol := l.cell(1, a.TradeSymbol); symbol != "" && l.symbols.isAsPrinted(symbol) {
			l.staleSymbols[symbol] = true
			delete(amendments, at)
		}
	})
	l.areAllStale = len(amendments) > 0
	return err
}

// reviewDoubt lets a report without a new fill end the doubt of its position, as one with a lower total can.
func (l *livePositions) reviewDoubt(record []byte) {
	if !l.hasDoubts || !l.run.own.ComparesTotals() {
		return
	}
	account, instrument := l.fills.Key(record)
	for _, p := range l.byAccount[l.accounts.keyOf(l.accountCell(account))] {
		if p.isDoubted && p.key.instrument == instrument {
			l.outdate(p)
		}
	}
}

func (l *livePositions) book(record newRecord) (err error) {
	ts := schema.Time(record.row)
	failure := l.fills.Trades(record.row, func(account, instrument uint64, px, qty, fee int64) {
		if l.mayBeRefused(qty, fee) || l.isNewInstrumentOdd(instrument) {
			l.areAllStale = true
			return
		}
		p := l.find(positionKey{account, instrument})
		isLate := ts < max(p.latest, l.opened) || (ts == p.latest && record.partition < p.partition)
		if isLate || p.isDoubted || l.dependsOnOthers(instrument) {
			l.outdate(p)
		}
		if !l.stale[p] {
			err = cmp.Or(err, p.held.Trade(px, qty, fee))
			p.latest, p.partition, p.cells = ts, record.partition, nil
			l.changes.add(p.names)
		}
		err = cmp.Or(err, l.charge(p))
	})
	return cmp.Or(failure, err)
}

// mayBeRefused reports whether the query may ask what the sign of a fill's quantity or fee means.
func (l *livePositions) mayBeRefused(qty, fee int64) bool {
	l.mayLackCharges = l.mayLackCharges && fee <= 0
	return (l.mayLackCharges && fee < 0) || (l.mayLackSales && qty != 0)
}

// isNewInstrumentOdd reports whether the first execution in an instrument may bring a doubt.
func (l *livePositions) isNewInstrumentOdd(instrument uint64) bool {
	if l.run.own.Form != roles.Executions || l.traded[instrument] {
		return false
	}
	l.traded[instrument] = true
	symbol := l.run.names.symbol(query.Position{Instrument: instrument})
	return len(l.run.fixMemory.Doubts) > 0 || fixrecord.IsInSecondCurrency(symbol)
}

// dependsOnOthers reports whether other executions decide the fee of a fill, or whether its price is in doubt.
func (l *livePositions) dependsOnOthers(instrument uint64) bool {
	if l.run.own.Form != roles.Executions {
		return false
	}
	if l.run.options.Fee != "" {
		return true
	}
	isMixed, isKnown := l.hasMixedPrices[instrument]
	if !isKnown {
		names := l.run.names
		isMixed = names.hasMixedPrices(names.symbol(query.Position{Instrument: instrument}))
		l.hasMixedPrices[instrument] = isMixed
	}
	return isMixed
}
