package orders

// Open orders are listed in two passes, so that closed orders need not stay in memory. The first pass evicts orders as
// they close. The remaining orders are only candidates, because a late report of an evicted order looks like a new
// order. The second pass replays all records with the candidates' IDs, to find out which are really open.
//
// If many orders are open, that search takes longer than a replay of all, and saves little memory. So a first pass may
// put off its first eviction. If none happens, there is no second pass.

// ManyOpenShare is the inverse of the share of open orders that puts off the first eviction.
const ManyOpenShare = 16

// A forgetting is the state of a pass that evicts orders from memory.
type forgetting struct {
	roomUntil  uint32 // the number of orders in the table that triggers the next eviction
	isFlagged  bool   // FlagIdle has already run in preparation for the next eviction
	checkAt    uint32 // once this many orders are idle but look open, check whether they are really open
	forgotten  int
	generation uint32  // the least number of new orders between two evictions
	waiting    []Event // during an eviction
	replay     func(*Candidates) (*Table, error)
	isDelayed  bool            // see DelayEvictions; false once evictions have begun
	kept       map[string]bool // the OrderIDs of the orders that stay although they are closed
	candidates *Candidates     // the orders that the second pass replays; nil in the first pass
}

// EvictClosed makes t a first pass, in which at least generation new orders lie between two evictions. Once checkAt
// idle orders look open, the table asks replay for a second pass over those. The orders with the OrderIDs in kept stay.
func (t *Table) EvictClosed(generation, checkAt uint32, kept map[string]bool,
	replay func(*Candidates) (*Table, error)) {
	t.KeepsHistory = true
	t.forgetting = &forgetting{roomUntil: generation, generation: generation, checkAt: checkAt, kept: kept,
		replay: replay}
}

// DelayEvictions makes a first pass keep all orders for as long as many are open.
func (t *Table) DelayEvictions() { t.forgetting.isDelayed = true }

// EvictOthers makes t the second pass for some candidates.
func (t *Table) EvictOthers(generation uint32, c *Candidates) {
	t.KeepsHistory, t.knowsRivals = true, true
	t.forgetting = &forgetting{roomUntil: generation, generation: generation, candidates: c}
}

// IsExact reports whether a first pass has evicted nothing, and so needs no second.
func (t *Table) IsExact() bool { return t.forgetting.forgotten == 0 && t.fillCounts.strays == 0 }

// FlagIdle flags all orders as idle shortly before an eviction is due. An event clears its order's flag, and
// forgetClosed evicts only flagged orders. Recently active orders thus stay in memory, where late reports can find
// them.
func (t *Table) FlagIdle() {
	f := t.forgetting
	if f == nil || f.isFlagged || t.count+f.generation/8 < f.roomUntil {
		return
	}
	for s := range t.all {
		s.notes |= flagIdle
	}
	f.isFlagged = true
}

// MakeRoom evicts orders if an eviction is due. Eviction renumbers IDs, so events that the caller holds
// become invalid, except the fills in waiting.
func (t *Table) MakeRoom(waiting []Event) error {
	f := t.forgetting
	if f == nil || !f.isFlagged || t.count < f.roomUntil {
		t.FlagIdle()
		return nil
	}
	if f.isDelayed && t.hasManyOpen() {
		f.roomUntil, f.isFlagged = 2*t.count, false
		return nil
	}
	f.isDelayed = false
	if err := t.retryStrays(); err != nil {
		return err
	}
	f.waiting = waiting
	var err error
	if f.candidates != nil {
		err = t.forgetNamesakes(f.candidates)
	} else {
		err = t.forgetClosed()
	}
	f.roomUntil, f.isFlagged = t.count+max(f.generation, t.count/4), false
	return err
}

// hasManyOpen counts only the open orders that have had no event since FlagIdle ran.
func (t *Table) hasManyOpen() bool {
	open := uint32(0)
	for s := range t.all {
		if s.notes&flagIdle != 0 && !t.isClosed(s) {
			open++
		}
		if open > t.count/ManyOpenShare {
			return true
		}
	}
	return false
}

