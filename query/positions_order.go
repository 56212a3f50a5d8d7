package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/budget"
	"example.com/ledger/internal/keytable"
	"example.com/ledger/stream"
)

// ErrOpeningLate means that a fill after an Opening is earlier in time than one that the opening
// includes in the same position. Use an earlier opening, or none.
var ErrOpeningLate = errors.New("query: the opening includes later fills")

// FillOrder describes the times of the fills that Positions has read.
type FillOrder struct {
	Latest    int64 // the highest ts, or Opening.Latest if that is higher
	Reordered int   // positions whose fills were not stored in time order
}

// A timeline follows the direction of time in each snapshot.
type timeline struct {
	earliest, latest int64
	last             int64
	unsorted         bool
	trends           []trend
}

// A trend is the direction of time in one snapshot.
type trend struct {
	last    int64
	begun   bool
	balance int  // steps forward minus steps back
	falling bool // the records are newest first here
	against int  // consecutive steps against falling
}

// turnSteps is the number of consecutive steps that show a change of direction, and not a late record.
const turnSteps = 3

func newTimeline(snapshots int) *timeline {
	return &timeline{earliest: math.MaxInt64, latest: math.MinInt64, last: math.MinInt64,
		trends: make([]trend, snapshots)}
}

func (t *timeline) observe(r *tradeRun, times []int64) {
	for i, ts := range times {
		t.earliest, t.latest = min(t.earliest, ts), max(t.latest, ts)
		t.unsorted, t.last = t.unsorted || ts < t.last, ts
		trend := &t.trends[r.rows.Stream(r.first+i)]
		if trend.begun {
			trend.balance += cmp.Compare(ts, trend.last)
		}
		trend.last, trend.begun = ts, true
	}
}

// restart returns trends for another pass, which start in each snapshot's main direction.
func (t *timeline) restart() []trend {
	trends := make([]trend, len(t.trends))
	for i := range trends {
		trends[i].falling = t.trends[i].balance < 0
	}
	return trends
}

// step moves to the next record, and reports whether records with its time are stored newest first.
func (t *trend) step(ts int64) bool {
	if t.begun && ts != t.last {
		if t.against++; ts < t.last == t.falling {
			t.against = 0
		} else if t.against == turnSteps {
			t.falling, t.against = !t.falling, 0
		}
	}
	t.last, t.begun = ts, true
	return t.falling
}

// A timedLeg is a trade from the view of one party.
type timedLeg struct {
	account, instrument, px, qty int64
	ts                           int64
	rank                         int64 // orders equal times
}

// A holdingTimes is what is known about the order of one holding's fills.
type holdingTimes struct {
	opened, last int64 // the latest time in the opening, and since
	inOpening    bool
	seen         bool
	unsorted     bool
}

// A reordering books the fills of some holdings by time. Only those fills are held in memory.
type reordering struct {
	*positionRun
	line     *timeline
	keys     *keytable.Table
	holdings []holdingTimes
	unsorted int
}

// inTimeOrder returns a, which was booked by sequence number, or else accounts that are booked by time.
func (p *positionRun) inTimeOrder(ctx context.Context, a *accounts, line *timeline) (*accounts, error) {
	r := &reordering{positionRun: p, line: line, keys: keytable.New(2, nil, a.mem)}
	overlaps, err := r.readOpening(ctx, a)
	if err == nil && (overlaps || line.unsorted) {
		err = r.eachLeg(ctx, a, r.check)
	}
	if err == nil && r.unsorted > 0 {
		a, err = r.book(ctx)
	}
	if err == nil && p.o.Order != nil {
		order := FillOrder{line.latest, r.unsorted}
		if p.o.Opening != nil && p.o.Opening.Latest != 0 {
			order.Latest = max(order.Latest, p.o.Opening.Latest)
		} else if line.earliest > line.latest {
			order.Latest = 0
		}
		*p.o.Order = order
	}
	return a, err
}

// readOpening notes the fills of the opening that are later than the earliest new one.
func (r *reordering) readOpening(ctx context.Context, a *accounts) (overlaps bool, err error) {
	o, earliest := r.o.Opening, r.line.earliest
	if o == nil || earliest > r.line.latest || o.Latest != 0 && o.Latest <= earliest {
		return false, nil
	}
	for i, v := range r.q.snapshots() {
		included := func(p Pred) *Query {
			return From(v).Within(a.mem).Seqs(0, o.end(i)).Where(And(r.q.pred, p)).
				OnMissing(func(*stream.DroppedError) {})
		}
		err := new(tradeEdits).replay(ctx, included(Gt("ts", earliest)), r.fields, func(run *tradeRun) error {
			overlaps = true
			return a.timedLegs(run, make([]trend, 1), 0, r.noteOpened)
		})
		if err == nil && o.Latest != 0 && v.Oldest() > v.First() {
			err = checkSurvives(ctx, included(Le("ts", earliest)))
		}
		if err != nil {
			return false, err
		}
	}
	return overlaps, nil
}

