package query

import (
	"cmp"
	"errors"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/keytable"
	"example.com/ledger/shapes"
)

// This file decides which order a record of executions belongs to, for Orders and Lifecycle alike.
// docs/spec/executions.md states the rule.
//
// The examples list the reports of one session. O1 is an OrderID, C1 a ClOrdID, and 41=C1 the ClOrdID that a report
// replaces or cancels. A bar separates two days. The last report is the record being assigned to an order.

var errReportsUnordered = errors.New("query: the reports of an order are not stored by time")

// orderOfReport returns the order of a record. Each order's records must come in the order of their times.
func (t *orderTable) orderOfReport(e *orderEvent) (*orderState, error) {
	if s := t.plainOrderOf(e); s != nil {
		return s, nil
	}
	byID := t.claim(t.ids, e.order, e)
	byPrior, byClient := t.claim(t.clients, e.prior, e), t.claim(t.clients, e.client, e)
	if e.ts < t.horizon || byID.isAfter(e) || byPrior.isAfter(e) || byClient.isAfter(e) {
		return nil, errReportsUnordered
	}
	byPrior, byClient = e.unlessOutlived(byPrior, byID), e.unlessOutlived(byClient, byID)
	if !byID.agrees {
		byID = e.claimByBothIDs(byID, byPrior, byClient)
	}
	var s *orderState
	if e.hasOrderIDOf(byID, byPrior, byClient) && t.mayJoin(byID.order, e) {
		s = byID.order
		// new O1 C1 | fill O1 C2: a replacement is missing, or else the end of one order and the start of the next.
		if !byID.isToday && e.hasOtherClient(s) {
			s.notes |= noteNamesake | markUnsureID
		}
	}
	if s == nil && len(t.shared) > 0 && !e.opens() { // new O1 C1, new O2 C1, replace O3 C2 41=C1
		byPrior = t.choose(byPrior, e.prior, e)
		if e.order == 0 {
			byClient = t.choose(byClient, e.client, e)
		}
	}
	if e.hasPriorOf(byPrior, s) && t.mayJoin(byPrior.order, e) { // new O1 C1, replace O2 C2 41=C1
		s = t.merge(s, byPrior.order)
	}
	if e.hasClientOf(byClient, s) && t.mayJoin(byClient.order, e) { // pending C1, new O1 C1
		s = t.merge(s, byClient.order)
	}
	if s == nil && e.restates(byClient) && t.mayJoin(byClient.order, e) { // new O1 C1 | restate O7 C1
		s = byClient.order
		s.order = e.order
	}
	if s == nil {
		s = t.add(e)
		if !t.knowsRivals {
			e.markRivals(byID, byPrior, byClient)
		}
	}
	// new O1 C1 | new O1 C2: the first order may lack its end, or continue as the second.
	if old := byID.order; byID.agrees && old != s && old.order == e.order && old.side == e.side && !old.isOver() {
		old.notes |= noteNamesake
	}
	if e.opens() && e.kind == shapes.New {
		s.accepted = cmp.Or(s.accepted, e.order)
	}
	t.give(t.ids, e.order, s, e)
	if !byPrior.agrees { // an earlier owner of the ID keeps the day on which it used the ID
		t.give(t.clients, e.prior, s, e)
	}
	t.give(t.clients, e.client, s, e)
	return s, nil
}

// plainOrderOf is the fast path of orderOfReport, for a record whose IDs are both new, or both belong to one order
// today. It returns nil for other records.
func (t *orderTable) plainOrderOf(e *orderEvent) *orderState {
	if e.order == 0 || e.client == 0 || e.prior != 0 || e.ts < t.horizon {
		return nil
	}
	ofID, ofClient := &t.ids.Value(uint32(e.order - 1))[0], &t.clients.Value(uint32(e.client - 1))[0]
	if *ofID != *ofClient {
		return nil
	}
	if *ofID == 0 {
		s := t.add(e)
		if e.kind == shapes.New {
			s.accepted = e.order
		}
		t.supersede(s, e)
		*ofID, *ofClient = ownerValue(s, e.day), ownerValue(s, e.day)
		return s
	}
	s, day := t.resolve(*ofID)
	if day != e.day || e.kind == shapes.New || s.last > e.ts || !s.agreesWith(e) {
		return nil
	}
	return s
}

