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

var errReportsUnordered = errors.New("query: the reports of an order are not stored by time")

// orderOfReport returns the order of a record. Each order's records must come in the order of their times.
func (t *orderTable) orderOfReport(e *orderEvent) (*orderState, error) {
	if s := t.plainOrderOf(e); s != nil {
		return s, nil
	}
	byID, byPrior, byClient := t.claim(t.ids, e.order, e), t.claim(t.clients, e.prior, e), t.claim(t.clients, e.client, e)
	if e.ts < t.horizon || byID.isAfter(e) || byPrior.isAfter(e) || byClient.isAfter(e) {
		return nil, errReportsUnordered
	}
	var s *orderState
	if e.hasOrderIDOf(byID, byPrior, byClient) {
		s = byID.order
		if !byID.isToday && e.hasOtherClient(s) { // a replacement is missing, or the end of one order and the next start
			s.notes |= noteNamesake | markUnsureID
		}
	}
	if s == nil && len(t.shared) > 0 && !e.opens() {
		byPrior = t.choose(byPrior, e.prior, e)
		if e.order == 0 {
			byClient = t.choose(byClient, e.client, e)
		}
	}
	if e.hasPriorOf(byPrior, s) {
		s = t.merge(s, byPrior.order)
	}
	if e.hasClientOf(byClient, s) {
		s = t.merge(s, byClient.order)
	}
	if s == nil {
		s = t.add(e)
		if !t.knowsRivals {
			e.markRivals(byID, byClient)
		}
	}
	// An order that loses its OrderID may lack its end, or continue as the other.
	if old := byID.order; byID.agrees && old != s && old.order == e.order && old.side == e.side && !old.isOver() {
		old.notes |= noteNamesake
	}
	if e.opens() && e.kind == shapes.New {
		s.accepted = cmp.Or(s.accepted, e.order)
	}
	t.give(t.ids, e.order, s, e)
	if !byPrior.agrees { // an order that has had the ID may have had it on another day
		t.give(t.clients, e.prior, s, e)
	}
	t.give(t.clients, e.client, s, e)
	return s, nil
}

// plainOrderOf is orderOfReport for most records, in fewer steps: their IDs are both new, or both today's
// of one order. It returns nil for the others.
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
		*ofID, *ofClient = ownerValue(s, e.day), ownerValue(s, e.day)
		return s
	}
	s, day := t.resolve(*ofID)
	if day != e.day || e.kind == shapes.New || s.last > e.ts || !s.agreesWith(e) {
		return nil
	}
	return s
}

// choose decides between the last order with a ClOrdID and an earlier one that still has it, if the record has no
// OrderID of either. It notes both if their CumQty does not tell.
func (t *orderTable) choose(last orderClaim, id nameID, e *orderEvent) orderClaim {
	other, day := t.resolve(t.shared[sharedName{tableName{ofClients, id}, e.account, e.sym}])
	if !last.agrees || other == nil || other == last.order || other.isOver() || other.client != id {
		return last
	}
	fits := func(s *orderState) bool { return e.HasLeaves && e.CumQty == s.filled }
	if last.order.isOver() || last.order.client != id || (fits(other) && !fits(last.order)) {
		return orderClaim{other, day == e.day, true}
	}
	if fits(other) || !fits(last.order) {
		other.notes |= noteNamesake | markUnsureID
		last.order.notes |= noteNamesake | markUnsureID
	}
	return last
}

func (c orderClaim) isAfter(e *orderEvent) bool { return c.order != nil && c.order.last > e.ts }

func (e *orderEvent) hasOtherClient(s *orderState) bool {
	return differ(e.client, s.client) && e.prior != s.client
}

