package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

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
	Reordered int   // positions whose fills were not stored in time order, and were sorted
	Tolerated int   // other positions with fills that are late within PositionOptions.Tolerance
}

// A timedLeg is a trade from the view of one party.
type timedLeg struct {
	account, instrument, px, qty int64
	ts                           int64
	rank                         int64 // orders equal times; negative where the newest records are first
}

// A holdingTimes is what is known about the order of one holding's fills.
type holdingTimes struct {
	opened, last int64 // the latest time in the opening, and the time at which the last fill counts
	inOpening    bool
	seen         bool
	unsorted     bool
	tolerated    bool
}

// countsAt returns the time at which the holding's next fill counts. One that is late within the
// tolerance keeps its place.
func (h *holdingTimes) countsAt(l timedLeg, tolerance uint64) int64 {
	last := h.last
	if !h.seen {
		last = h.opened
	}
	if (h.seen || h.inOpening) && l.rank > 0 && l.ts < last && uint64(last-l.ts) <= tolerance {
		h.tolerated = true
		return last
	}
	return l.ts
}

// A reordering books the fills of some holdings by time. Only those fills are held in memory.
type reordering struct {
	*positionRun
	line      *timeline
	keys      *keytable.Table
	holdings  []holdingTimes
	unsorted  int
	tolerance uint64 // in the stream's unit
}

// inTimeOrder returns a, which was booked by sequence number, or else accounts that are booked by time.
func (p *positionRun) inTimeOrder(ctx context.Context, a *accounts, line *timeline) (*accounts, error) {
	r := &reordering{positionRun: p, line: line, keys: keytable.New(2, nil, a.mem)}
	r.tolerance = uint64(max(p.o.Tolerance, 0) / (time.Second / time.Duration(p.q.s.Unit().PerSecond())))
	if err := line.end(); err != nil {
		return nil, err
	}
	overlaps, err := r.readOpening(ctx, a)
	if err == nil && (overlaps || line.unsorted) {
		err = r.eachLeg(ctx, a, r.check)
	}
	if err == nil && r.unsorted > 0 {
		a, err = r.book(ctx)
	}
	if err == nil && p.o.Order != nil {
		order := FillOrder{Latest: line.latest, Reordered: r.unsorted}
		for _, h := range r.holdings {
			if h.tolerated && !h.unsorted {
				order.Tolerated++
			}
		}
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
	harmless := uint64(o.Latest-earliest) <= r.tolerance && !r.line.anyFalling()
	for i, v := range r.q.snapshots() {
		included := func(p Pred) *Query {
			return From(v).Workers(r.q.workers).Within(a.mem).Seqs(0, o.end(i)).Where(And(r.q.pred, p)).
				OnMissing(func(*stream.DroppedError) {})
		}
		err := included(Gt("ts", earliest)).eachRows(ctx, r.fields, func(run *Rows) error {
			overlaps = true
			return a.timedLegs(run, func(int) bool { return false }, 0, r.noteOpened)
		})
		if err == nil && o.Latest != 0 && !harmless && v.Oldest() > v.First() {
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
	if err != nil {
		return err
	}
	switch l.ts = h.countsAt(l, r.tolerance); {
	case h.inOpening && l.ts < h.opened:
		return fmt.Errorf("%w of the same position than record %d", ErrOpeningLate, seq)
	case h.seen && !h.unsorted && (l.ts < h.last || l.ts == h.last && l.rank < 0 && !r.line.doubtful()):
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
	for i := range r.holdings {
		r.holdings[i].seen = false
	}
	var held []timedLeg
	err = r.eachLeg(ctx, a, func(_ stream.Seq, l timedLeg) error {
		h, err := r.holding(l)
		if err != nil || !h.unsorted {
			return cmp.Or(err, a.addLeg(l))
		}
		l.ts = h.countsAt(l, r.tolerance)
		h.last, h.seen = l.ts, true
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
	q, falling, count := *r.all, r.line.replay(), int64(0)
	if q.missing != nil {
		q.OnMissing(func(*stream.DroppedError) {})
	}
	return q.eachRows(ctx, r.fields, func(run *Rows) error {
		first := count
		count += int64(run.Len())
		return a.timedLegs(run, falling, first, visit)
	})
}

// timedLegs visits the legs of a run, which follows count other records.
func (a *accounts) timedLegs(r *Rows, falling func(snapshot int) bool, count int64,
	visit func(stream.Seq, timedLeg) error) error {
	makers, err := a.makersOf(r)
	for i := 0; i < r.Len() && err == nil; i++ {
		l := timedLeg{account: r.vals[3][i], px: r.vals[0][i], ts: r.vals[a.time][i], rank: count + int64(i) + 1}
		if falling(r.Stream(i)) {
			l.rank = -l.rank
		}
		if a.instrument >= 0 {
			l.instrument = r.vals[a.instrument][i]
		}
		if l.qty, err = a.signedQuantity(r, i); l.qty == 0 {
			continue
		}
		if l.account != 0 || a.legs.own {
			err = visit(r.Seq(i), l)
		}
		if err == nil && makers != nil && makers[i] != 0 {
			l.account, l.qty = makers[i], -l.qty
			err = visit(r.Seq(i), l)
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