// mayJoin reports whether a record may join an order. It keeps apart the orders that a lifecycle's search has
// separated, because that search has also seen the other orders with the same IDs.
func (t *orderTable) mayJoin(s *orderState, e *orderEvent) bool {
	return t.areApart == nil || !t.areApart(s, e)
}

// unlessOutlived returns c, the order that a report's ClOrdID has found. It returns no claim if that order ended with
// an earlier day, and its OrderID now belongs to another order.
//
// For example, Monday has a day order with the OrderID O1 and the ClOrdID C1, and Tuesday an order with O1 and C2. A
// fill with O1 and C1 on Wednesday then belongs to a third order, whose entry is missing.
func (e *orderEvent) unlessOutlived(c, byID orderClaim) orderClaim {
	s := c.order
	if s == nil || c.isToday || s == byID.order || e.order == 0 || s.order != e.order || !e.isWorking() {
		return c
	}
	hasExpired := s.ending == shapes.Expire && s.notes&noteDoneForDay == 0
	if hasExpired || s.notes&markDayOnly != 0 {
		return orderClaim{}
	}
	s.notes |= markUnsureID // a pass that forgets orders may lack a later owner of the ClOrdID
	return c
}

// isWorking reports whether a report shows that its order is still working, or has just traded.
func (e *orderEvent) isWorking() bool {
	isResent := e.flags&(fixrecord.Late|fixrecord.Rebuilt) != 0
	return e.hasTotals() && !isResent && (e.Leaves > 0 || e.kind == shapes.Execute)
}

// claimByBothIDs finds the order of a report whose OrderID leads to no order with its account and symbol. A match of
// both OrderID and ClOrdID with an entered order outranks the account and the symbol. It returns byID if no order has
// both.
func (e *orderEvent) claimByBothIDs(byID, byPrior, byClient orderClaim) orderClaim {
	switch {
	case e.order == 0, e.opens(): // new O1 C1 ACME, new O1 C1 BOLT: two entries are two orders
		return byID
	case e.kind == shapes.Replace && byPrior.agrees: // new O2 C1 ACME, new O1 C1 BOLT, replace O2 C2 41=C1 BOLT
		return byID
	}
	for _, c := range [...]orderClaim{byID, byPrior, byClient} {
		s := c.order
		switch {
		case s == nil, s.order != e.order, s.client == 0:
		case !c.isToday && s.isOver(): // cancel O1 C1 ACME | fill O1 C1 BOLT
		case e.kind == shapes.Execute && e.CumQty > 0 && e.CumQty <= s.filled && s.filled == s.knownFilled():
			// fill 50 of O1 C1 ACME, fill 30 of O1 C1 BOLT with CumQty 30: the first lacks no fill
		case differ(e.account, s.account) && differ(e.sym, s.sym) && e.contradicts(s):
			// cancel O1 C1 north ACME, fill O1 C1 south BOLT: only the IDs agree, and the entry of the second is lost
		case e.kind == shapes.Replace: // new O1 C1 north, replace O1 C2 41=C1 south
			if e.prior == s.client {
				return orderClaim{s, c.isToday, true}
			}
		case !s.hasStart: // fill O1 C1 ACME, fill O1 C1 BOLT: a copy of fills may have the IDs of several clients
		case e.client == s.client, e.prior == s.client: // new O1 C1 "ES 202612", cancel O1 41=C1 ES
			differsInBoth := differ(e.account, s.account) && differ(e.sym, s.sym) // new north ACME, cancel south BOLT
			if differsInBoth || e.deniesFillsOf(s) {
				s.notes |= noteNamesake | markUnsureID
			}
			return orderClaim{s, c.isToday, true}
		}
	}
	return byID
}

