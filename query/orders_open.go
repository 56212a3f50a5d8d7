package query

import (
	"context"
	"errors"

	"example.com/ledger/internal/budget"
)

// A list of open orders needs memory only for the open orders. The first pass forgets closed orders. The remaining
// orders are only candidates, because a late report of a forgotten order looks like a new order. The second pass
// replays the records with the candidates' IDs, by the same rule as a list of all orders.

const (
	// generationMost is how many orders begin between two evictions of closed orders. Orders with an event in the last
	// eighth of that interval stay, which absorbs most late reports.
	generationMost = 1 << 14
	// candidateBytes is the memory budget per candidate. Both passes together need at most half of that.
	candidateBytes = 8192
	candidatesMost = 1 << 18
	// searchesMax bounds the scans for the earlier IDs of a candidate. After that many scans, the candidate's start
	// counts as missing.
	searchesMax = 8
	soughtBytes = 256 // the memory for an ID in a condition
)

// A forgetting is the state of a pass that forgets orders.
type forgetting struct {
	roomUntil  uint32 // the count of orders at which the pass forgets orders again
	isMarked   bool   // markIdle has been set for the next eviction
	checkAt    uint32 // the count of candidates at which the first pass checks them
	forgotten  int
	candidates *candidates // in the second pass
}

// candidates are orders of the first pass.
type candidates struct {
	firsts map[recordPlace]candidate // by the first record of each
	names  [2]map[string]bool        // the words of their IDs: see orderTable.nameTables
}

type candidate struct {
	number int
	notes  orderNotes // the notes that a replay of only its IDs would miss
}

// findOpen returns a run that has at least the orders which are not closed.
func (r *orderRun) findOpen(ctx context.Context) (*orderRun, error) {
	starts, err := r.divideTime(ctx)
	if err != nil {
		return nil, err
	}
	found, isComplete, err := r.findOpenIn(ctx, starts)
	switch {
	case len(starts) == 1:
		return found, err
	case errors.Is(err, budget.ErrExceeded): // the periods can need their most memory at the same time
	case err == nil && !isComplete: // an order has changed its IDs very often after its period
		found.mem.Reset()
	default:
		return found, err
	}
	found, _, err = r.findOpenIn(ctx, starts[:1])
	return found, err
}

// findOpenIn is findOpen with a first pass for each period in starts. It reports whether it has found all IDs.
func (r *orderRun) findOpenIn(ctx context.Context, starts []int64) (*orderRun, bool, error) {
	firsts, err := r.firstPasses(ctx, starts)
	if err != nil {
		for _, f := range firsts {
			if f != nil {
				f.mem.Reset()
			}
		}
		return nil, false, err
	}
	if f := firsts[0]; len(firsts) == 1 && f.forgetting.forgotten == 0 && f.fillCounts.strays == 0 {
		return f, true, nil
	}
	counts := firsts[0].fillCounts
	counts.strays += len(firsts[0].strays)
	c, err := candidatesOf(firsts)
	if err != nil {
		return nil, false, err
	}
	overruled := 0
	for _, f := range firsts {
		overruled += f.overruled
	}
	if c == nil {
		all, err := r.pass(ctx, (*orderRun).silenceGaps)
		return all, true, err
	}
	for search := 1; ; search++ {
		second, err := r.replayCandidates(ctx, c)
		if err != nil {
			second.mem.Reset()
			return nil, false, err
		}
		// An order that has ended only in this pass may have absorbed the records of another order. A search for that
		// order's IDs would separate the two.
		mayBeOpen := func(s *orderState) bool {
			_, wasBegun := c.firsts[second.firsts[s.number]]
			return s.isCandidate() && (s.ending == 0 || wasBegun)
		}
		if isComplete := !c.addNames(&second.orderTable, mayBeOpen); isComplete || search == searchesMax {
			for s := range second.all {
				s.isSelected = s.isSelected && s.isCandidate()
			}
			second.strays, second.fillCounts, second.overruled = nil, counts, overruled
			return second, isComplete, nil
		}
		second.mem.Reset()
	}
}

