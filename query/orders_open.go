package query

import (
	"context"
	"errors"

	"example.com/ledger/internal/base/budget"
)

// Open orders are listed in two passes, so that closed orders need not stay in memory. The first pass evicts orders as
// they close. The remaining orders are only candidates, because a late report of an evicted order looks like a new
// order. The second pass replays all records with the candidates' IDs, to find out which are really open.

const (
	// generationMost caps orderRun.generation, the minimum number of new orders between two evictions.
	generationMost = 1 << 14
	// candidateBytes is the memory budgeted for each order that may be open. It is at least twice the real need.
	candidateBytes = 8192
	candidatesMost = 1 << 18
	// searchesMax limits the scans for the records of open orders. Each scan may reveal an order's earlier ID, which
	// needs another scan. At the limit, the order's first report counts as missing.
	searchesMax = 8
	soughtBytes = 256 // the bytes budgeted for each ID in a scan predicate
)

// A forgetting is the state of a pass that evicts orders from memory.
type forgetting struct {
	roomUntil  uint32 // the number of orders in the table that triggers the next eviction
	isMarked   bool   // orderRun.markIdle has already run in preparation for the next eviction
	checkAt    uint32 // once this many orders are idle but look open, check whether they are really open
	forgotten  int
	kept       map[string]bool // the OrderIDs of the orders that stay although they are closed
	candidates *candidates     // the orders that the second pass replays; nil in the first pass
}

// candidates are the orders that may be open after the first pass. The second pass replays their records.
type candidates struct {
	firsts map[recordPlace]candidate // the candidates, keyed by the position of their first record
	names  [2]map[string]bool        // the set of the candidates' IDs, indexed by ofIDs and ofClients
}

type candidate struct {
	number int
	notes  orderNotes // warnings about shared IDs; only the first pass sees enough records to find them
}

// findOpen replays the records, and returns a run that holds every order that may be open, and perhaps closed ones.
func (r *orderRun) findOpen(ctx context.Context) (*orderRun, error) {
	starts, err := r.divideTime(ctx)
	if err != nil {
		return nil, err
	}
	found, isComplete, err := r.findOpenIn(ctx, starts)
	switch {
	case len(starts) == 1:
		return found, err
	case errors.Is(err, budget.ErrExceeded): // the parallel passes needed too much memory at once; retry with one pass
	case err == nil && !isComplete: // an order changed its ID more than searchesMax times; retry with one pass
		found.mem.Reset()
	default:
		return found, err
	}
	found, _, err = r.findOpenIn(ctx, starts[:1])
	return found, err
}

// findOpenIn implements findOpen, scanning in parallel the time ranges with the given start times. The bool is false if
// some order had too many earlier IDs to follow them all (see searchesMax).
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
		// Choose the orders whose IDs the next scan must cover. Include an order that was open in the first pass but
		// has ended in this one: the final report may belong to another order, which the next scan would reveal.
		mayBeOpen := func(s *orderState) bool {
			_, wasBegun := c.firsts[second.firsts[s.number]]
			return s.isCandidate() && (s.ending == 0 || wasBegun)
		}
		if isComplete := !c.addNames(&second.orderTable, mayBeOpen); isComplete || search == searchesMax {
			for s := range second.all {
				s.isSelected = s.isSelected && s.isCandidate()
			}
			second.strays, second.fillCounts = nil, counts
			return second, isComplete, nil
		}
		second.mem.Reset()
	}
}

// candidatesOf returns the orders that may be open after the first passes, and frees those passes. It returns nil if
// most orders may be open, because scanning for their IDs would cost more than keeping all orders in memory.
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

// softLimit returns this pass's share of the memory budget, in bytes.
func (r *orderRun) softLimit() int64 { return r.mem.Limit() / max(1, r.periods) }

func (r *orderRun) generation() uint32 {
	return uint32(min(max(r.softLimit()/(2*candidateBytes), 1), generationMost))
}

func (s *orderState) isCandidate() bool { return s.more != nil && len(s.more.events) > 0 }

// markIdle marks all orders as idle shortly before an eviction is due. An event clears its order's mark, and
// forgetClosed evicts only marked orders. Recently active orders thus stay in memory, where late reports can find them.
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

// makeRoom evicts orders if an eviction is due. Eviction renumbers IDs, so events that the caller holds become invalid.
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

// forgetClosed evicts the closed orders that have had no event since markIdle ran.
func (r *orderRun) forgetClosed(ctx context.Context) error {
	f, idle := r.forgetting, uint32(0)
	r.fillCounts.strays += len(r.strays)
	r.strays = r.strays[:0]
	isKept := func(*orderState) bool { return false }
	if f.kept != nil {
		isKept = r.ordersWith(f.kept)
	}
	err := r.forget(func(s *orderState) bool {
		if s.notes&markIdle == 0 || isKept(s) {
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

// forgetLateReports evicts the entries that look like open orders but are only late reports of closed orders.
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
			// Keep the entry with the order's first record: without it, each later report would look like a new order.
			isLate[number] = r.firsts[number] != check.firsts[s.number]
		}
	}
	return r.forget(func(s *orderState) bool { return !isLate[s.number] })
}

// forgetNamesakes frees memory in the second pass for open orders. That pass also replays orders that merely share an
// ID with a candidate. Such an order is evicted once no later record can refer to it.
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
		mayReturn := !s.isOver() && isSought(name.table, name.id) // keep s, or its reports would go to a candidate
		if day == r.today || mayReturn {
			isReached[s.number] = true
		}
	}
	return r.forget(func(s *orderState) bool { return isReached[s.number] || s.isCandidate() })
}

// forget evicts the orders for which keep returns false, and renumbers the rest.
func (r *orderRun) forget(keep func(*orderState) bool) error {
	before := r.count
	err := r.keepOnly(keep, r.waiting, r.strays)
	r.forgetting.forgotten += int(before - r.count)
	return err
}

// isClosed reports whether an order would be closed if the records ended here.
func (r *orderRun) isClosed(s *orderState) bool {
	if r.opening != nil && r.opening.isWhole && r.opening.hides(s) {
		return true
	}
	if s.notes&markUnsureID != 0 && r.forgetting.candidates == nil { // the records may mix two orders, one still open
		return false
	}
	if r.isReports && s.more == nil && s.isOver() && s.notes&noteUnclear == 0 {
		return true
	}
	_, open := r.statusOf(r.settled(s))
	return open == 0
}

// settled returns a copy of s in its final state, as if the records ended here. The next call overwrites the copy.
func (r *orderRun) settled(s *orderState) *orderState {
	settled := r.copyOf(s)
	r.settle(settled, r.today)
	return settled
}

// copyOf returns a copy of s that may be settled. The next call overwrites the copy.
func (r *orderRun) copyOf(s *orderState) *orderState {
	r.preview.state = *s
	if s.more != nil {
		r.preview.more = *s.more
		r.preview.state.more = &r.preview.more
	}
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

// addNames adds the IDs of the orders that isWanted accepts to c.names, and reports whether any ID is new.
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

// replayCandidates runs the second pass for open orders: it replays only the records with the candidates' IDs.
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
