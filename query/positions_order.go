package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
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
	Reversed  int   // reordered positions with equal times that count in reverse, because they seem stored newest first
}

// selectedTimes describes the times of the fills that a query selects, in the order of its first pass.
type selectedTimes struct {
	earliest, latest int64
	unsorted, tied   bool
}

var noTimes = selectedTimes{earliest: math.MaxInt64, latest: math.MinInt64}

func (s *selectedTimes) observe(times []int64) {
	for _, ts := range times {
		s.unsorted = s.unsorted || ts < s.latest
		s.tied = s.tied || ts == s.latest
		s.earliest, s.latest = min(s.earliest, ts), max(s.latest, ts)
	}
}

func (s *selectedTimes) isEmpty() bool { return s.earliest > s.latest }

// A legOrder is where a leg counts among those of its holding. It does not depend on any other holding.
type legOrder struct {
	ts       int64
	rank     stream.Seq // see timeline.rank
	snapshot int32
	falling  bool
}

func (o legOrder) compare(other legOrder) int {
	return cmp.Or(cmp.Compare(o.ts, other.ts), cmp.Compare(o.snapshot, other.snapshot), cmp.Compare(o.rank, other.rank))
}

// A timedLeg is a trade from the view of one party.
type timedLeg struct {
	account, instrument, px, qty, fee int64
	legOrder
}

// A holdingTimes is what is known about the order of a holding's fills in one snapshot.
type holdingTimes struct {
	opened          legOrder // the last fill of the opening
	last            int64    // the time at which the last fill counts
	inOpening, seen bool

	// The entry of snapshot 0 has these for the whole holding.
	previous                              legOrder
	lastOpened                            int64
	hasPrevious, hasOpened                bool
	unsorted, tolerated, reversesTiedLegs bool
}

// A reordering books the fills of some holdings by time. Only those fills are held in memory.
type reordering struct {
	*positionRun
	times     selectedTimes
	line      *timeline
	keys      *keytable.Table
	holdings  []holdingTimes
	unsorted  int
	tolerance uint64 // in the stream's unit
	newest    int64  // the latest time that check has seen
	delay     uint64 // the most by which a fill is older than one that is stored before it

	// Buffers of holding, which would otherwise allocate them for each leg.
	key [3][2]uint64
	ids [2]uint32
}

// inTimeOrder returns a, which was booked by sequence number, or else accounts that are booked by time.
func (p *positionRun) inTimeOrder(ctx context.Context, a *accounts, times selectedTimes) (*accounts, error) {
	r := &reordering{positionRun: p, times: times, line: p.newTimeline(), keys: keytable.New(3, nil, a.mem),
		newest: math.MinInt64}
	r.tolerance = uint64(max(p.o.Tolerance, 0) / (time.Second / time.Duration(p.q.s.Unit().PerSecond())))
	directionMatters := times.unsorted || times.tied || p.o.Opening != nil
	runsForward := p.continuesHead || (p.q.env.Head != nil && p.q.env.Head.RunsForward)
	if directionMatters && !times.isEmpty() && !runsForward {
		if err := r.line.judge(ctx, times.earliest, times.latest, p.q.env.FileEnds); err != nil {
			return nil, err
		}
	}
	overlaps, err := r.readOpening(ctx, a)
	if err == nil && (overlaps || times.unsorted || r.line.anyFalling()) {
		err = r.eachLeg(ctx, a, r.check)
	}
	if err == nil && r.unsorted > 0 {
		a, err = r.book(ctx)
	}
	if err == nil && p.o.Order != nil {
		*p.o.Order = r.describe()
	}
	return a, err
}

func (p *positionRun) amendmentMode() AmendmentMode {
	return cmp.Or(p.o.Amendments, p.q.pending, new(AmendmentOptions)).Mode
}

func (p *positionRun) newTimeline() *timeline {
	mode := p.amendmentMode()
	line := p.q.newTimeline(mode != IgnoreAmendments && (p.q.holdsExecutions() || p.q.applies(mode)))
	if p.empty.instrument >= 0 {
		line.symbol = p.fields[p.empty.instrument]
	}
	return line
}

// ranksTies reports whether a new fill counts before an equally old fill of the opening, if its partition comes first.
func (p *positionRun) ranksTies() bool { return p.continuesHead && len(p.q.snapshots()) > 1 }

func (r *reordering) describe() FillOrder {
	order := FillOrder{Latest: r.times.latest, Reordered: r.unsorted}
	for _, h := range r.holdings {
		if h.tolerated && !h.unsorted {
			order.Tolerated++
		}
		if h.reversesTiedLegs {
			order.Reversed++
		}
	}
	if r.o.Opening != nil && r.o.Opening.Latest != 0 {
		order.Latest = max(order.Latest, r.o.Opening.Latest)
	} else if r.times.isEmpty() {
		order.Latest = 0
	}
	return order
}