// candidatesOf frees the first passes, and returns their orders that are not closed. It returns nil if most orders are
// not closed, because a search for their IDs would cost more than keeping all.
func candidatesOf(firsts []*orderRun) (c *candidates, _ error) {
	excess := 0
	for _, f := range firsts {
		if err := f.forget(func(s *orderState) bool { return !f.isClosed(s) }); err != nil {
			return nil, err
		}
		excess += int(f.count) - f.forgetting.forgotten
	}
	if excess <= 0 {
		c = newCandidates()
	}
	for _, f := range firsts {
		if c != nil {
			c.add(&f.orderTable, func(*orderState) bool { return true })
		}
		f.mem.Reset()
	}
	return c, nil
}

// softLimit returns the memory that a pass plans with.
func (r *orderRun) softLimit() int64 { return r.mem.Limit() / max(1, r.periods) }

func (r *orderRun) generation() uint32 {
	return uint32(min(max(r.softLimit()/(2*candidateBytes), 1), generationMost))
}

func (s *orderState) isCandidate() bool { return s.more != nil && len(s.more.events) > 0 }

// markIdle marks all orders as idle shortly before an eviction. An event clears the mark, and so keeps its order.
func (r *orderRun) markIdle() {
	f := r.forgetting
	if f == nil || f.isMarked || r.count+r.generation()/8 < f.roomUntil {
		return
	}
	for s := range r.all {
		s.notes |= markIdle
	}
	f.isMarked = true
}

// makeRoom lets a pass forget orders. The caller must hold no event but the waiting fills, because IDs are renumbered.
func (r *orderRun) makeRoom(ctx context.Context) error {
	f := r.forgetting
	if f == nil || !f.isMarked || r.count < f.roomUntil {
		r.markIdle()
		return nil
	}
	if err := r.retryStrays(ctx); err != nil {
		return err
	}
	var err error
	if f.candidates != nil {
		err = r.forgetNamesakes(f.candidates)
	} else {
		err = r.forgetClosed(ctx)
	}
	f.roomUntil, f.isMarked = r.count+max(r.generation(), r.count/4), false
	return err
}

// forgetClosed forgets the closed orders that have had no event since they were marked.
func (r *orderRun) forgetClosed(ctx context.Context) error {
	f, idle := r.forgetting, uint32(0)
	r.fillCounts.strays += len(r.strays)
	r.strays = r.strays[:0]
	err := r.forget(func(s *orderState) bool {
		if s.notes&markIdle == 0 {
			return true
		}
		if r.isClosed(s) {
			return false
		}
		idle++
		return true
	})
	if err != nil || idle < f.checkAt || int(r.count) > f.forgotten {
		return err
	}
	before := r.count
	err = r.forgetLateReports(ctx)
	f.checkAt = max(f.checkAt, 2*(idle-(before-r.count)))
	return err
}

// forgetLateReports forgets the candidates that belong to closed orders, so that they do not accumulate.
func (r *orderRun) forgetLateReports(ctx context.Context) error {
	c := newCandidates()
	c.add(&r.orderTable, func(s *orderState) bool { return s.notes&markIdle != 0 })
	check, err := r.prepared.replayCandidates(ctx, c)
	defer check.mem.Reset()
	if err != nil {
		return err
	}
	isLate := make([]bool, r.count+1)
	for s := range check.all {
		if !s.isCandidate() || !check.isClosed(s) {
			continue
		}
		for _, number := range s.more.events {
			// The candidate that began the order stays, or its further reports would become candidates.
			isLate[number] = r.firsts[number] != check.firsts[s.number]
			if isLate[number] {
				r.states.at(uint32(number)).notes |= s.notes & noteOverruled
			}
		}
	}
	return r.forget(func(s *orderState) bool { return !isLate[s.number] })
}

