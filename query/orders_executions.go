package query

import (
	"cmp"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// This file has what a record of executions does to its order. The records come in the order of their times. One that
// keeps the sender's totals corrects the arithmetic, which then serves until the next such record.

// statedTotals are what the reports of an order say beside its fills.
type statedTotals struct {
	cumQty, cumQtyAt int64 // the latest that a record keeps, and its time
	surplus          int64 // of the stored fills over that
	beyond           int64 // CumQty plus LeavesQty, less the quantity: the venue may decline a rest
	leavesAt         int64 // the time of the last report with a rest, if the order has markLeaves
	amendment        *netFill
}

// applyReport is for executions, whose order events have the whole quantity of the order.
func (t *orderTable) applyReport(s *orderState, e *orderEvent) {
	if e.day > s.day {
		s.beginDay(e)
	}
	isOld, ending := s.precedesState(e), s.ending
	t.applyKind(s, e)
	if e.flags&shapes.FlagImplied != 0 {
		s.notes |= markMultileg
	}
	if isRequest := e.prior != 0 && e.kind != shapes.Replace; !isRequest {
		s.takeDuration(e.flags)
	}
	if !isOld {
		s.notes &^= noteOtherLeaves
		if e.flags&fixrecord.OtherLeaves != 0 {
			s.notes |= noteOtherLeaves
		}
		if e.CumQty > 0 || e.HasLeaves {
			t.applyTotals(s, e)
		}
	}
	s.applyStatus(e, ending)
}

// applyStatus takes the state in the flags of a report. before is the ending that the order has had.
func (s *orderState) applyStatus(e *orderEvent, before shapes.Kind) {
	isUnknown := e.flags&(fixrecord.Status|fixrecord.Endings) == fixrecord.Status|fixrecord.Rejected
	if isUnknown && (s.isAccepted || s.filled > 0) { // the answer to a question about an order that the venue cannot find
		if !s.isOver() {
			s.notes |= noteUnclear
		}
		return
	}
	s.applyEnding(e.flags)
	if e.flags&fixrecord.Filled != 0 && e.kind != shapes.Execute && e.CumQty == 0 {
		s.notes |= markUncounted
	}
	isPaused := e.flags&fixrecord.DoneForDay != 0 || (e.kind == shapes.Expire && e.flags&fixrecord.Working != 0)
	if !isPaused {
		return
	}
	switch {
	case s.notes&markDayOnly != 0:
		s.ending = cmp.Or(s.ending, shapes.Expire)
	case s.notes&markLasting != 0:
		s.ending = before
	}
	s.notes |= noteDoneForDay
}

func (s *orderState) takeDuration(flags uint32) {
	switch {
	case flags&shapes.FlagDay != 0:
		s.notes = s.notes&^markLasting | markDayOnly
	case flags&shapes.FlagLasting != 0:
		s.notes = s.notes&^markDayOnly | markLasting
	}
}

// beginDay prepares an order for its first report of a later day.
func (s *orderState) beginDay(e *orderEvent) {
	wasDoneForDay := s.ending == shapes.Expire && s.notes&markDayOnly == 0
	if wasDoneForDay && e.kind != shapes.Reject {
		s.ending = 0
		s.notes |= noteRenewed
	}
	s.notes &^= noteDoneForDay
}

// precedesState reports whether a report shows an earlier state than one that the order has had, despite its time.
func (s *orderState) precedesState(e *orderEvent) bool {
	var stated int64
	if s.more != nil {
		stated = s.more.cumQty
	}
	filled := s.filled
	if e.kind == shapes.Execute {
		filled += e.qty
	}
	hasFalseTime := e.flags&(fixrecord.Late|fixrecord.Rebuilt) != 0 || (e.ts == s.last && s.notes&markBegun != 0)
	switch {
	case e.kind == shapes.New && e.CumQty == 0: // an acknowledgement is the first report, whatever its time
		return s.filled > 0 || stated > 0 || (s.ending != 0 && s.ending != shapes.Reject && !s.isAccepted)
	case e.kind == shapes.Pending, e.kind == shapes.Reject:
		return e.CumQty < max(filled, stated)
	case e.kind == shapes.Execute && e.CumQty <= stated && stated > 0:
		isLast := e.HasLeaves && e.Leaves == 0
		fillsGap := filled <= stated && s.notes&markAmended == 0 && !isLast
		return hasFalseTime || fillsGap
	}
	return hasFalseTime && e.CumQty > 0 && e.CumQty < max(filled, stated)
}

// applyKind is the arithmetic of a record.
func (t *orderTable) applyKind(s *orderState, e *orderEvent) {
	isLeg := e.flags&shapes.FlagImplied != 0
	switch {
	case e.kind == shapes.Execute, e.isCopy():
		t.applyReportedFill(s, e)
	case e.flags&fixrecord.Working != 0:
		s.px, s.qty = cmp.Or(s.px, e.px), cmp.Or(s.qty, e.qty)
	case e.kind == shapes.Memo:
		if isLeg || e.flags&fixrecord.Charged != 0 {
			return
		}
		if e.day > s.day && s.filled > 0 && differ(e.qty, s.qty) && differ(e.px, s.px) {
			s.notes |= noteUnclear // a stock split restates the fills too
		}
		s.px = cmp.Or(e.px, s.px)
		s.restate(e.qty)
	case isLeg && s.isAccepted && (e.enters() || e.kind == shapes.Replace):
	case e.enters(), e.kind == shapes.Replace:
		s.applyAcceptance(e)
	default:
		s.applyAnswer(e)
		s.px, s.qty = cmp.Or(s.px, e.px), cmp.Or(s.qty, e.qty)
	}
}

// applyAcceptance is for an entry or a replacement.
func (s *orderState) applyAcceptance(e *orderEvent) {
	isEntry := e.enters() && e.prior == 0
	s.hasStart = s.hasStart || isEntry
	if isResent := isEntry && s.isAccepted && s.qty > 0; isResent {
		return
	}
	ending, hasLaterState := s.ending, isEntry && s.notes&markLeaves != 0
	endingIsLater := (isEntry || e.ts == s.last) && ending != shapes.Reject
	s.accept(e)
	if endingIsLater {
		s.ending = ending
	}
	if e.kind == shapes.Replace {
		s.notes &^= markDayOnly
	}
	if !hasLaterState {
		s.restate(e.qty)
	}
}

// restate gives an order another quantity, unless that is 0.
func (s *orderState) restate(qty int64) {
	if qty == 0 {
		return
	}
	s.qty = qty
	if s.more != nil {
		s.more.beyond = 0
	}
}

// applyTotals takes the CumQty and LeavesQty of the latest report, after its arithmetic.
func (t *orderTable) applyTotals(s *orderState, e *orderEvent) {
	more, ordered := t.rare(s), s.qty
	if e.kind == shapes.Execute {
		ordered = cmp.Or(e.Quantity, e.CumQty+e.Leaves)
	}
	cumQty := s.cumQtyOf(e, ordered)
	if cumQty > 0 {
		more.cumQty, more.cumQtyAt = cumQty, e.ts
		more.surplus = max(0, s.filledAt(e.ts)-cumQty)
	}
	traded := cmp.Or(cumQty, s.filled)
	if !e.HasLeaves || s.notes&noteLegs != 0 {
		return
	}
	isUntraded := e.CumQty == 0 && e.kind != shapes.Execute && s.filled > 0 && traded+e.Leaves > ordered
	if isUntraded {
		s.notes |= noteSurplus
	}
	if wasReplaced := traded+e.Leaves != s.qty+more.beyond; wasReplaced && e.prior == 0 {
		s.client = cmp.Or(e.client, s.client)
	}
	if e.kind == shapes.Execute || s.qty == 0 {
		s.qty = cmp.Or(e.Quantity, traded+e.Leaves)
	}
	more.beyond = traded + e.Leaves - s.qty
	s.notes |= markLeaves
	if e.Leaves == 0 {
		return
	}
	more.leavesAt = e.ts
	if s.ending != 0 && e.ts > s.last {
		s.ending = 0
		s.notes |= noteRenewed
	}
}

// cumQtyOf returns the CumQty of a report, or 0. Some senders count it for each fill, day or replacement, which their
// LeavesQty then shows.
func (s *orderState) cumQtyOf(e *orderEvent, ordered int64) int64 {
	if !e.HasLeaves || e.CumQty == 0 {
		return e.CumQty
	}
	implied := ordered - e.Leaves
	if ordered == s.qty {
		implied += s.more.beyond
	}
	repeatsFill := e.kind == shapes.Execute && e.CumQty == e.qty && e.Quantity != 0 && implied%e.qty == 0
	if implied > e.CumQty && (implied == s.filled || repeatsFill) {
		return implied
	}
	return e.CumQty
}

// applyEnding takes a final status from the flags of a report.
func (s *orderState) applyEnding(flags uint32) {
	switch flags & fixrecord.Endings {
	case fixrecord.Cancelled:
		s.ending = shapes.Cancel
	case fixrecord.Expired:
		s.ending = shapes.Expire
	case fixrecord.Filled:
		s.ending = cmp.Or(s.ending, shapes.Execute)
	case fixrecord.Rejected:
		s.ending = cmp.Or(s.ending, shapes.Reject)
	}
}

func (t *orderTable) applyReportedFill(s *orderState, e *orderEvent) {
	isOpposite := e.side <= shapes.Sell && e.side == s.side.Opposite()
	if differ(e.sym, s.sym) || isOpposite || e.flags&shapes.FlagImplied != 0 {
		s.notes |= noteLegs
	}
	if e.net != nil && e.net.qty < e.qty {
		s.notes |= noteReopened
	}
	if e.net != nil {
		s.notes |= markAmended
		more := t.rare(s)
		more.amended = append(more.amended, amendedFill{e.qty, e.net})
		if more.amendment == nil || e.net.ts >= more.amendment.ts {
			more.amendment = e.net
		}
		t.uncharged += footprint[amendedFill]()
	}
	s.notes &^= noteRenewed
	switch {
	case e.isCopy() && e.flags&(fixrecord.Capture|fixrecord.Confirms) != 0:
	case e.isCopy():
		s.fill(&t.rare(s).copied, e)
	case e.flags&fixrecord.Capture != 0:
		s.fill(&t.rare(s).captured, e)
	default:
		s.fill(&s.fillTotal, e)
	}
}

// An amendedFill has the quantity that a fill was reported with, and its amendments.
type amendedFill struct {
	qty int64
	net *netFill
}

// at returns the least and the most that the fill can have had at a time. An amendment at that very time may have come
// before or after a report, so it is not allowed to suggest a disagreement.
func (f amendedFill) at(ts int64) (least, most int64) {
	least = f.qty
	for net := f.net; net != nil; net = net.before {
		if net.ts <= ts {
			least, most = min(least, net.qty), max(most, net.qty)
		}
		if net.ts < ts {
			return least, most
		}
	}
	return least, max(most, f.qty)
}

// filledAt returns the least that the fills so far have had at a time.
func (s *orderState) filledAt(ts int64) int64 {
	filled := s.filled
	for _, fill := range s.more.amended {
		least, _ := fill.at(ts)
		filled += least - fill.net.qty
	}
	return filled
}

// settleReports completes an order of executions after its last record.
func (s *orderState) settleReports() {
	traded, total := s.filled, s.qty
	if more := s.more; more != nil {
		traded, total = s.settleFilled(), s.qty+more.beyond
		s.settleAmendment()
	}
	s.left = max(0, total-traded)
	if s.ending == shapes.Execute && s.left > 0 && s.notes&(markUncounted|markAmended|noteLegs) == markUncounted {
		s.filled, s.left = s.filled+s.left, 0
		s.notes |= noteUnstored
	}
	hasDeclinedRest := s.left == 0 && s.notes&markLeaves != 0 && s.notes&noteLegs == 0
	if hasDeclinedRest {
		s.ending = cmp.Or(s.ending, shapes.Execute)
	}
}

// settleFilled makes the filled quantity the sender's. Later fills count towards a larger CumQty, because they would
// have kept their own if the gap had remained. It returns the quantity that the sender counts as traded.
func (s *orderState) settleFilled() int64 {
	more := s.more
	if more.cumQty == 0 || s.notes&(noteLegs|noteUnclear) != 0 {
		return s.filled
	}
	stated, unamended := more.cumQty, s.filled
	for _, fill := range more.amended {
		_, most := fill.at(more.cumQtyAt)
		stated -= most - fill.net.qty
		unamended += fill.qty - fill.net.qty
	}
	switch {
	case more.surplus > 0:
		s.filled = max(0, s.filled-more.surplus)
		s.notes |= noteSurplus
	case stated <= s.filled:
	case more.cumQty == unamended: // a sender may leave busts in its CumQty, so this proves no gap
		s.notes |= noteUnamended
		if s.notes&markLeaves != 0 {
			return stated
		}
	default:
		s.filled = stated
		s.notes |= noteUnstored
	}
	return s.filled
}

// settleAmendment takes the status that has come with the last bust or correction.
func (s *orderState) settleAmendment() {
	last := s.more.amendment
	if last == nil {
		return
	}
	hasLaterRest := s.notes&markLeaves != 0 && s.more.leavesAt > last.ts
	switch {
	case hasLaterRest:
		s.notes &^= noteReopened
	case last.flags&fixrecord.Endings != 0:
		s.applyEnding(last.flags)
	case s.ending == shapes.Execute && last.ts >= s.last:
		s.ending = 0
	}
}
