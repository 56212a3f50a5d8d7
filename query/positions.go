package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/lots"
)

// CostMethod is which of the pieces of a position an opposite trade closes.
type CostMethod uint8

const (
	// FIFO closes the oldest first: realised P&L is exact.
	FIFO CostMethod = iota
	// AverageCost closes all alike, at their average cost. The cost that a partial
	// close takes along is rounded to the last decimal of price times quantity,
	// half to even; what rounding leaves stays with the rest, so that realised P&L
	// is exact again whenever the position is back to nothing.
	AverageCost
)

// PositionOptions configures Positions. The zero value takes px, qty, side and
// sym, or fields with their usual names, and the accounts of the taker and the maker, or of the buyer and the seller.
// A stream without accounts is the one account 0.
type PositionOptions struct {
	Price      string // "" is "px"
	Quantity   string // "" is "qty"; negative only in a sale
	Side       string // of the taker; "" is "side", or without that field the quantity's sign
	Instrument string // "" is "sym" if there is such a field, else all are one
	Taker      string // the account that came in; "" is "taker_acct", or in executions or without that field "account"
	Maker      string // the account that rested, which gets the other side; "" is "maker_acct" if there is one
	Fee        string // the field with the taker's fee, negative for a rebate, or a sum such as "fee-rebate"; "" is none
	Method     CostMethod
	// Accounts, if not nil, selects the positions by their Account, whichever party that was.
	Accounts func(account uint64) bool
	// ByTime books each position's fills in the order of ts. Equal times count by sequence number, or in
	// reverse where the records are stored newest first, which does not depend on the query's condition.
	// Fills that are out of order are sorted in memory.
	ByTime bool
	// Tolerance lets a fill keep its place with ByTime if it is at most so much older than the one before it
	// in its position. It does not apply where the records are stored newest first.
	Tolerance time.Duration
	// Order, if not nil, is filled in with ByTime.
	Order *FillOrder
	// Opening are the positions to begin with; the records before its Seq are not
	// read. With FIFO they need their Lots.
	Opening *Opening
	// Unpriced books a fill whose price is null at 0, so that the quantities have it. Its position's money is then wrong.
	Unpriced bool
	// Lots asks for the open lots of each position, which FIFO needs to go on.
	Lots bool
	// Amendments configures busts and corrections. nil selects the defaults.
	Amendments *AmendmentOptions
	// Dictionary is needed if sides, kinds or accounts are strings. Each field numbers its strings separately.
	// Position.Account is then a code of the taker's field, or above MakerAccounts. Load the
	// dictionary after taking the snapshots.
	Dictionary Dictionary
}

// A Position is what an account has of an instrument, and what it has earned.
// Money has the decimals of price and quantity together.
type Position struct {
	Account    uint64 `json:"account"`
	Instrument uint64 `json:"instrument"`
	Quantity   Value  `json:"quantity"` // above 0 long, below 0 short
	Cost       Value  `json:"cost"`     // that the open quantity was bought for; of a short, sold for, below 0
	Realised   Value  `json:"realised"` // P&L of what was closed
	Bought     Value  `json:"bought"`   // quantity
	Sold       Value  `json:"sold"`     // quantity
	Trades     int64  `json:"trades"`
	Lots       []Lot  `json:"lots,omitempty"` // FIFO: what is open, oldest first, if PositionOptions asked for it
	Fees       *Fees  `json:"fees,omitempty"` // nil without PositionOptions.Fee
	// SecondCurrency marks an instrument such as "EUR/USD USD", whose quantity is in the currency of its price.
	// Cost and Realised are then no amounts of money. Only PositionOptions.Dictionary shows it.
	SecondCurrency bool `json:"-"`
}

// Positions returns each account's position and realised P&L in each instrument,
// by account and instrument. It goes through the records by number, or ByTime. Account 0
// has the fills that name no account, except in a venue's order events;
// records whose side is
// neither buy nor sell, or whose price or quantity is null, are left out. A price or a quantity of 2^63 and more, a
// negative quantity outside a sale, and a string for a side that is neither stated nor a plain word, is ErrInvalid.
//
// Positions need all records from the first one on, or from Opening on: if any was
// dropped that the condition on seq allows, the error is ErrIncomplete. With
// OnMissing such ranges are named to it instead, and positions begin flat.
//
// Busts and corrections apply: see AmendmentOptions. One that changes a trade before
// the Opening is ErrOpeningAmended.
//
// Where the command positions would leave a cell empty, as for a fill that only its order's total shows, the error is
// ErrIncomplete. Where it would ask which field is the account, the symbol or the kind, the error is ErrInvalid.
func (q *Query) Positions(ctx context.Context, o PositionOptions) ([]Position, error) {
	q = q.oneBudget()
	list, err := q.PositionsSeq(ctx, o)
	if err != nil {
		return nil, err
	}
	return collectCharged(q.budget, list, 0)
}