// readOpening notes the fills of the opening that may count after the earliest new one.
func (r *reordering) readOpening(ctx context.Context, a *accounts) (overlaps bool, err error) {
	o, earliest := r.o.Opening, r.times.earliest
	if o == nil || r.times.isEmpty() {
		return false, nil
	}
	later := Gt("ts", earliest)
	if r.line.anyFalling() || r.ranksTies() { // the opening may end among equal times that count in reverse
		later = Ge("ts", earliest)
	} else if o.Latest == earliest && o.Latest != 0 {
		return false, nil
	}
	if o.Latest != 0 && o.Latest < earliest {
		return false, nil
	}
	withinTolerance := uint64(o.Latest-earliest) <= r.tolerance && !r.line.anyFalling()
	harmless, goneUntil := withinTolerance || o.Latest == earliest, int64(math.MinInt64)
	for i, v := range r.q.snapshots() {
		included := From(v).Workers(r.q.workers).Within(a.mem).Seqs(0, o.ends().end(i)).Where(And(r.q.pred, later))
		included.edits = r.all.edits // the report of a bust is no fill
		err := included.OnMissing(func(*stream.DroppedError) {}).eachRows(ctx, r.fields, func(run *Rows) error {
			overlaps = true
			return r.timedLegs(a, run, func(int) int { return i }, r.noteOpened)
		})
		if err != nil {
			return false, err
		}
		if o.Latest != 0 && !harmless {
			goneUntil = max(goneUntil, min(o.Latest, v.GoneUntil(0)))
		}
	}
	if goneUntil <= earliest {
		return overlaps, nil
	}
	return true, r.noteDropped(a, goneUntil)
}

// noteDropped lets each position of the opening that has traded end with a fill at the dropped records' last time.
func (r *reordering) noteDropped(a *accounts, goneUntil int64) error {
	for p := range r.o.Opening.All {
		if p.Trades == 0 {
			continue
		}
		if a.makerOnly(p.Account) {
			p.Account = a.makerCodes.of(p.Account - MakerAccounts)
		}
		h, _, err := r.holding(timedLeg{account: int64(p.Account), instrument: int64(p.Instrument)})
		if err != nil {
			return err
		}
		if !h.hasOpened || h.lastOpened < goneUntil {
			h.lastOpened, h.hasOpened = goneUntil, true
		}
	}
	return nil
}

func (r *reordering) noteOpened(_ stream.Seq, l timedLeg) error {
	r.times.latest = max(r.times.latest, l.ts)
	whole, own, err := r.holding(l)
	if err != nil {
		return err
	}
	if !own.inOpening || l.compare(own.opened) > 0 {
		own.opened, own.inOpening = l.legOrder, true
	}
	if !whole.hasOpened || l.ts > whole.lastOpened {
		whole.lastOpened, whole.hasOpened = l.ts, true
	}
	return nil
}

// holding returns the entries of a leg's holding: for all snapshots, and for that of the leg.
func (r *reordering) holding(l timedLeg) (whole, own *holdingTimes, err error) {
	key, ids, n := &r.key, &r.ids, 1+min(1, l.snapshot)
	key[0] = [2]uint64{uint64(l.account), uint64(l.account)}
	key[1] = [2]uint64{uint64(l.instrument), uint64(l.instrument)}
	key[2] = [2]uint64{0, uint64(l.snapshot)}
	if err := r.keys.Insert([][]uint64{key[0][:n], key[1][:n], key[2][:n]}, ids[:n]); err != nil {
		return nil, nil, err
	}
	for len(r.holdings) < r.keys.Len() {
		if r.holdings, err = budget.Grow(r.q.budget, r.holdings, 1); err != nil {
			return nil, nil, err
		}
		r.holdings = append(r.holdings, holdingTimes{})
	}
	return &r.holdings[ids[0]], &r.holdings[ids[n-1]], nil
}

// advance returns the time at which the next fill of a holding in a snapshot counts. One that is late within the
// tolerance keeps its place.
func (h *holdingTimes) advance(l timedLeg, tolerance uint64) int64 {
	last, hasLast := h.last, h.seen
	if !h.seen {
		last, hasLast = h.opened.ts, h.inOpening
	}
	h.last, h.seen = l.ts, true
	if hasLast && !l.falling && l.ts < last && uint64(last-l.ts) <= tolerance {
		h.last = last
	}
	return h.last
}