// hasOrderIDOf reports whether a record belongs to the last order with its OrderID. That outranks the other IDs, except
// where the venue may have used it again.
func (e *orderEvent) hasOrderIDOf(byID, byPrior, byClient orderClaim) bool {
	s := byID.order
	if s == nil {
		return false
	}
	isOtherClient := e.hasOtherClient(s)
	if !byID.agrees { // the fill of a leg need not say what it is, but keeps no totals
		isLeg := e.isTrade() && !e.HasLeaves && s.hasStart && !isOtherClient && !differ(e.account, s.account)
		return isLeg && (byID.isToday || !s.isOver())
	}
	if byID.isToday {
		return e.kind != shapes.New || !isOtherClient || !s.isOver()
	}
	replacesOther := e.kind == shapes.Replace && byPrior.agrees && byPrior.order != s
	if replacesOther && (s.client != e.prior || s.isOver()) {
		return false
	}
	isOfPending := byClient.agrees && byClient.isToday && byClient.order.order == 0
	if isOtherClient && (s.isOver() || s.notes&markDayOnly != 0 || isOfPending) {
		return false
	}
	return e.continues(s)
}

// hasPriorOf reports whether a record belongs to the last order with the ClOrdID that it replaces or cancels. s is the
// order of its OrderID, or nil.
func (e *orderEvent) hasPriorOf(c orderClaim, s *orderState) bool {
	switch {
	case !c.agrees, c.order == s:
		return false
	case s != nil && (s.hasStart || s.client == e.prior): // it has had that ID itself
		return c.isToday && c.order.order == 0 && s.client == 0
	case !differ(e.order, c.order.order):
	case !c.isToday && (c.order.client != e.prior || c.order.isOver()), e.contradicts(c.order):
		return false
	}
	return c.isToday || e.continues(c.order)
}

// hasClientOf is hasPriorOf for the ClOrdID of the record. Several clients, or one on several days, may choose the
// same.
func (e *orderEvent) hasClientOf(c orderClaim, s *orderState) bool {
	other := c.order
	switch {
	case !c.agrees, other == s:
		return false
	case s == nil:
		return !differ(e.order, other.order) && (c.isToday || e.continues(other))
	case !c.isToday, s.client == e.client, s.hasStart && other.hasStart && s.client != 0:
		return false
	}
	isRequest := e.order == 0 && e.prior != 0 && !other.hasStart
	return isRequest || !differ(cmp.Or(e.order, s.order), other.order)
}

// continues reports whether a report belongs to the order that had one of its IDs on an earlier day. Some venues
// accept an order again each morning.
func (e *orderEvent) continues(s *orderState) bool {
	if e.contradicts(s) {
		return false
	}
	isWaiting := s.notes&noteDoneForDay != 0 && s.ending == 0
	isRenewal := isWaiting && e.order == s.order && e.client == s.client && e.sym == s.sym && e.qty == s.qty
	return !e.opens() || isRenewal || e.flags&fixrecord.Working != 0
}

// contradicts reports whether the totals of a report rule out an order of another day or OrderID. The report is then of
// another order, whose earlier reports are missing.
func (e *orderEvent) contradicts(s *orderState) bool {
	if (!e.HasLeaves && e.CumQty == 0) || e.flags&(fixrecord.Late|fixrecord.Rebuilt) != 0 {
		return false
	}
	traded := e.CumQty
	if e.kind == shapes.Execute {
		traded -= e.qty
	}
	isWorking := e.Leaves > 0 || e.kind == shapes.Execute
	isGone := s.ending != 0 && (s.ending != shapes.Expire || s.notes&markDayOnly != 0)
	return isWorking && (isGone || (s.isOver() && s.ending == 0 && traded < s.filled))
}

// markRivals notes the orders that a report may be of after all, although it has begun another.
func (e *orderEvent) markRivals(byID, byClient orderClaim) {
	if e.opens() {
		return
	}
	if byID.order != nil && !byID.agrees && !differ(e.client, byID.order.client) {
		byID.order.notes |= noteNamesake
	}
	if byClient.agrees && byClient.isToday {
		byClient.order.notes |= noteNamesake
	}
}

// orderOfAmendment returns the order that a bust or correction names, or nil. That may be days late, when its IDs
// belong to others, so it takes none of them.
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