// choose decides between the last order with a ClOrdID and an earlier order that still has that ID, if the record has
// the OrderID of neither. Both orders get a note if CumQty does not decide.
func (t *orderTable) choose(last orderClaim, id nameID, e *orderEvent) orderClaim {
	isRival := func(s *orderState) bool { return s != nil && s != last.order && !s.isOver() && s.client == id }
	key := tableName{ofClients, id}.of(e.account, e.sym)
	other, day := t.resolve(t.shared[key])
	if !isRival(other) {
		other, day = t.resolve(t.shared[key.behind()])
	}
	if !last.agrees || !isRival(other) {
		return last
	}
	fits := func(s *orderState) bool { return e.HasLeaves && e.CumQty == s.filled }
	switch {
	case last.order.isOver(), last.order.client != id: // new O1 C1, new O2 C1, cancel O2, cancel 41=C1: O1
		return orderClaim{other, day == e.day, true}
	case fits(other) && !fits(last.order): // fill 30 of O1 C1, new O2 C1, replace 41=C1 after 30: O1
		return orderClaim{other, day == e.day, true}
	case fits(other) || !fits(last.order): // new O1 C1, new O2 C1, cancel 41=C1: either
		other.notes |= noteNamesake | markUnsureID
		last.order.notes |= noteNamesake | markUnsureID
	}
	return last
}

// deniesFillsOf reports whether a report is an end with a CumQty of 0, although the order has traded. Some venues
// always write 0. But with another day or symbol, the report may belong to an order with the same IDs whose entry is
// lost.
func (e *orderEvent) deniesFillsOf(s *orderState) bool { return e.IsUntraded && s.knownFilled() > 0 }

func (c orderClaim) isAfter(e *orderEvent) bool { return c.order != nil && c.order.last > e.ts }

func (e *orderEvent) hasOtherClient(s *orderState) bool {
	return differ(e.client, s.client) && e.prior != s.client
}

// hasOrderIDOf reports whether a record belongs to the last order with its OrderID. The OrderID outranks the other IDs,
// unless the venue may have reused it.
func (e *orderEvent) hasOrderIDOf(byID, byPrior, byClient orderClaim) bool {
	s := byID.order
	if s == nil {
		return false
	}
	isOtherClient := e.hasOtherClient(s)
	if !byID.agrees {
		// new O1 C1 SPREAD, fill O1 C1 ESZ6: a leg may not be marked as a leg, but has no LeavesQty.
		// new O1 C1 ACME, fill O1 C2 BOLT: the venue numbers the orders of each symbol.
		isLeg := e.isTrade() && !e.HasLeaves && s.hasStart && !isOtherClient && !differ(e.account, s.account)
		return isLeg && (byID.isToday || !s.isOver())
	}
	if byID.isToday {
		// new O1 C1, fill O1 C2: one order, whose replacement is missing.
		// cancel O1 C1, new O1 C2: two.
		isReused := e.kind == shapes.New && isOtherClient && s.isOver()
		return !isReused && !e.sharesPlaceholderWith(s)
	}
	replacesOther := e.kind == shapes.Replace && byPrior.agrees && byPrior.order != s
	isOfPending := byClient.agrees && byClient.isToday && byClient.order.order == 0
	switch {
	case replacesOther && (s.client != e.prior || s.isOver()): // new O1 C1 | new O2 C2, replace O1 C3 41=C2
		return false
	case replacesOther && byPrior.isToday && s.notes&markDayOnly != 0:
		// new O1 C1 for the day | new O2 C1, replace O1 C2 41=C1
		return false
	case isOtherClient && s.isOver(): // cancel O1 C1 | fill O1 C2
		return false
	case isOtherClient && s.notes&markDayOnly != 0: // new O1 C1 for the day | fill O1 C2
		return false
	case isOtherClient && isOfPending: // new O1 C1 | pending C2, fill O1 C2
		return false
	}
	return e.continues(s) // new O1 C1 | fill O1 C1
}

// sharesPlaceholderWith reports whether a pending or rejected entry has the OrderID of s only because the venue has
// assigned none yet. No report has accepted s under that OrderID, and the entry has another ClOrdID.
func (e *orderEvent) sharesPlaceholderWith(s *orderState) bool {
	switch {
	case !e.opens(), e.kind == shapes.New, !e.hasOtherClient(s):
		return false
	case s.isAccepted: // pending -1 C1, new O1 C1, pending -1 C2
		return s.accepted != 0 && e.order != s.accepted && e.order != s.order
	}
	// reject -1 C1, reject -1 C2; or pending -1 C1 for 100, pending -1 C2 for 200
	return s.hasStart && s.filled == 0 && (s.ending == shapes.Reject || e.terms().differFrom(s.terms()))
}