// checkSurvives fails if q selects nothing, because the dropped records may then be later too.
func checkSurvives(ctx context.Context, q *Query) error {
	for _, err := range q.Reverse().Limit(1).Rows(ctx, "ts") {
		return err
	}
	return fmt.Errorf("%w, and their records have been dropped", ErrOpeningLate)
}

func (r *reordering) noteOpened(_ stream.Seq, l timedLeg) error {
	r.line.latest = max(r.line.latest, l.ts)
	h, err := r.holding(l)
	if err == nil && (!h.inOpening || l.ts > h.opened) {
		h.opened, h.inOpening = l.ts, true
	}
	return err
}

func (r *reordering) holding(l timedLeg) (_ *holdingTimes, err error) {
	var id [1]uint32
	if err := r.keys.Insert([][]uint64{{uint64(l.account)}, {uint64(l.instrument)}}, id[:]); err != nil {
		return nil, err
	}
	if int(id[0]) == len(r.holdings) {
		if r.holdings, err = budget.Grow(r.q.budget, r.holdings, 1); err != nil {
			return nil, err
		}
		r.holdings = append(r.holdings, holdingTimes{})
	}
	return &r.holdings[id[0]], nil
}

// check marks the holding of a leg that is out of order.
func (r *reordering) check(seq stream.Seq, l timedLeg) error {
	h, err := r.holding(l)
	switch {
	case err != nil:
		return err
	case h.inOpening && l.ts < h.opened:
		return fmt.Errorf("%w of the same position than record %d", ErrOpeningLate, seq)
	case h.seen && !h.unsorted && (l.ts < h.last || l.ts == h.last && l.rank < 0):
		h.unsorted = true
		r.unsorted++
	}
	h.last, h.seen = l.ts, true
	return nil
}

// book replays the fills again, and holds back those of unsorted holdings until the end.
func (r *reordering) book(ctx context.Context) (*accounts, error) {
	a, err := r.newAccounts()
	if err != nil {
		return nil, err
	}
	var held []timedLeg
	err = r.eachLeg(ctx, a, func(_ stream.Seq, l timedLeg) error {
		h, err := r.holding(l)
		if err != nil || !h.unsorted {
			return cmp.Or(err, a.addLeg(l))
		}
		if held, err = budget.Grow(a.mem, held, 1); err == nil {
			held = append(held, l)
		}
		return err
	})
	slices.SortStableFunc(held, func(x, y timedLeg) int {
		return cmp.Or(cmp.Compare(x.ts, y.ts), cmp.Compare(x.rank, y.rank))
	})
	for i := 0; i < len(held) && err == nil; i++ {
		err = a.addLeg(held[i])
	}
	return a, err
}

// eachLeg reads the fills again. The first pass has reported what is missing.
func (r *reordering) eachLeg(ctx context.Context, a *accounts, visit func(stream.Seq, timedLeg) error) error {
	q, trends, count := *r.all, r.line.restart(), int64(0)
	if q.missing != nil {
		q.OnMissing(func(*stream.DroppedError) {})
	}
	return r.edits.replay(ctx, &q, r.fields, func(run *tradeRun) error {
		first := count
		count += int64(len(run.cols[0]))
		return a.timedLegs(run, trends, first, visit)
	})
}

// timedLegs visits the legs of a run, which follows count other records.
func (a *accounts) timedLegs(r *tradeRun, trends []trend, count int64, visit func(stream.Seq, timedLeg) error) error {
	makers, err := a.makersOf(r)
	for i := 0; i < len(r.cols[0]) && err == nil; i++ {
		l := timedLeg{account: r.cols[3][i], px: r.cols[0][i], ts: r.cols[a.time][i], rank: count + int64(i) + 1}
		if trends[r.rows.Stream(r.first+i)].step(l.ts) {
			l.rank = -l.rank
		}
		if a.instrument >= 0 {
			l.instrument = r.cols[a.instrument][i]
		}
		if l.qty, err = a.signedQuantity(r, i); l.qty == 0 {
			continue
		}
		if l.account != 0 {
			err = visit(r.seq(i), l)
		}
		if err == nil && makers != nil && makers[i] != 0 {
			l.account, l.qty = makers[i], -l.qty
			err = visit(r.seq(i), l)
		}
	}
	return err
}

func (a *accounts) addLeg(l timedLeg) error {
	if a.legs.add(l.account, l.instrument, l.px, l.qty); a.legs.n == legsMax {
		return a.flush()
	}
	return nil
}