// forgetNamesakes forgets the orders that had the ID of a candidate on other days, once no record can reach them by
// that ID.
func (r *orderRun) forgetNamesakes(c *candidates) error {
	isReached := make([]bool, r.count+1)
	isSought := func(table int, id nameID) bool { return c.names[table][r.nameTables()[table].keyOf(id)] }
	r.eachOwnedName(func(table int, id nameID, s *orderState) {
		isReached[s.number] = isReached[s.number] || isSought(table, id)
	})
	for name, owner := range r.shared {
		s, day := r.resolve(owner)
		if s == nil {
			continue
		}
		mayReturn := !s.isOver() && isSought(name.table, name.id) // its next report would otherwise join a candidate
		if day == r.today || mayReturn {
			isReached[s.number] = true
		}
	}
	return r.forget(func(s *orderState) bool { return isReached[s.number] || s.isCandidate() })
}

// forget keeps only some orders, and renumbers them.
func (r *orderRun) forget(keep func(*orderState) bool) error {
	before := r.count
	keepOrCount := func(s *orderState) bool {
		isKept := keep(s)
		if !isKept && s.notes&noteOverruled != 0 {
			r.countOverruled(r.settled(s))
		}
		return isKept
	}
	err := r.keepOnly(keepOrCount, r.waiting, r.strays)
	r.forgetting.forgotten += int(before - r.count)
	return err
}

// isClosed reports whether an order would be closed if the records ended here.
func (r *orderRun) isClosed(s *orderState) bool {
	if s.notes&markUnsureID != 0 && r.forgetting.candidates == nil { // its end may be that of a forgotten order
		return false
	}
	if r.isReports && s.more == nil && s.isOver() && s.notes&noteUnclear == 0 {
		return true
	}
	_, open := r.statusOf(r.settled(s))
	return open == 0
}

// settled returns an order as it would be if the records ended here. The result is valid until the next call.
func (r *orderRun) settled(s *orderState) *orderState {
	r.preview.state = *s
	if s.more != nil {
		r.preview.more = *s.more
		r.preview.state.more = &r.preview.more
	}
	r.settle(&r.preview.state, r.today)
	return &r.preview.state
}

func newCandidates() *candidates {
	return &candidates{firsts: map[recordPlace]candidate{}, names: [2]map[string]bool{{}, {}}}
}

func (c *candidates) add(t *orderTable, isWanted func(*orderState) bool) {
	for s := range t.all {
		if isWanted(s) {
			c.firsts[t.firsts[s.number]] = candidate{int(s.number), s.notes & noteNamesake}
		}
	}
	c.addNames(t, isWanted)
}

// addNames adds all IDs of some orders, and reports whether any ID is new.
func (c *candidates) addNames(t *orderTable, isWanted func(*orderState) bool) bool {
	before, tables := len(c.names[0])+len(c.names[1]), t.nameTables()
	add := func(table int, id nameID, s *orderState) {
		if id != 0 && isWanted(s) {
			c.names[table][tables[table].keyOf(id)] = true
		}
	}
	t.eachOwnedName(add)
	for s := range t.all {
		s.eachName(func(table int, id *nameID) { add(table, *id, s) })
	}
	return len(c.names[0])+len(c.names[1]) > before
}

// replayCandidates is the second pass.
func (r *orderRun) replayCandidates(ctx context.Context, c *candidates) (*orderRun, error) {
	return r.pass(ctx, func(f *orderRun) error {
		f.keepsHistory, f.knowsRivals = true, true
		f.forgetting = &forgetting{roomUntil: f.generation(), candidates: c}
		if err := f.mem.Reserve(int64(len(c.names[0])+len(c.names[1])) * soughtBytes); err != nil {
			return err
		}
		named := f.own.naming(c)
		if f.fills != nil {
			ofFills, err := f.fillsOf(ctx, c, named)
			if err != nil {
				return err
			}
			f.fills.q.Where(ofFills)
		}
		f.own.q.Where(f.withClears(named))
		return f.silenceGaps()
	})
}

// silenceGaps stops a later pass from reporting dropped records, which the first pass has already reported.
func (r *orderRun) silenceGaps() error {
	r.own.onMissing = nil
	if r.fills != nil {
		r.fills.onMissing = nil
	}
	return nil
}
