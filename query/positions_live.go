package query

import (
	"context"
	"fmt"
	"math"

	"example.com/ledger/internal/trading/lots"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// LiveFills continues the result of Positions with single fills. It is part of the live view of package report, which
// decides which records are plain fills. Programs use store.Live.
type LiveFills struct {
	all        *Query // its snapshots are closed
	fields     []string
	accounts   *accounts
	rows       recordRows
	order      fillOrderWatch
	amendments amendmentWatch
	feeMemory  *Budget // has no limit, because the caller charges a position by its lots
}

// A LivePosition is a Position that can take further trades.
type LivePosition = lots.Running

// LiveFills binds the options of Positions for later records of q's snapshots.
//
// Plumbing: exported only for package report, which leaves every record that is not plain to Positions.
func (q *Query) LiveFills(ctx context.Context, o PositionOptions) (*LiveFills, error) {
	q = q.withNames(o.Dictionary)
	o.Opening = nil
	o, err := q.withParties(o)
	if err != nil {
		return nil, err
	}
	p, err := q.newPositionRun(o)
	if err != nil {
		return nil, err
	}
	amends := q.holdsExecutions() || q.applies(AmendmentsBySchema)
	l := &LiveFills{all: q, fields: p.fields, amendments: newAmendmentWatch(q, amends),
		feeMemory: NewBudget(nil, math.MaxInt64)}
	if l.accounts, err = p.newAccounts(); err != nil {
		return nil, err
	}
	if err := l.rows.bind(q, p.fields); err != nil {
		return nil, err
	}
	if l.amendments.id.Name != "" {
		if err := l.EachAmendment(ctx, q.snapshots(), func(Amendment) {}); err != nil {
			return nil, err
		}
	}
	return l, l.order.read(ctx, q, amends)
}

// Rebase continues after a drop. The snapshots have no substitutes, and the caller has taken their records before ends.
func (l *LiveFills) Rebase(ctx context.Context, snapshots []*stream.Snapshot, ends []stream.Seq) error {
	taken := l.all.bare(snapshots...).prefix(ends)
	defer closeAll(taken.snapshots())
	return l.order.read(ctx, taken, l.amendments.flags.Name != "")
}

// IsAmendment reports whether a record is a bust or a correction by its flags.
func (l *LiveFills) IsAmendment(record []byte) bool { return l.amendments.isAmendment(record) }

// MayBeAmended reports whether an earlier amendment may be meant for a new fill.
func (l *LiveFills) MayBeAmended(record []byte) bool { return l.amendments.isNamed(record) }

// EachAmendment visits the busts and corrections of some snapshots. The caller must call it after each new one.
func (l *LiveFills) EachAmendment(ctx context.Context, snapshots []*stream.Snapshot, visit func(Amendment)) error {
	q := l.all.bare(snapshots...).OnMissing(func(*stream.DroppedError) {}).trades().oneBudget()
	defer q.budget.Reset()
	_, err := q.amended(ctx, &AmendmentOptions{OnAmendment: func(m Amendment) {
		l.amendments.add(m)
		visit(m)
	}}, l.fields[:2], nil)
	return err
}

// UseDictionary takes a newer dictionary, which has the same sides.
func (l *LiveFills) UseDictionary(d Dictionary) (err error) {
	l.all = l.all.withNames(d)
	a := l.accounts
	if a.maker >= 0 {
		a.mem.Release(int64(len(a.makerCodes)) * wordSize)
		a.makerCodes, err = mergeCodes(a.mem, d, l.fields[a.maker], l.fields[3])
	}
	return err
}

// Observe must get every new record, in the stored order of its partition. It reports whether the record leaves the
// order of all fills with equal times as it is stored. isImported reports whether a file may have ended since the day
// began.
func (l *LiveFills) Observe(partition int, record []byte, isImported func() bool) (keepsOrder bool) {
	return l.IsAmendment(record) || l.order.observe(partition, record, isImported)
}

// Latest returns a time that no fill so far exceeds.
func (l *LiveFills) Latest() int64 { return l.order.latest }

// Trades passes each party's side of a fill to visit.
func (l *LiveFills) Trades(record []byte, visit func(account, instrument uint64, px, qty, fee int64)) error {
	a, rows := l.accounts, l.rows.load(record)
	if a.makerCodes != nil && uint64(rows.vals[a.maker][0]) >= uint64(len(a.makerCodes)) {
		return fmt.Errorf("%w: record %d has a maker without a name", ErrInvalid, schema.Seq(record))
	}
	err := a.add(rows)
	a.holdings.TakeTrades(visit)
	return err
}

// Key returns the position of a record with one party.
func (l *LiveFills) Key(record []byte) (account, instrument uint64) {
	a, rows := l.accounts, l.rows.load(record)
	if a.instrument >= 0 {
		instrument = uint64(rows.vals[a.instrument][0])
	}
	return uint64(rows.vals[3][0] & a.takerMask), instrument
}

// Resume continues a position, which must have its lots. nil stands for a new position.
func (l *LiveFills) Resume(p *Position) *LivePosition {
	a := l.accounts
	var totals lots.Totals
	var open []lots.Lot
	var fees lots.FeeTotals
	if p != nil { // Positions has made it from the same fields, so it fits them
		totals, open, _ = a.inUnits(p)
	}
	if p != nil && a.fees != nil {
		fees, _ = a.feesInUnits(p)
	}
	running := lots.Resume(a.rules.IsFIFO, totals, open)
	if a.fees != nil {
		running.OpenFees(fees, a.fees.factor, l.feeMemory)
	}
	return running
}

// Describe returns a position without its lots.
func (l *LiveFills) Describe(account, instrument uint64, p *LivePosition) Position {
	described := l.accounts.positionOf(account, instrument, p.Totals())
	if b := l.accounts.fees; b != nil {
		paid, realised, open := p.Fees()
		described.Fees = &Fees{Paid: intValue(paid, b.scale), Realised: intValue(realised, b.scale),
			Open: intValue(open, b.scale)}
	}
	return described
}