// restates reports whether a record is a restatement with the ClOrdID and the terms of a working order. Some venues
// give such an order a new OrderID each morning.
func (e *orderEvent) restates(byClient orderClaim) bool {
	s := byClient.order
	if e.kind != shapes.Memo || e.isCopy() || e.order == 0 || !byClient.agrees {
		return false
	}
	hasLapsed := !byClient.isToday && s.notes&markDayOnly != 0
	hasSameTerms := e.client == s.client && e.side == s.side && e.qty != 0 && !e.terms().differFrom(s.terms())
	return hasSameTerms && !s.isOver() && !hasLapsed
}

// hasPriorOf reports whether a record belongs to the last order with the ClOrdID that it replaces or cancels. s is the
// order of its OrderID, or nil.
func (e *orderEvent) hasPriorOf(c orderClaim, s *orderState) bool {
	other := c.order
	switch {
	case !c.agrees, other == s:
		return false
	case s != nil && (s.hasStart || s.client == e.prior):
		// new O1 C1, new O2 C1, cancel O1 41=C1: O1 has had that ID itself.
		// pending C1, new O1, cancel O1 41=C1: only this report links the two.
		return c.isToday && other.order == 0 && s.client == 0
	case !differ(e.order, other.order): // new O1 C1, cancel 41=C1
	case !c.isToday && other.client != e.prior: // new O1 C1, replace O1 C2 41=C1 | replace O2 C3 41=C1
		return false
	case !c.isToday && other.isOver(): // cancel O1 C1 | replace O2 C2 41=C1
		return false
	case other.client != e.prior && e.hasLessThan(other) && !e.hasRestOf(other):
		// new O1 C1, fill 30, replace O1 C2 41=C1, replace O2 C3 41=C1 with 0 of 100
		return false
	case e.contradicts(other): // cancel O1 C1, replace O2 C2 41=C1 with a rest
		return false
	}
	return c.isToday || e.continues(other)
}

// hasClientOf is hasPriorOf for the ClOrdID of the record. Several clients, or one client on several days, may choose
// the same ClOrdID.
func (e *orderEvent) hasClientOf(c orderClaim, s *orderState) bool {
	other := c.order
	switch {
	case !c.agrees, other == s:
		return false
	case s == nil:
		// pending C1, new O1 C1: one order.
		// new O1 C1, new O2 C1: two.
		// pending -1 C1, new O1 C1: one order, whose first OrderID was a placeholder.
		isPending := c.isToday && other.hasStart && !other.isAccepted && other.filled == 0 && other.ending == 0
		isAnswer := isPending && e.kind == shapes.New && !e.terms().differFrom(other.terms())
		return isAnswer || (!differ(e.order, other.order) && (c.isToday || e.continues(other)))
	case !c.isToday: // pending C2 | new O1 C1, fill O1 C2
		return false
	case s.client == e.client: // new O1 C1, pending C1, fill O1 C1
		return false
	case s.hasStart && other.hasStart && s.client != 0: // new O1 C1, pending C2, cancel O1 C2
		return false
	}
	// A request to replace the ClOrdID C1 by C2 links the OrderIDs of both, even if they differ.
	isRequest := e.order == 0 && e.prior != 0 && !other.hasStart
	// Otherwise a report with both IDs links a report that had only the ClOrdID to a report that had only the OrderID.
	return isRequest || !differ(cmp.Or(e.order, s.order), other.order)
}

// continues reports whether a report belongs to the order that had one of its IDs on an earlier day.
func (e *orderEvent) continues(s *orderState) bool {
	switch {
	case e.contradicts(s):
		return false
	case e.skipsClientOf(s) && e.hasLessThan(s) && !e.hasRestOf(s):
		// fill 30 of O1 C1 | replace O1 C3 41=C2 with 0 of 100
		return false
	case !e.opens(): // new O1 C1 | fill O1 C1
		return true
	case e.flags&fixrecord.Working != 0: // new O1 C1 | reject O1 C1 as a duplicate
		return true
	}
	// new O1 C1, done for the day | new O1 C1: some venues accept an order again each morning.
	// new O1 C1 | new O1 C1: the IDs have begun again.
	isWaiting := s.notes&noteDoneForDay != 0 && s.ending == 0
	return isWaiting && e.order == s.order && e.client == s.client && e.sym == s.sym && e.qty == s.qty
}

// skipsClientOf reports whether a record can belong to an order only if a replacement is missing.
func (e *orderEvent) skipsClientOf(s *orderState) bool {
	if e.kind == shapes.Replace {
		return differ(e.prior, s.client)
	}
	return e.hasOtherClient(s)
}

