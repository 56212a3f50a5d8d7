package query

import "example.com/ledger/internal/roles"

// This file decides which order a record belongs to, in a stream of states.

const (
	secondsPerHour = 60 * 60
	secondsPerDay  = 24 * secondsPerHour
)

// orderOfState returns the order of a state, which may be a new order. An order gets a new ID if the record names its
// previous ID.
func (t *orderTable) orderOfState(e *orderEvent) *orderState {
	s, _ := t.owner(t.ids, e.order)
	byClient, _ := t.owner(t.clients, e.client)
	isRejectedAgain := byClient != nil && byClient.order == e.order && e.report.status == roles.StatusRejected &&
		byClient.more.report.status == roles.StatusRejected && !t.isOnLaterDay(byClient, e)
	if isRejectedAgain { // rejected -1 C1, rejected -1 C2, rejected -1 C1
		return byClient
	}
	earlier, isSure := s, false
	if s != nil && s.more.report.hasEnded() {
		isSure = t.entersAfter(s, e, byClient)
		if isSure || t.hasOtherSizeOrSide(s, e) {
			s = nil
		}
	}
	mayBeLate := earlier != s && !isSure && e.side == earlier.side // filled 120 of 120, new 0 of 100
	before, _ := t.owner(t.ids, e.prior)
	if s == nil && before != nil && !before.more.report.hasEnded() {
		s = before
	}
	if s == nil {
		s = t.add(e)
		t.rare(s).stateHistory = new(stateHistory)
		t.charge(s, footprint[stateHistory]())
	}
	if mayBeLate {
		s.notes |= noteNamesake
		t.inheritFills(s, earlier)
	}
	t.give(t.ids, e.order, s, e)
	if e.client != 0 {
		t.clients.Value(uint32(e.client - 1))[0] = ownerValue(s, e.day)
	}
	return s
}

// isOnLaterDay reports whether a state is of a later trading day than the state of an order. States name no day, and a
// session may cross midnight in UTC. So the states must be an hour apart across midnight, or half a day apart with
// different terms.
func (t *orderTable) isOnLaterDay(s *orderState, e *orderEvent) bool {
	last, now := s.more.report.ts/t.perSecond, e.ts/t.perSecond
	if now/secondsPerDay > last/secondsPerDay {
		return now-last >= secondsPerHour
	}
	return now-last >= secondsPerDay/2 && e.terms().differFrom(s.terms())
}

// entersAfter reports whether a state is the entry of another order with the ID of s, which has ended. byClient is the
// order that has had the state's ClOrdID, or nil.
func (t *orderTable) entersAfter(s *orderState, e *orderEvent, byClient *orderState) bool {
	last, r := s.more.report, e.report
	isLaterDay, hasOtherTerms := t.isOnLaterDay(s, e), e.terms().differFrom(s.terms())
	hasOtherClient := differ(e.client, s.client) && byClient != s && s.hasStart && e.ts >= last.ts
	switch {
	case r.isRequest, r.lastFill.qty < 0:
		return false
	case r.lastFill.qty > 0: // an order that trades at once may have no earlier report
		return r.filled == r.lastFill.qty && isLaterDay && (hasOtherTerms || hasOtherClient)
	case r.filled != 0:
		return false
	case r.status == roles.StatusRejected: // the venue may have rejected only a request to cancel
		return (isLaterDay && hasOtherTerms) || (hasOtherClient && last.status == roles.StatusRejected)
	case r.status != roles.StatusOpen:
		return false
	}
	isRenewal := last.filled <= 0 && last.status != roles.StatusRejected && !hasOtherTerms
	return hasOtherClient || (isLaterDay && !isRenewal)
}

// hasOtherSizeOrSide reports whether a later state cannot belong to s, which has ended.
func (t *orderTable) hasOtherSizeOrSide(s *orderState, e *orderEvent) bool {
	more, r := s.more, e.report
	if e.ts <= more.report.ts {
		return false
	}
	if meaning := t.meaningOf(s, e); meaning == meansRepeat || meaning == meansBust {
		return false
	}
	if e.isOppositeTo(s) {
		return true
	}
	hasLess := r.filled != unreported && r.filled < more.report.filled
	if !hasLess || !differ(e.qty, s.qty) || r.isRequest {
		return false
	}
	if f := more.fall; f != nil && f.resemblesBust && !f.report.hasEnded() { // filled 100, 30 of 100, 30 of 200
		f.isProven = true
		return false
	}
	return e.terms() != more.entryTerms || t.isOnLaterDay(s, e)
}
