package orders

import (
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/roles"
)

// This file decides which order a record belongs to, when each record holds its order's whole state.

const (
	secondsPerHour = 60 * 60
	secondsPerDay  = 24 * secondsPerHour
)

// orderOfState finds or creates the order of a state record. A record with a new ID continues an open order if its
// prior ID (the ID that it replaces) names that order.
func (t *Table) orderOfState(e *Event) *orderState {
	s, _ := t.owner(t.ids, e.Order)
	byClient, _ := t.owner(t.clients, e.Client)
	isRejectedAgain := byClient != nil && byClient.order == e.Order && e.Report.Status == roles.StatusRejected &&
		byClient.more.report.Status == roles.StatusRejected && !t.isOnLaterDay(byClient, e)
	if isRejectedAgain { // a repeated rejection is matched by ClOrdID, since rejected orders may share an OrderID
		return byClient
	}
	earlier, isSure := s, false
	if s != nil && s.more.report.hasEnded() {
		isSure = t.entersAfter(s, e, byClient)
		if isSure || t.hasOtherSizeOrSide(s, e) {
			s = nil
		}
	}
	mayBeLate := earlier != s && !isSure && e.Side == earlier.side // e may be just a late report of the ended order
	before, _ := t.owner(t.ids, e.Prior)
	if s == nil && before != nil && !before.more.report.hasEnded() {
		s = before
	}
	if s == nil {
		s = t.add(e)
		t.rare(s).stateHistory = new(stateHistory)
		s.more.fills.isRegular = e.Order != 0 && !t.Suspects.mayHave(t.ids.WordsOf(e.Order))
		t.charge(s, budget.Footprint[stateHistory]())
	}
	if mayBeLate {
		s.notes |= noteNamesake
		t.inheritFills(s, earlier)
		if !t.isOnLaterDay(earlier, e) {
			s.more.earlier = earlier.more.stateHistory
			earlier.notes |= flagUnsureID
		}
	}
	t.give(t.ids, e.Order, s, e)
	if e.Client != 0 {
		t.clients.Value(uint32(e.Client - 1))[0] = ownerValue(s, e.Day)
	}
	return s
}

// isOnLaterDay guesses whether e is from a later trading day than the state of s, since state records have no day
// field. A new UTC date counts only after a pause of an hour, because a session may cross midnight. On the same date, a
// new trading day requires a pause of 12 hours and a different price or quantity.
func (t *Table) isOnLaterDay(s *orderState, e *Event) bool {
	last, now := s.more.report.TS/t.PerSecond, e.TS/t.PerSecond
	if now/secondsPerDay > last/secondsPerDay {
		return now-last >= secondsPerHour
	}
	return now-last >= secondsPerDay/2 && e.terms().differFrom(s.terms())
}

// entersAfter reports whether e starts a new order that reuses the ID of s, which has ended. byClient is the last order
// with e's ClOrdID, or nil.
func (t *Table) entersAfter(s *orderState, e *Event, byClient *orderState) bool {
	last, r := s.more.report, e.Report
	isLaterDay, hasOtherTerms := t.isOnLaterDay(s, e), e.terms().differFrom(s.terms())
	hasOtherClient := differ(e.Client, s.client) && byClient != s && s.hasStart && e.TS >= last.TS
	switch {
	case r.IsRequest, r.LastFill.Qty < 0:
		return false
	case r.LastFill.Qty > 0: // a fill can be a new order's first report, if the order traded at once
		return r.Filled == r.LastFill.Qty && isLaterDay && (hasOtherTerms || hasOtherClient)
	case r.Filled != 0:
		return false
	case r.Status == roles.StatusRejected: // e could be the rejection of a cancel request, so require more evidence
		return (isLaterDay && hasOtherTerms) || (hasOtherClient && last.Status == roles.StatusRejected)
	case r.Status != roles.StatusOpen:
		return false
	}
	isRenewal := last.Filled <= 0 && last.Status != roles.StatusRejected && !hasOtherTerms
	return hasOtherClient || (isLaterDay && !isRenewal)
}

// hasOtherSizeOrSide reports whether e's side or quantity shows that e does not belong to the ended order s.
func (t *Table) hasOtherSizeOrSide(s *orderState, e *Event) bool {
	more, r := s.more, e.Report
	if e.TS <= more.report.TS {
		return false
	}
	if meaning := t.meaningOf(s, e); meaning == meansRepeat || meaning == meansBust {
		return false
	}
	if e.isOppositeTo(s) {
		return true
	}
	hasLess := r.Filled != Unreported && r.Filled < more.report.Filled
	isLackingFill := r.LastFill.Qty > 0 && more.captured.filled+r.LastFill.Qty <= more.base+more.report.Filled
	if !hasLess || !differ(e.Qty, s.qty) || r.IsRequest || isLackingFill {
		return false
	}
	if f := more.fall; f != nil && f.resemblesBust && !f.report.hasEnded() { // a bust reopened s, and e resizes it
		f.isProven = true
		return false
	}
	return !s.hasHadTerms(e) || t.isOnLaterDay(s, e)
}

// hasHadTerms reports whether an earlier record of the order had the price and the quantity of e.
func (s *orderState) hasHadTerms(e *Event) bool {
	return e.terms() == s.more.entryTerms || slices.Contains(s.more.laterTerms, e.terms())
}

// keepTerms remembers the terms that a record has given an order, up to a number that most orders stay below.
func (t *Table) keepTerms(s *orderState, e *Event) {
	const termsMax = 16
	if len(s.more.laterTerms) < termsMax && !s.hasHadTerms(e) {
		s.more.laterTerms = append(s.more.laterTerms, e.terms())
		t.charge(s, 2*budget.Footprint[orderTerms]())
	}
}

// doubtFollowed gives the status unknown to an open order whose records may be late ones of an ended order, and to
// that order. Only one of the two rows may be true.
func (t *Table) doubtFollowed() {
	for s := range t.all {
		if s.more.earlier != nil && !s.more.report.hasEnded() {
			s.more.earlier.isFollowed, s.more.isFollowed = true, true
		}
	}
	for s := range t.all {
		if s.more.isFollowed {
			s.unsure |= unsureStatus
			s.notes |= noteNamesake
		}
	}
}
