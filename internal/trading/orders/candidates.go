package orders

import "slices"

// Candidates are the orders that may be open after the first pass. The second pass replays their records.
type Candidates struct {
	firsts map[Place]candidate // the candidates, keyed by the position of their first record
	counts fillCounts          // of the first pass
	Names  [2]map[string]bool  // the set of the candidates' IDs, indexed by OrderIDs and ClientIDs
}

type candidate struct {
	number int
	notes  orderNotes // warnings about shared IDs; only the first pass sees enough records to find them
}

func (s *orderState) isCandidate() bool { return s.more != nil && len(s.more.events) > 0 }

// NewCandidates returns an empty set.
func NewCandidates() *Candidates {
	return &Candidates{firsts: map[Place]candidate{}, Names: [2]map[string]bool{{}, {}}}
}

func (c *Candidates) add(t *Table, isWanted func(*orderState) bool) {
	for s := range t.all {
		if isWanted(s) {
			c.firsts[t.firsts[s.number]] = candidate{int(s.number), s.notes & noteNamesake}
		}
	}
	c.addNames(t, isWanted)
}

// addNames adds the IDs of the orders that isWanted accepts to c.names, and reports whether any ID is new.
func (c *Candidates) addNames(t *Table, isWanted func(*orderState) bool) bool {
	before, tables := len(c.Names[0])+len(c.Names[1]), t.Names()
	add := func(table int, id ID, s *orderState) {
		if id != 0 && isWanted(s) {
			c.Names[table][tables[table].KeyOf(id)] = true
		}
	}
	t.eachOwnedName(add)
	for s := range t.all {
		s.eachName(func(table int, id *ID) { add(table, *id, s) })
	}
	return len(c.Names[0])+len(c.Names[1]) > before
}

// Candidates returns the orders that may be open after a first pass, and frees that pass. It returns nil if most orders
// may be open, because scanning for their IDs would cost more than keeping all orders in memory.
func (t *Table) Candidates() (c *Candidates, _ error) {
	counts := t.fillCounts
	counts.strays += t.strayFills()
	if err := t.forget(func(s *orderState) bool { return !t.isClosed(s) }); err != nil {
		return nil, err
	}
	if int(t.count) <= t.forgetting.forgotten {
		c = NewCandidates()
		c.counts = counts
		c.add(t, func(*orderState) bool { return true })
	}
	t.mem.Reset()
	return c, nil
}

// AddMentioned adds all IDs of one table of a replay, also those that belong to no order.
func (t *Table) AddMentioned(c *Candidates, table int) {
	names := t.Names()[table]
	for id := range ID(names.Len()) {
		isEmpty := !slices.ContainsFunc(names.WordsOf(id+1), func(word uint64) bool { return word != 0 })
		if !isEmpty { // as the prior ID is in most records
			c.Names[table][names.KeyOf(id+1)] = true
		}
	}
}

// Len returns the number of the candidates' IDs.
func (c *Candidates) Len() int { return len(c.Names[OrderIDs]) + len(c.Names[ClientIDs]) }

func (t *Table) noteCandidate(s *orderState, e *Event, among *Candidates) {
	if c, isFirst := among.firsts[e.Place]; isFirst {
		t.rare(s).events = append(t.rare(s).events, c.number)
		s.notes |= c.notes
	}
}

// AddOpenNames adds the IDs that a second pass has revealed of its open orders, and reports whether any is new. That
// includes an order that was open in the first pass but has ended in this one: the final report may belong to another
// order, which the next pass would reveal.
func (t *Table) AddOpenNames(c *Candidates) bool {
	return c.addNames(t, func(s *orderState) bool {
		_, wasBegun := c.firsts[t.firsts[s.number]]
		return s.isCandidate() && (s.ending == 0 || wasBegun)
	})
}

// SelectCandidates ends a second pass. The other orders in the table have only some of their records.
func (t *Table) SelectCandidates(c *Candidates) {
	for s := range t.all {
		s.isSelected = s.isSelected && s.isCandidate()
	}
	t.strays, t.fillCounts = nil, c.counts
}

// AddBegunNames adds the IDs of the orders for whose first record begins holds, and reports whether any is new.
func (t *Table) AddBegunNames(c *Candidates, begins func(Place) bool) bool {
	return c.addNames(t, func(s *orderState) bool { return begins(t.firsts[s.number]) })
}

// IsSelfContained reports whether execution reports that share no ID with those of the table could change no row. They
// can do so in two ways: by their day, and by making Settle compare the orders with one OrderID.
func (t *Table) IsSelfContained() bool {
	areAllCompared := !t.hasReusedOrderID
	for s := range t.all {
		areAllCompared = areAllCompared || !t.isLikeFirst(s)
	}
	return areAllCompared && !t.hasUsedToday
}

// SelectBegun leaves only the orders selected for whose first record begins holds.
func (t *Table) SelectBegun(begins func(Place) bool) {
	for s := range t.all {
		s.isSelected = s.isSelected && begins(t.firsts[s.number])
	}
	t.ForgetStrays()
}

// ForgetStrays ends a replay of some orders, in which a fill may well lack its other order.
func (t *Table) ForgetStrays() { t.strays, t.fillCounts = nil, fillCounts{} }

// FillCounts returns the references from fills that have found their order, and those that have not.
func (t *Table) FillCounts() (matched, strays int) {
	return t.fillCounts.matched, t.fillCounts.strays + t.strayFills()
}

// OpenFirsts yields the first record of each selected order that may be open. The table must keep its history.
func (t *Table) OpenFirsts(yield func(Place) bool) {
	for s := range t.all {
		_, open := t.statusOf(s)
		if s.isSelected && open != 0 && !yield(t.firsts[s.number]) {
			return
		}
	}
}