// forgetClosed evicts the closed orders that have had no event since FlagIdle ran.
func (t *Table) forgetClosed() error {
	f, idle := t.forgetting, uint32(0)
	t.contradictNamesakes()
	t.fillCounts.strays += t.strayFills()
	t.strays = t.strays[:0]
	isKept := func(*orderState) bool { return false }
	if f.kept != nil {
		isKept = t.ordersWith(f.kept)
	}
	err := t.forget(func(s *orderState) bool {
		if s.notes&flagIdle == 0 || isKept(s) {
			return true
		}
		if t.isClosed(s) {
			return false
		}
		idle++
		return true
	})
	if err != nil || idle < f.checkAt || int(t.count) > f.forgotten {
		return err
	}
	before := t.count
	err = t.forgetLateReports()
	f.checkAt = max(f.checkAt, 2*(idle-(before-t.count)))
	return err
}

// forgetLateReports evicts the entries that look like open orders but are only late reports of closed orders.
func (t *Table) forgetLateReports() error {
	c := NewCandidates()
	c.add(t, func(s *orderState) bool { return s.notes&flagIdle != 0 })
	check, err := t.forgetting.replay(c)
	defer check.mem.Reset()
	if err != nil {
		return err
	}
	isLate := make([]bool, t.count+1)
	for s := range check.all {
		if !s.isCandidate() || !check.isClosed(s) {
			continue
		}
		for _, number := range s.more.events {
			// Keep the entry with the order's first record: without it, each later report would look like a new order.
			isLate[number] = t.firsts[number] != check.firsts[s.number]
		}
	}
	return t.forget(func(s *orderState) bool { return !isLate[s.number] })
}

// forgetNamesakes frees memory in the second pass for open orders. That pass also replays orders that merely share an
// ID with a candidate. Such an order is evicted once no later record can refer to it.
func (t *Table) forgetNamesakes(c *Candidates) error {
	isReached := make([]bool, t.count+1)
	isSought := func(table int, id ID) bool { return c.Names[table][t.Names()[table].KeyOf(id)] }
	t.eachOwnedName(func(table int, id ID, s *orderState) {
		isReached[s.number] = isReached[s.number] || isSought(table, id)
	})
	for name, owner := range t.shared {
		s, day := t.resolve(owner)
		if s == nil {
			continue
		}
		mayReturn := !s.isOver() && isSought(name.table, name.id) // keep s, or its reports would go to a candidate
		if day == t.today || mayReturn {
			isReached[s.number] = true
		}
	}
	return t.forget(func(s *orderState) bool { return isReached[s.number] || s.isCandidate() })
}

// forget evicts the orders for which keep returns false, and renumbers the rest.
func (t *Table) forget(keep func(*orderState) bool) error {
	before := t.count
	err := t.keepOnly(keep, t.forgetting.waiting, t.strays)
	t.forgetting.forgotten += int(before - t.count)
	return err
}

// isClosed reports whether an order would be closed if the records ended here.
func (t *Table) isClosed(s *orderState) bool {
	if t.isUnsettled(s) {
		return false
	}
	if t.IsOpeningWhole && t.isHidden(s) {
		return true
	}
	if s.notes&flagUnsureID != 0 && t.forgetting.candidates == nil { // the records may mix two orders, one still open
		return false
	}
	if t.IsDoubted != nil && t.isDoubted(t.settled(s)) {
		return false
	}
	if t.IsReports && s.more == nil && s.isOver() && s.notes&noteUnclear == 0 {
		return true
	}
	_, open := t.statusOf(t.settled(s))
	return open == 0
}

// settled returns a copy of s in its final state, as if the records ended here. The next call overwrites the copy.
func (t *Table) settled(s *orderState) *orderState {
	settled := t.copyOf(s)
	t.settle(settled, t.today)
	return settled
}

// copyOf returns a copy of s that may be settled. The next call overwrites the copy.
func (t *Table) copyOf(s *orderState) *orderState {
	t.preview.state = *s
	if s.more != nil {
		t.preview.more = *s.more
		t.preview.state.more = &t.preview.more
	}
	return &t.preview.state
}