// PositionsSeq is Positions with less memory: it creates each Position when the loop reaches it.
// The sequence can be used repeatedly, also after the snapshots are closed.
func (q *Query) PositionsSeq(ctx context.Context, o PositionOptions) (iter.Seq[Position], error) {
	if q.err != nil {
		return nil, q.err
	}
	q = q.withNames(o.Dictionary)
	o, err := q.withParties(o)
	if err != nil {
		return nil, err
	}
	needed := []string{roles.Kind}
	if o.Taker == "" && o.Maker == "" {
		needed = append(needed, roles.Account)
	}
	if o.Instrument == "" {
		needed = append(needed, roles.Symbol)
	}
	used := []string{o.Price, o.Quantity, o.Side, o.Instrument, o.Taker, o.Maker, o.Fee}
	list, err := guarded(ctx, q, o.Amendments, needed, used,
		func(q *Query, amendments *AmendmentOptions) (iter.Seq[Position], error) {
			o.Amendments = amendments
			return q.allPositions(ctx, o)
		})
	return ofAccounts(list, o.Accounts), err
}

func (q *Query) allPositions(ctx context.Context, o PositionOptions) (iter.Seq[Position], error) {
	fills := q.trades().valued(defaultTo(o.Quantity, q.field(roles.Quantity)))
	if !o.Unpriced {
		fills = fills.valued(defaultTo(o.Price, q.field(roles.Price)))
	}
	p, err := fills.oneBudget().newPositionRun(o)
	if err != nil {
		return nil, err
	}
	history := p.q.withHistory()
	amended, err := history.amended(ctx, o.Amendments, p.wholeFields(), o.Opening.ends())
	if err != nil {
		return nil, err
	}
	p.all.pending, p.all.edits = nil, amended.edits
	if p.memoFees, err = p.findMemoFees(ctx, history); err != nil {
		return nil, err
	}
	if head := p.openHead(ctx); head != nil {
		return head.positions(ctx)
	}
	return p.book(ctx)
}

// wholeFields returns p.fields with the side, of which that has only the words if it is a char field.
func (p *positionRun) wholeFields() []string {
	return append(slices.Clip(p.fields), p.empty.side.Field.Name)
}

// book adds the amended fills to the opening.
func (p *positionRun) book(ctx context.Context) (iter.Seq[Position], error) {
	a, err := p.newAccounts()
	if err != nil {
		return nil, err
	}
	if err := p.selectParties(ctx, a); err != nil {
		return nil, err
	}
	d := p.divide(ctx)
	if first := p.firstOfTwoPasses(ctx, d.shards); first != nil {
		if list, err := p.bookTwice(ctx, first); !errors.Is(err, lots.ErrNotSummed) {
			return list, err
		}
	}
	if d.shards > 1 {
		list, err := p.bookShuffled(ctx, d, a)
		if err == nil || ctx.Err() != nil {
			return list, err
		}
	}
	return p.bookAll(ctx, a)
}

// bookAll adds all fills to a, with one worker.
func (p *positionRun) bookAll(ctx context.Context, a *accounts) (iter.Seq[Position], error) {
	times, err := p.bookStored(ctx, a)
	if err != nil {
		return nil, err
	}
	if p.o.ByTime {
		if a, err = p.inTimeOrder(ctx, a, times); err != nil {
			return nil, err
		}
	}
	return a.positions(p.o.Lots)
}

// bookStored adds the fills to a, in the order in which they are stored.
func (p *positionRun) bookStored(ctx context.Context, a *accounts) (selectedTimes, error) {
	if p.o.ByTime && p.isWhole() && p.hasSortedTimes() {
		return p.bookSorted(ctx, a)
	}
	times := noTimes
	err := p.all.eachRows(ctx, p.fields, func(r *Rows) error {
		if p.o.ByTime {
			times.observe(r.Bits(a.time))
		}
		return a.add(r)
	})
	return times, err
}

// A positionRun is a query of positions that is bound to the schema.
type positionRun struct {
	q      *Query
	all    *Query // of the records after the opening
	o      PositionOptions
	fields []string // price, quantity, side, taker, and the optional ones
	empty  accounts
	fee    feeSum // the last of the fields

	memoFees []memoFees
	// continuesHead means that the opening is a head, and that no fill is stored newest first.
	continuesHead bool
}

