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
	fields   []string
	accounts *accounts
	rows     recordRows
	day      dayCourse
	latest   int64
}

// A LivePosition is a Position that can take further trades.
type LivePosition = lots.Running

// LiveFills binds the options of Positions for later records of q's one snapshot.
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
	l := &LiveFills{fields: p.fields, day: dayCourse{minute: 60 * q.s.Unit().PerSecond(), day: math.MinInt64},
		latest: math.MinInt64}
	if l.accounts, err = p.newAccounts(); err != nil {
		return nil, err
	}
	if err := l.rows.bind(q, p.fields); err != nil {
		return nil, err
	}
	fields := []string{"ts"}
	if _, hasFlags := amendmentFlags(q.s); hasFlags {
		fields = append(fields, "flags")
	}
	return l, From(q.v).OnMissing(func(*stream.DroppedError) {}).eachRows(ctx, fields, func(rows *Rows) error {
		for i, ts := range rows.Bits(0) {
			if len(fields) == 1 || rows.vals[1][i]&amendmentBits == 0 {
				l.day.add(ts)
				l.latest = max(l.latest, ts)
			}
		}
		return nil
	})
}

// UseDictionary takes a newer dictionary, which has the same sides.
func (l *LiveFills) UseDictionary(d Dictionary) (err error) {
	a := l.accounts
	if a.maker >= 0 {
		a.mem.Release(int64(len(a.makerCodes)) * wordSize)
		a.makerCodes, err = mergeCodes(a.mem, d, l.fields[a.maker], l.fields[3])
	}
	return err
}

// Observe must get the time of every new record. It reports whether the record leaves the order of all fills with
// equal times as it is stored. isImported reports whether a file may have ended since the day began.
func (l *LiveFills) Observe(ts int64, isImported func() bool) (keepsOrder bool) {
	ranForward := l.day.runsForward()
	l.day.add(ts)
	l.latest = max(l.latest, ts)
	return ranForward && l.day.runsForward() && (l.day.back == 0 || !isImported())
}

// Latest returns the latest time of any record so far, other than an amendment.
func (l *LiveFills) Latest() int64 { return l.latest }

// Trades passes each party's side of a fill to visit.
func (l *LiveFills) Trades(record []byte, visit func(account, instrument uint64, px, qty int64)) error {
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
	if p == nil {
		return lots.Resume(l.accounts.rules.IsFIFO, lots.Totals{}, nil)
	}
	totals, open, _ := l.accounts.inUnits(p) // Positions has made it from the same fields
	return lots.Resume(l.accounts.rules.IsFIFO, totals, open)
}

// Describe returns a position without its lots.
func (l *LiveFills) Describe(account, instrument uint64, p *LivePosition) Position {
	return l.accounts.positionOf(account, instrument, p.Totals())
}

// A dayCourse follows the times of the last day that a timeline would read. While that day has more steps forward than
// back, and no certain stretch, none of its records changes the timeline's verdict on any day.
type dayCourse struct {
	minute, day, last int64
	balance           int
	back, longBack    int // since the last step forward
	hasCertainStretch bool
}

func (d *dayCourse) runsForward() bool { return d.balance > 0 && !d.hasCertainStretch }

func (d *dayCourse) add(ts int64) {
	switch day := (&timeline{minute: d.minute}).dayOf(ts); {
	case day != d.day:
		*d = dayCourse{minute: d.minute, day: day}
	case ts > d.last:
		d.balance, d.back, d.longBack = d.balance+1, 0, 0
	case ts < d.last:
		d.balance, d.back = d.balance-1, d.back+1
		if d.last-ts > d.minute {
			d.longBack++
		}
		d.hasCertainStretch = d.hasCertainStretch || d.back >= certainSteps || d.longBack >= certainLongSteps
	}
	d.last = ts
}