// hasLessThan reports whether a report of a working order counts fewer earlier fills than an order has.
func (e *orderEvent) hasLessThan(s *orderState) bool {
	return e.isWorking() && s.notes&markAmended == 0 && e.tradedBefore() < s.knownFilled()
}

// hasRestOf reports whether a report's LeavesQty fits an order, although the report's CumQty is lower. Some senders
// restart CumQty with each day or replacement, and some omit it.
func (e *orderEvent) hasRestOf(s *orderState) bool {
	if !e.HasLeaves {
		return true
	}
	rest := e.Leaves
	if e.kind == shapes.Execute {
		rest += e.qty
	}
	ordered := s.qty
	if s.more != nil {
		ordered += s.more.beyond
	}
	isUnchanged := rest == ordered-s.knownFilled()       // fill 30 of 100, replace with 0 of 70
	leavesRoom := s.orderedIn(e)-rest >= s.knownFilled() // fill 30 of 100, replace to 120 with 0 filled and 90 left
	return isUnchanged || leavesRoom
}

// tradedBefore returns the CumQty of a report without its own fill.
func (e *orderEvent) tradedBefore() int64 {
	if e.kind == shapes.Execute {
		return e.CumQty - e.qty
	}
	return e.CumQty
}

// contradicts reports whether the totals of a report rule out an order of another day or OrderID. The report then
// belongs to another order, whose earlier reports are missing.
func (e *orderEvent) contradicts(s *orderState) bool {
	if !e.isWorking() {
		return false
	}
	switch s.ending {
	case 0: // filled 100 of O1 | fill 30 of O1 with CumQty 30
		return s.isOver() && e.tradedBefore() < s.filled
	case shapes.Expire: // done for the day O1 | fill O1: only a day order cannot resume
		return s.notes&markDayOnly != 0
	}
	return true // cancel O1 | fill O1
}

// markRivals adds a note to the orders that a report may belong to, although the report has begun a new order.
func (e *orderEvent) markRivals(byID, byPrior, byClient orderClaim) {
	if e.opens() {
		return
	}
	if byID.order != nil && !byID.agrees && !differ(e.client, byID.order.client) { // new O1 C1 ACME, cancel O1 BOLT
		byID.order.notes |= noteNamesake
	}
	if byPrior.agrees && byPrior.isToday && !byPrior.order.isOver() { // see hasPriorOf
		byPrior.order.notes |= noteNamesake
	}
	if byClient.agrees && byClient.isToday { // new O1 C1, fill O2 C1
		byClient.order.notes |= noteNamesake
	}
}

// orderOfAmendment returns the order that a bust or correction names, or nil. An amendment may come days later, when
// its IDs belong to other orders, so the owners of the IDs stay unchanged.
func (t *orderTable) orderOfAmendment(e *orderEvent) *orderState {
	s := cmp.Or(t.claim(t.ids, e.order, e).order, t.claim(t.clients, e.client, e).order)
	if s != nil {
		s.notes |= markAmended
	}
	return s
}

// markNamesakes notes the open orders that may continue as another row, in another session or on another day.
func (r *orderRun) markNamesakes() error {
	t, isSecondPass := &r.orderTable, r.forgetting != nil && r.forgetting.candidates != nil
	isOpen := func(s *orderState) bool {
		_, open := s.status()
		return open > 0 && (!isSecondPass || s.isCandidate())
	}
	mem := t.mem.Step()
	defer mem.Reset()
	open := keytable.NewSingle(t.ids.words, []uint64{0}, mem)
	for s := range t.all {
		if s.order != 0 && isOpen(s) {
			value, _, err := open.Insert(t.ids.wordsOf(s.order))
			if err != nil {
				return err
			}
			value[0] = uint64(s.number)
		}
	}
	for s := range t.all {
		if s.order == 0 {
			continue
		}
		if value, found := open.Find(t.ids.wordsOf(s.order)); found {
			other := t.states.at(uint32(value[0]))
			agrees := !differ(s.sym, other.sym) && !differ(s.account, other.account) && s.side == other.side
			if other != s && agrees && (s.last >= other.entry || isOpen(s)) {
				s.notes |= noteNamesake
				other.notes |= noteNamesake
			}
		}
	}
	return nil
}