func (q *Query) newPositionRun(o PositionOptions) (*positionRun, error) {
	p := &positionRun{q: q, all: q.withHistory(), o: o, fields: []string{
		defaultTo(o.Price, q.field(roles.Price)), defaultTo(o.Quantity, q.field(roles.Quantity)),
		defaultTo(o.Side, q.field(roles.Side)), defaultTo(o.Taker, "taker_acct"),
	}}
	px, err := lookup(q.s, p.fields[0], 0)
	if err = cmp.Or(err, q.checkDefault(o.Side, "side", ""), q.checkDefault(o.Instrument, "sym", ""),
		q.checkDefault(o.Maker, "maker_acct", "--maker"), q.checkSymbol(o.Price, o.Instrument)); err != nil {
		return nil, err
	}
	qty, err := lookup(q.s, p.fields[1], 0)
	p.empty.isTakerBuyer = q.areBuyerAndSeller(o)
	if p.empty.isTakerBuyer && o.Fee != "" {
		return nil, fmt.Errorf("%w: fees are the taker's, and these trades name a buyer and a seller", ErrInvalid)
	}
	isSigned := o.Side == "" && qty.kind.Signed() && q.signIsSide()
	if isSigned || p.empty.isTakerBuyer {
		p.empty.bySign, p.fields[2] = true, p.fields[1]
	}
	if err = cmp.Or(err, q.err); err != nil {
		return nil, err
	}
	a := &p.empty
	a.rules = lots.Rules{IsFIFO: o.Method == FIFO, Limit: q.groups}
	a.px, a.qty, a.mem = px.scale, qty.scale, q.budget
	a.takerMask = -1
	if o.Taker == "" && o.Maker == "" && q.resolver().IsOneAccount() {
		a.takerMask, p.fields[3] = 0, p.fields[1]
	}
	a.instrument = q.optional(&p.fields, o.Instrument, "sym")
	a.maker = -1
	if o.Maker != "" || !q.resolver().IsGuessed(roles.Maker) { // another usual name counts only beside its taker
		a.maker = q.optional(&p.fields, o.Maker, roles.Maker)
	}
	isOfVenue := a.maker >= 0 || hasField(q.s, "venue_seq")
	a.isFeed = isOfVenue && a.takerMask != 0 && !q.holdsExecutions() && q.holdsOrderEvents()
	if o.ByTime {
		a.time, p.fields = len(p.fields), append(p.fields, "ts")
	}
	if err := q.refuseIDsBeside(p.fields, 2); err != nil {
		return nil, err
	}
	a.side = q.codeColumn(roles.Side, &p.fields, 2)
	if err := cmp.Or(checkCodes(a.side.Codes), p.bindFee()); err != nil {
		return nil, err
	}
	if err := q.refuseIDs(p.fields[len(p.fields)-len(p.fee.fields):]...); err != nil {
		return nil, err
	}
	if a.instrument >= 0 && q.holdsExecutions() {
		a.names, a.symbolField = o.Dictionary, p.fields[a.instrument]
	}
	if a.maker >= 0 {
		a.makerCodes, err = mergeCodes(a.mem, o.Dictionary, p.fields[a.maker], p.fields[3])
	}
	if err == nil && o.Opening != nil {
		err = p.all.goOn(o.Opening)
	}
	return p, err
}

// signIsSide reports whether a signed quantity stands for the side.
func (q *Query) signIsSide() bool {
	return q.resolver().YieldsToSigns() || !q.hasRole(roles.Side)
}

func (p *positionRun) bindFee() (err error) {
	p.fee, err = parseFeeSum(p.q.s, p.o.Fee)
	for _, field := range p.fee.fields {
		if p.o.Dictionary != nil && p.o.Dictionary.Has(field.Name) {
			return fmt.Errorf("%w: %s holds strings, not fees", ErrInvalid, field.Name)
		}
		p.fields = append(p.fields, field.Name)
	}
	return err
}

// newAccounts returns accounts with the opening positions.
func (p *positionRun) newAccounts() (*accounts, error) {
	a := p.empty
	if p.o.Fee != "" {
		a.fees = newFeeBook(len(p.fields)-len(p.fee.fields), p.fee)
		a.fees.memos, a.rules.FeeFactor = p.memoFees, a.fees.factor
	}
	a.holdings = lots.New(a.rules, a.mem)
	if p.o.Opening == nil {
		return &a, nil
	}
	return &a, a.open(p.o.Opening)
}

// optional adds a field to fields: name, or that of the role byDefault if there is one.
// It returns its place, -1 if it added none.
func (q *Query) optional(fields *[]string, name, byDefault string) int {
	if name == "" {
		if !q.hasRole(byDefault) {
			return -1
		}
		name = q.field(byDefault)
	}
	*fields = append(*fields, name)
	return len(*fields) - 1
}