// check flags the holding of a leg that is out of order.
func (r *reordering) check(seq stream.Seq, l timedLeg) error {
	h, own, err := r.holding(l)
	if err != nil {
		return err
	}
	stored := l.ts
	l.ts = own.advance(l, r.tolerance)
	r.newest = max(r.newest, l.ts)
	r.delay = max(r.delay, uint64(r.newest-l.ts))
	h.tolerated = h.tolerated || l.ts != stored
	precedesOwn := own.inOpening && l.compare(own.opened) < 0
	precedesOthers := h.hasOpened && (l.ts < h.lastOpened || (l.ts == h.lastOpened && r.ranksTies()))
	if precedesOwn || precedesOthers {
		late := Outdated{Stream: int(l.snapshot), Seq: seq, IsLate: true, Account: uint64(l.account),
			Instrument: uint64(l.instrument)}
		err := fmt.Errorf("%w of the same position than record %d", ErrOpeningLate, seq)
		if err := r.q.outdated(late, err); err != nil {
			return err
		}
	}
	if h.hasPrevious && l.compare(h.previous) < 0 {
		if !h.unsorted {
			r.unsorted++
		}
		h.unsorted = true
		isTied := l.falling && l.ts == h.previous.ts
		h.reversesTiedLegs = h.reversesTiedLegs || isTied
	}
	h.previous, h.hasPrevious = l.legOrder, true
	return nil
}

// book replays the fills again, and holds back those of unsorted holdings until no earlier one can follow.
func (r *reordering) book(ctx context.Context) (*accounts, error) {
	a, err := r.newAccounts()
	if err != nil {
		return nil, err
	}
	for i := range r.holdings {
		r.holdings[i].seen = false
	}
	const heldMin = 1 << 12
	var held []timedLeg
	newest, bookAt := int64(math.MinInt64), heldMin
	bookBefore := func(end int64) error {
		slices.SortStableFunc(held, func(x, y timedLeg) int { return x.compare(y.legOrder) })
		n := 0
		for ; n < len(held) && (held[n].ts < end || end == math.MaxInt64); n++ {
			if err := a.addLeg(held[n]); err != nil {
				return err
			}
		}
		held = slices.Delete(held, 0, n)
		bookAt = max(heldMin, 2*len(held))
		return nil
	}
	err = r.eachLeg(ctx, a, func(_ stream.Seq, l timedLeg) error {
		h, own, err := r.holding(l)
		if err != nil {
			return err
		}
		if !h.unsorted {
			return a.addLeg(l)
		}
		l.ts = own.advance(l, r.tolerance)
		if held, err = budget.Grow(a.mem, held, 1); err != nil {
			return err
		}
		held, newest = append(held, l), max(newest, l.ts)
		end := newest - int64(r.delay)
		if len(held) < bookAt || end > newest { // the second case is an overflow
			return nil
		}
		return bookBefore(end)
	})
	if err != nil {
		return nil, err
	}
	return a, bookBefore(math.MaxInt64)
}

// eachLeg reads the fills again. The first pass has reported what is missing.
func (r *reordering) eachLeg(ctx context.Context, a *accounts, visit func(stream.Seq, timedLeg) error) error {
	q := *r.all
	if q.missing != nil {
		q.OnMissing(func(*stream.DroppedError) {})
	}
	return q.eachRows(ctx, r.fields, func(run *Rows) error { return r.timedLegs(a, run, run.Stream, visit) })
}

// timedLegs visits the legs of a run.
func (r *reordering) timedLegs(a *accounts, run *Rows, snapshotOf func(i int) int,
	visit func(stream.Seq, timedLeg) error) error {
	makers, err := a.makersOf(run)
	sides := a.side.read(run)
	run.zeroNulls(0)
	a.fees.zeroNulls(run)
	for i := 0; i < run.Len() && err == nil; i++ {
		l := timedLeg{account: run.vals[3][i] & a.takerMask, px: run.vals[0][i], fee: a.fees.of(run, i)}
		l.ts, l.snapshot = run.vals[a.time][i], int32(snapshotOf(i))
		l.rank, l.falling = r.line.rank(int(l.snapshot), run.Seq(i))
		if a.instrument >= 0 {
			l.instrument = run.vals[a.instrument][i]
		}
		l.qty, err = a.signedQuantity(run, i, sides[i])
		if err != nil || (l.qty == 0 && !a.isOnlyFee(run, i)) {
			continue
		}
		hasTaker, hasMaker := a.partiesOf(l.account, makers, i)
		if hasTaker {
			err = visit(run.Seq(i), l)
		}
		if err == nil && hasMaker && l.qty != 0 {
			l.account, l.qty, l.fee = makers[i], -l.qty, 0
			err = visit(run.Seq(i), l)
		}
	}
	return err
}

func (a *accounts) addLeg(l timedLeg) error {
	if a.holdings.Add(l.account, l.instrument, l.px, l.qty, l.fee); a.holdings.IsFull() {
		return a.flush()
	}
	return nil
}
