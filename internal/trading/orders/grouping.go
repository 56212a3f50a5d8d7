package orders

import (
	"cmp"
	"errors"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// This file decides which order an execution report belongs to, for both Orders and Lifecycle. Senders reuse OrderIDs
// and ClOrdIDs, so an equal ID is not enough. docs/spec/executions.md states the rule.

// ErrUnordered means that the events must be sorted by time, and applied to a new table.
var ErrUnordered = errors.New("query: the reports of an order are not stored by time")

// orderOfReport finds or creates the order of an execution report. An order's reports must arrive in timestamp order.
func (t *Table) orderOfReport(e *Event) (*orderState, error) {
	if s := t.plainOrderOf(e); s != nil {
		return s, nil
	}
	byID := t.claim(t.ids, e.Order, e)
	byPrior, byClient := t.claim(t.clients, e.Prior, e), t.claim(t.clients, e.Client, e)
	if e.TS < t.horizon || byID.isAfter(e) || byPrior.isAfter(e) || byClient.isAfter(e) {
		return nil, ErrUnordered
	}
	byPrior, byClient = e.unlessOutlived(byPrior, byID), e.unlessOutlived(byClient, byID)
	if !byID.agrees {
		byID = e.claimByBothIDs(byID, byPrior, byClient)
	}
	var s *orderState
	if e.hasOrderIDOf(byID, byPrior, byClient) && t.mayJoin(byID.order, e) {
		s = byID.order
		// The ClOrdID changed overnight. Either a replacement report is missing, or a new order reuses the OrderID.
		if !byID.isToday && e.hasOtherClient(s) {
			s.notes |= noteNamesake | flagUnsureID
		}
	}
	if s == nil && len(t.shared) > 0 && !e.Opens() { // if several open orders share the ClOrdID, choose among them
		byPrior = t.choose(byPrior, e.Prior, e)
		if e.Order == 0 {
			byClient = t.choose(byClient, e.Client, e)
		}
	}
	if e.hasPriorOf(byPrior, s) && t.mayJoin(byPrior.order, e) { // match by OrigClOrdID
		s = t.merge(s, byPrior.order)
		if byClient.order != nil { // the merge may have taken that order in, whose fills must not be added again
			byClient.order, _ = t.resolve(uint64(byClient.order.number))
		}
	}
	if e.hasClientOf(byClient, s) && t.mayJoin(byClient.order, e) { // match by ClOrdID
		s = t.merge(s, byClient.order)
	}
	getsNewID := s == nil && (e.restates(byClient) || e.takesUp(byClient))
	if getsNewID && t.mayJoin(byClient.order, e) {
		s = byClient.order
		s.order = e.Order
	}
	if s == nil {
		s = t.add(e)
		if !t.knowsRivals {
			e.noteRivals(byID, byPrior, byClient)
		}
	}
	// Warn if another open order has this OrderID: that order may have ended unreported, or be the same order as s.
	if old := byID.order; byID.agrees && old != s && old.order == e.Order && old.side == e.Side && !old.isOver() {
		old.notes |= noteNamesake
	}
	if e.Opens() && e.Kind == shapes.New {
		s.accepted = cmp.Or(s.accepted, e.Order)
	}
	t.give(t.ids, e.Order, s, e)
	if !byPrior.agrees { // register the OrigClOrdID only if no matching order has it yet
		t.give(t.clients, e.Prior, s, e)
	}
	t.give(t.clients, e.Client, s, e)
	return s, nil
}

// plainOrderOf is the fast path of orderOfReport. It handles a report whose OrderID and ClOrdID are both unseen, or
// were both used by the same order on the report's day. It returns nil for other reports.
func (t *Table) plainOrderOf(e *Event) *orderState {
	if e.Order == 0 || e.Client == 0 || e.Prior != 0 || e.TS < t.horizon {
		return nil
	}
	ofID, ofClient := &t.ids.Value(uint32(e.Order - 1))[0], &t.clients.Value(uint32(e.Client - 1))[0]
	if *ofID != *ofClient {
		return nil
	}
	if *ofID == 0 {
		s := t.add(e)
		if e.Kind == shapes.New {
			s.accepted = e.Order
		}
		t.supersede(s, e)
		*ofID, *ofClient = ownerValue(s, e.Day), ownerValue(s, e.Day)
		return s
	}
	s, day := t.resolve(*ofID)
	if day != e.Day || e.Kind == shapes.New || s.last > e.TS || !s.agreesWith(e) {
		return nil
	}
	return s
}

// mayJoin reports whether e may be added to s. It is always true unless Orders was given the events that Lifecycle
// found. Orders must then keep apart the orders that Lifecycle kept apart, because Lifecycle saw more records.
func (t *Table) mayJoin(s *orderState, e *Event) bool {
	isTagged := t.AreApart != nil && s.more != nil && len(s.more.events) > 0
	return !isTagged || !t.AreApart(s.more.events[0], e)
}

// unlessOutlived discards c, a match by ClOrdID, if the matched order expired on an earlier day and another order has
// since taken its OrderID. Otherwise it returns c.
//
// For example, Monday has a day order with the OrderID O1 and the ClOrdID C1, and Tuesday an order with O1 and C2. A
// fill with O1 and C1 on Wednesday then belongs to a third order, whose first report is missing.
func (e *Event) unlessOutlived(c, byID orderClaim) orderClaim {
	s := c.order
	if s == nil || c.isToday || s == byID.order || e.Order == 0 || s.order != e.Order || !e.isWorking() {
		return c
	}
	hasExpired := s.ending == shapes.Expire && s.notes&noteDoneForDay == 0
	if hasExpired || s.notes&flagDayOnly != 0 {
		return orderClaim{}
	}
	s.notes |= flagUnsureID // the match is uncertain: e may belong to a later order that was evicted from memory
	return c
}

// isWorking reports whether a report shows that its order is still working, or has just traded.
func (e *Event) isWorking() bool {
	isResent := e.Flags&(fixrecord.Late|fixrecord.Rebuilt) != 0
	return e.hasTotals() && !isResent && (e.Leaves > 0 || e.Kind == shapes.Execute)
}

// claimByBothIDs looks for an order with both the OrderID and the ClOrdID of e, even if its account or symbol differs.
// It is the fallback if the lookup by OrderID found no order with e's account and symbol. On failure it returns byID.
func (e *Event) claimByBothIDs(byID, byPrior, byClient orderClaim) orderClaim {
	switch {
	case e.Order == 0, e.Opens(): // a new order for another account or symbol is a separate order
		return byID
	case e.Kind == shapes.Replace && byPrior.agrees: // the OrigClOrdID matches an order with this account and symbol
		return byID
	}
	for _, c := range [...]orderClaim{byID, byPrior, byClient} {
		s := c.order
		switch {
		case s == nil, s.order != e.Order, s.client == 0:
		case !c.isToday && s.isOver(): // the order ended on an earlier day, so its IDs were reused
		case e.Kind == shapes.Execute && e.CumQty > 0 && e.CumQty <= s.filled && s.filled == s.knownFilled():
			// The fills of s already cover e's CumQty, and s is not missing a fill, so e is a fill of another order.
		case differ(e.Account, s.account) && differ(e.Sym, s.sym) && e.contradicts(s):
			// s has ended and has another account and symbol, so e belongs to an order whose first report is missing.
		case e.Kind == shapes.Replace: // a replacement may change the account or symbol
			if e.Prior == s.client {
				return orderClaim{s, c.isToday, true}
			}
		case !s.hasStart: // skip an order known only from fills: different clients may use the same IDs
		case e.Client == s.client, e.Prior == s.client: // both IDs match; the symbol may just be spelled differently
			differsInBoth := differ(e.Account, s.account) && differ(e.Sym, s.sym)
			if differsInBoth || e.deniesFillsOf(s) {
				s.notes |= noteNamesake | flagUnsureID
				if e.Kind == shapes.Cancel || e.Kind == shapes.Expire { // the end may be that of the other order
					s.unsure |= unsureStatus
				}
			}
			return orderClaim{s, c.isToday, true}
		}
	}
	return byID
}

// choose decides which order e belongs to when two orders share the given ClOrdID: the most recent order (last.order),
// or an earlier order that is still open. It prefers an open order whose fills match e's CumQty. In a tie it returns
// the most recent order, and adds a warning note to both.
func (t *Table) choose(last orderClaim, id ID, e *Event) orderClaim {
	isRival := func(s *orderState) bool { return s != nil && s != last.order && !s.isOver() && s.client == id }
	key := tableName{ClientIDs, id}.of(e.Account, e.Sym)
	other, day := t.resolve(t.shared[key])
	if !isRival(other) {
		other, day = t.resolve(t.shared[key.behind()])
	}
	if !last.agrees || !isRival(other) {
		return last
	}
	fits := func(s *orderState) bool { return e.HasLeaves && e.CumQty == s.filled }
	switch {
	case last.order.isOver(), last.order.client != id: // only the earlier order is still open under this ClOrdID
		return orderClaim{other, day == e.Day, true}
	case fits(other) && !fits(last.order): // CumQty matches only the earlier order
		return orderClaim{other, day == e.Day, true}
	case fits(other) || !fits(last.order): // CumQty matches both orders or neither
		other.notes |= noteNamesake | flagUnsureID
		last.order.notes |= noteNamesake | flagUnsureID
	}
	return last
}

// deniesFillsOf reports whether e is a final report with CumQty 0, although s has fills. That hints that e belongs to
// another order with the same IDs. It is not proof, because some venues always send 0.
func (e *Event) deniesFillsOf(s *orderState) bool { return e.IsUntraded && s.knownFilled() > 0 }

func (c orderClaim) isAfter(e *Event) bool { return c.order != nil && c.order.last > e.TS }

func (e *Event) hasOtherClient(s *orderState) bool {
	return differ(e.Client, s.client) && e.Prior != s.client
}

// hasOrderIDOf reports whether e belongs to byID, the last order with e's OrderID. A matching OrderID outweighs the
// other IDs, unless the venue may have reused the OrderID.
func (e *Event) hasOrderIDOf(byID, byPrior, byClient orderClaim) bool {
	s := byID.order
	if s == nil {
		return false
	}
	isOtherClient := e.hasOtherClient(s)
	if !byID.agrees {
		// Despite another symbol, a fill belongs to s if it looks like a leg of a spread: same ClOrdID, no LeavesQty.
		// The OrderID alone is not enough, because some venues number their orders per symbol.
		isLeg := e.IsTrade() && !e.HasLeaves && s.hasStart && !isOtherClient && !differ(e.Account, s.account)
		return isLeg && (byID.isToday || !s.isOver())
	}
	if byID.isToday {
		// On the same day, a different ClOrdID usually means that a replacement report is missing. But a New report
		// with a different ClOrdID after the order has ended starts a new order.
		isReused := e.Kind == shapes.New && isOtherClient && s.isOver()
		return !isReused && !e.sharesPlaceholderWith(s)
	}
	replacesOther := e.Kind == shapes.Replace && byPrior.agrees && byPrior.order != s
	isOfPending := byClient.agrees && byClient.isToday && byClient.order.order == 0
	switch {
	case replacesOther && (s.client != e.Prior || s.isOver()): // e replaces a different order
		return false
	case replacesOther && byPrior.isToday && s.notes&flagDayOnly != 0:
		// s was a day order of an earlier day, and e replaces an order from today.
		return false
	case isOtherClient && s.isOver(): // s has ended, and a new order reuses its OrderID
		return false
	case isOtherClient && s.notes&flagDayOnly != 0: // s was a day order, and a new order reuses its OrderID
		return false
	case isOtherClient && isOfPending: // the ClOrdID belongs to an order that is pending today
		return false
	}
	return e.continues(s)
}

// sharesPlaceholderWith reports whether e and s are different orders that share a placeholder OrderID, such as -1. Some
// venues send a placeholder in pending and rejected reports, before they assign the real OrderID.
func (e *Event) sharesPlaceholderWith(s *orderState) bool {
	switch {
	case !e.Opens(), e.Kind == shapes.New, !e.hasOtherClient(s):
		return false
	case s.isAccepted: // e's OrderID is a placeholder if s was accepted under a different OrderID
		return s.accepted != 0 && e.Order != s.accepted && e.Order != s.order
	}
	// s was never accepted. e is a different order if s was rejected, or if the price or quantity differs.
	return s.hasStart && s.filled == 0 && (s.ending == shapes.Reject || e.terms().differFrom(s.terms()))
}

// restates reports whether e restates the open order found by its ClOrdID, with the same side, price and quantity. Some
// venues send such a report each morning, to give a new OrderID to an order that stayed open overnight.
func (e *Event) restates(byClient orderClaim) bool {
	s := byClient.order
	if e.Kind != shapes.Memo || e.IsCopy() || e.Order == 0 || !byClient.agrees {
		return false
	}
	hasLapsed := !byClient.isToday && s.notes&flagDayOnly != 0
	hasSameTerms := e.Client == s.client && e.Side == s.side && e.Qty != 0 && !e.terms().differFrom(s.terms())
	return hasSameTerms && !s.isOver() && !hasLapsed
}

// takesUp reports whether e, whose OrderID is new, continues the working order with its ClOrdID exactly where that
// order's reports have left off. Some senders give each report an OrderID of its own.
func (e *Event) takesUp(byClient orderClaim) bool {
	s := byClient.order
	if !byClient.agrees || e.Order == 0 || e.Opens() || e.IsCopy() || e.Kind == shapes.Replace {
		return false
	}
	isWorking := (byClient.isToday || s.notes&flagLasting != 0) && !s.isOver()
	isSameOrder := e.Client == s.client && e.Side == s.side && e.Flags&shapes.FlagImplied == 0
	statesQuantity := e.Kind != shapes.Execute || e.HasLeaves
	hasOtherQuantity := statesQuantity && differ(s.orderedIn(e), s.qty)
	followsOn := (e.hasTotals() || e.IsUntraded) && e.tradedBefore() == s.knownFilled()
	return isWorking && isSameOrder && !hasOtherQuantity && followsOn
}

// hasPriorOf reports whether e should join c, the match by e's OrigClOrdID. s is the match by e's OrderID, or nil.
func (e *Event) hasPriorOf(c orderClaim, s *orderState) bool {
	other := c.order
	switch {
	case !c.agrees, other == s:
		return false
	case s != nil && (s.hasStart || s.client == e.Prior):
		// The OrderID has already identified s. Merge s and the other order only if they are halves of one order:
		// today's reports gave the other order only a ClOrdID, and s only an OrderID.
		return c.isToday && other.order == 0 && s.client == 0
	case !differ(e.Order, other.order): // the OrderIDs do not conflict
	case !c.isToday && other.client != e.Prior: // the order used this ClOrdID on an earlier day, and has a new one
		return false
	case !c.isToday && other.isOver(): // the order ended on an earlier day
		return false
	case other.client != e.Prior && e.hasLessThan(other) && !e.hasRestOf(other):
		// The order no longer has this ClOrdID, and neither CumQty nor LeavesQty matches its fills.
		return false
	case e.contradicts(other): // e reports an open quantity or a fill, but the order has ended
		return false
	}
	return c.isToday || e.continues(other)
}

// hasClientOf reports whether e belongs to c, the last order with e's ClOrdID. s is the order found by the other IDs,
// or nil. An equal ClOrdID is weak evidence: several clients, or one client on several days, may use the same value.
func (e *Event) hasClientOf(c orderClaim, s *orderState) bool {
	other := c.order
	switch {
	case !c.agrees, other == s:
		return false
	case s == nil:
		// Different OrderIDs mean different orders, unless e acknowledges an order that is pending. The pending
		// report's OrderID was then only a placeholder, such as -1.
		isPending := c.isToday && other.hasStart && !other.isAccepted && other.filled == 0 && other.ending == 0
		isAnswer := isPending && e.Kind == shapes.New && !e.terms().differFrom(other.terms())
		isReplacement := e.Kind == shapes.Replace && e.Prior == 0 && other.awaitsReplacement(e, c)
		return isAnswer || isReplacement || (!differ(e.Order, other.order) && (c.isToday || e.continues(other)))
	case !c.isToday: // a ClOrdID from an earlier day does not link two orders
		return false
	case s.client == e.Client: // s has this ClOrdID itself, so the other order only shares it
		return false
	case s.hasStart && other.hasStart && s.client != 0: // each order has its own first report, so they are separate
		return false
	}
	// A cancel or replace request without an OrderID shows that its ClOrdID and OrigClOrdID name the same order.
	isRequest := e.Order == 0 && e.Prior != 0 && !other.hasStart
	// Otherwise merge the two orders unless their OrderIDs conflict.
	return isRequest || !differ(cmp.Or(e.Order, s.order), other.order)
}

// awaitsReplacement reports whether e, a replacement that names no earlier ID, answers a request for s. The pending
// report of that request has had the OrderID of s and the ClOrdID of e. c is the match by that ClOrdID.
func (s *orderState) awaitsReplacement(e *Event, c orderClaim) bool {
	return c.isToday && s.isAccepted && s.client != e.Client && e.Side == s.side && !s.isOver()
}

// continues reports whether e belongs to s, an order that used one of e's IDs on an earlier day.
func (e *Event) continues(s *orderState) bool {
	switch {
	case e.contradicts(s):
		return false
	case e.skipsClientOf(s) && e.hasLessThan(s) && !e.hasRestOf(s):
		// The ClOrdID does not match, and neither CumQty nor LeavesQty matches the order's fills.
		return false
	case s.isOver() && e.isOppositeTo(s) && e.Flags&shapes.FlagImplied == 0:
		return false
	case e.endsOtherThan(s):
		return false
	case !e.Opens(): // a report that cannot start an order, such as a fill, continues s
		return true
	case e.Flags&fixrecord.Working != 0: // the order is still working, as when the venue rejects a duplicate
		return true
	}
	// A first report on a later day usually starts a new order with reused IDs. But an order that lasts may be
	// acknowledged again each morning, and a request to change it need not name its ClOrdID.
	mayResume := s.ending == 0 || (s.ending == shapes.Expire && s.isPresumedOver)
	if e.Order != s.order || e.Sym != s.sym || e.Qty != s.qty || !mayResume {
		return false
	}
	hasSameTotal := e.CumQty == s.knownFilled() || s.notes&flagAmended != 0
	isUnchanged := e.Side == s.side && e.Px == s.px && hasSameTotal
	isLasting := s.notes&flagLasting != 0 && !s.isOver() && isUnchanged
	if e.Kind == shapes.Pending && isLasting {
		return true
	}
	return e.Client == s.client && (isLasting || s.notes&noteDoneForDay != 0)
}

// endsOtherThan reports whether e ends an order with other terms than s, which had ended for good on an earlier day.
// Such a report has overtaken the acknowledgement of its own order.
func (e *Event) endsOtherThan(s *orderState) bool {
	mayResume := s.ending == shapes.Expire && s.notes&flagDayOnly == 0
	isEnding := e.Kind == shapes.Cancel || e.Kind == shapes.Expire
	if !isEnding || !s.isOver() || mayResume {
		return false
	}
	hasRestarted := s.more != nil && s.more.base > 0 // so s has another quantity than its reports
	return differ(e.Px, s.px) || (e.deniesFillsOf(s) && differ(e.Qty, s.qty) && !hasRestarted)
}

// skipsClientOf reports whether e refers to a ClOrdID other than that of s, as if a replacement were missing.
func (e *Event) skipsClientOf(s *orderState) bool {
	if e.Kind == shapes.Replace {
		return differ(e.Prior, s.client)
	}
	return e.hasOtherClient(s)
}

// hasLessThan reports whether e shows a lower filled total than s already has, not counting e's own fill. It is always
// false if s has a bust or correction, which could explain the drop, or if e does not show a working order.
func (e *Event) hasLessThan(s *orderState) bool {
	return e.isWorking() && s.notes&flagAmended == 0 && e.tradedBefore() < s.knownFilled()
}

// hasRestOf reports whether e's LeavesQty is consistent with the fills of s. If so, e may belong to s even though its
// CumQty is too low: some senders omit CumQty, or restart it with each day or replacement.
func (e *Event) hasRestOf(s *orderState) bool {
	if !e.HasLeaves {
		return true
	}
	rest := e.Leaves
	if e.Kind == shapes.Execute {
		rest += e.Qty
	}
	ordered := s.qty
	if s.more != nil {
		ordered += s.more.beyond
	}
	isUnchanged := rest == ordered-s.knownFilled()       // LeavesQty equals the order's open quantity
	leavesRoom := s.orderedIn(e)-rest >= s.knownFilled() // OrderQty - LeavesQty covers the known fills
	return isUnchanged || leavesRoom
}

// tradedBefore returns the CumQty of e, minus e's own quantity if e is a fill.
func (e *Event) tradedBefore() int64 {
	if e.Kind == shapes.Execute {
		return e.CumQty - e.Qty
	}
	return e.CumQty
}

// contradicts reports whether e shows a working order although s has ended. Callers take that as evidence that e
// belongs to another order with the same ID.
func (e *Event) contradicts(s *orderState) bool {
	if !e.isWorking() {
		return false
	}
	switch s.ending {
	case 0: // s has no final status, but may be completely filled
		return s.isOver() && e.tradedBefore() < s.filled
	case shapes.Expire: // an expired order can resume, unless it is a day order
		return s.notes&flagDayOnly != 0
	}
	return true // s was cancelled, rejected or reported as filled
}

// noteRivals runs after e has started a new order. It adds a warning note to existing orders that e may belong to.
func (e *Event) noteRivals(byID, byPrior, byClient orderClaim) {
	if e.Opens() {
		return
	}
	if byID.order != nil && !byID.agrees && !differ(e.Client, byID.order.client) { // only account or symbol differs
		byID.order.notes |= noteNamesake
	}
	if byPrior.agrees && byPrior.isToday && !byPrior.order.isOver() { // an open order had the OrigClOrdID today
		byPrior.order.notes |= noteNamesake
	}
	if byClient.agrees && byClient.isToday { // an order with another OrderID used the ClOrdID today
		byClient.order.notes |= noteNamesake
	}
}

// orderOfAmendment returns the order that a bust or correction refers to, or nil. Unlike other lookups, it does not
// make that order the owner of e's IDs: a bust may arrive days later, when newer orders use those IDs.
func (t *Table) orderOfAmendment(e *Event) *orderState {
	s := cmp.Or(t.claim(t.ids, e.Order, e).order, t.claim(t.clients, e.Client, e).order)
	if s != nil {
		s.notes |= flagAmended
	}
	return s
}
