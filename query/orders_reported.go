package query

import (
	"cmp"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// This file handles streams whose records hold an order's state (status, filled or remaining quantity), with or without
// an event kind. The rules are in orders_rules.go.

// unreported stands for a quantity that the record does not state.
const unreported = -1

// A stateReport is the state of an order according to one record.
type stateReport struct {
	ts             int64
	lastFill       lastFill
	filled, leaves int64 // CumQty and LeavesQty; each may be unreported
	key            int64 // the stored status value, encoded like roles.Value.Key
	status         uint8 // a roles.Status constant; 0 if the stored status is not recognized
	isPartial      bool  // the status says that the order is partly filled
	isRequest      bool  // the status says that a cancellation or a replacement is pending
}

func (r stateReport) hasEnded() bool { return r.status > roles.StatusOpen }

// A stateHistory holds the facts that an order keeps from its earlier states.
type stateHistory struct {
	fills        heldFills     // the order's fills and busts; empty unless state records have LastQty
	fall         *fallenState  // the state if a drop in the filled total was real; nil while no drop is in doubt
	laterTerms   []orderTerms  // those of its other records, where they differ
	entryTerms   orderTerms    // the price and quantity in the order's first record
	hasFallen    bool          // a drop in the filled total was proven real, so later drops are trusted too
	endsWithZero bool          // a final report had a filled total of 0
	renewal      unsureCells   // what is in doubt because the report that renewed the order may only be late
	earlier      *stateHistory // of the ended order with the same ID, while the reports of this one may be late ones of that
	isFollowed   bool          // this order or another has such a doubt after the last record
	charged      int64         // the bytes charged to the memory budget, to be credited back on eviction
}

// charge counts bytes of an order's history against the memory budget.
func (t *orderTable) charge(s *orderState, bytes int64) {
	s.more.charged += bytes
	t.uncharged += bytes
}

// endingFlags maps each final status to the matching flag of an execution report.
var endingFlags = [...]uint32{roles.StatusFilled: fixrecord.Filled, roles.StatusCancelled: fixrecord.Cancelled,
	roles.StatusRejected: fixrecord.Rejected, roles.StatusExpired: fixrecord.Expired}

// besideKind adds the order state r to e, for a stream that has both event kinds and state fields. It usually ignores a
// LeavesQty or filled total of 0, because many writers leave those fields unset in most kinds of event.
func (r *stateReport) besideKind(e *orderEvent, isExecution bool) {
	isRequest := e.kind == shapes.Pending || e.kind == shapes.Reject
	isCaptured := isExecution && e.flags&fixrecord.Capture != 0
	if isRequest || isCaptured {
		return
	}
	isUsedUp := e.isTrade() && (r.filled != 0 || r.status == roles.StatusFilled)
	if r.leaves == 0 && !isUsedUp {
		r.leaves = unreported
	}
	if !isExecution {
		if e.kind == shapes.Cancel && r.status == roles.StatusOpen && r.leaves == unreported {
			r.status = roles.StatusCancelled
		}
		e.report = r
		return
	}
	if r.filled > 0 {
		e.CumQty = r.filled
	}
	if r.leaves != unreported {
		e.Leaves, e.HasLeaves = r.leaves, true
	}
	if e.flags&fixrecord.Endings == 0 {
		e.flags |= endingFlags[r.status]
	}
}

// takeReport merges the state fields of an order book event, such as its filled quantity, into the event's order.
func (t *orderTable) takeReport(s *orderState, e *orderEvent) {
	if e.net != nil {
		s.notes |= markAmended
	}
	if e.isFill && s.more != nil && e.ts > s.more.report.ts && !t.tradesInOrders {
		s.more.sinceReport += e.qty
	}
	if e.report == nil {
		return
	}
	more := t.rare(s)
	// joinReport would treat a lower filled total as stale. Unless e is older, bypass it after a bust or correction,
	// for a replacement, and for a total of 0 in any event but the order's entry, because that 0 is an unset field.
	startsAgain := s.notes&markAmended != 0 || e.kind == shapes.Replace || (e.report.filled == 0 && !e.enters())
	switch {
	case s.notes&markReported == 0, startsAgain && e.ts >= more.report.ts:
		more.report, more.sinceReport = *e.report, 0
	case s.joinReport(*e.report):
		more.sinceReport = 0
	}
	s.notes |= markReported
}

// settleReport overrides the quantities summed from the order's events with the reported state, if there is one.
func (t *orderTable) settleReport(s *orderState) {
	if s.notes&markReported == 0 {
		return
	}
	r, later := s.more.report, s.more.sinceReport
	if r.filled != unreported {
		s.notes &^= noteNoFills
	}
	switch {
	case r.filled <= 0, s.notes&markAmended != 0:
	case r.filled > s.filled:
		s.left, s.filled = max(0, s.left-(r.filled-s.filled)), r.filled
		s.notes |= noteUnstored
	case r.filled < s.filled && !t.fillsApart:
		s.more.surplus, s.filled = s.filled-r.filled, r.filled
		s.notes |= noteSurplus
	case t.fillsApart: // stored fills beyond the reported total must have happened after the report
		later = s.filled - r.filled
	}
	if r.leaves != unreported && !r.hasEnded() {
		s.left, s.ending = max(0, r.leaves-later), 0
		s.notes |= markLeaves
		if s.left == 0 {
			s.ending = shapes.Execute
		} else if s.notes&noteNoFills == 0 {
			s.qty = s.filled + s.left
		}
	}
	if r.hasEnded() {
		s.ending = 0
		s.applyEnding(endingFlags[r.status])
	}
}

// complete infers the values that the report omits. qty is the order's quantity, or 0 if unknown.
func (r *stateReport) complete(qty int64, hasStatus bool) {
	if r.status == roles.StatusOpen && r.leaves == unreported && r.filled != unreported && qty > 0 {
		r.leaves = max(0, qty-r.filled)
	}
	if r.status == roles.StatusOpen && r.leaves == 0 {
		r.status = r.statusWithoutLeaves(qty, hasStatus)
	}
	if r.status == 0 && qty > 0 && r.filled >= qty { // a completely filled order is filled, even with an unknown status
		r.status = roles.StatusFilled
	}
	switch {
	case r.filled != unreported:
	case r.status == roles.StatusRejected:
		r.filled = 0
	case r.status == roles.StatusFilled && qty > 0:
		r.filled = qty
	case r.status == roles.StatusOpen && r.leaves != unreported && qty >= r.leaves:
		r.filled = qty - r.leaves
	}
}

// statusWithoutLeaves infers the status of an order that has LeavesQty 0 but no final status.
func (r stateReport) statusWithoutLeaves(qty int64, hasStatus bool) uint8 {
	isShort := r.filled != unreported && r.filled < qty
	switch {
	case isShort && hasStatus: // return unknown: the status says open, yet nothing is left and the order is not filled
		return 0
	case isShort:
		return roles.StatusCancelled
	case r.filled == unreported && !hasStatus:
		return statusEnded
	}
	return roles.StatusFilled
}

// statusEnded is the status of an order that has ended, when it is unknown whether it was filled or cancelled.
const statusEnded = roles.StatusExpired + 1

func (t *orderTable) applyState(s *orderState, e *orderEvent) {
	if e.isFill {
		t.applyTrade(s, e)
		return
	}
	more, r := s.more, e.report
	isOtherID := e.order != s.order
	isReplaced := s.isAccepted && isOtherID && (e.prior == s.order || e.ts > more.report.ts)
	meaning := meansNothing
	if !t.fillsApart {
		meaning = t.takeLastFill(s, e)
	}
	if r.hasEnded() { // add the note "renewed" now; settleState removes it unless the order has reopened
		s.notes |= noteRenewed
	}
	decides := true
	switch {
	case !s.isAccepted:
		more.report, more.entryTerms = *r, e.terms()
	case isReplaced: // a replacement with a new order ID restarts the filled total
		more.report, more.fall = *r, nil
	case isOtherID && e.ts < more.report.ts: // a late report under the ID that was replaced
		decides = false
	case meaning == meansBust:
		s.applyBust(e)
		decides = false
	case t.isOutdated(s, e, meaning):
		decides = false
	default:
		before, isSameDay := more.report, !t.isOnLaterDay(s, e)
		t.followFall(s, e)
		decides = !s.adoptFall() && s.joinReport(*r)
		if decides {
			s.followRenewal(before, e, isSameDay)
		}
	}
	s.entry = min(s.entry, e.ts)
	s.hasStart = s.hasStart || r.filled == 0
	t.keepTerms(s, e)
	more.endsWithZero = more.endsWithZero || (r.hasEnded() && r.filled == 0)
	if decides {
		s.accept(e)
		s.qty = cmp.Or(e.qty, s.qty)
	}
}

// followRenewal keeps the doubt about an order that is open again on the day of its end. With the times of arrival, a
// late report looks the same. A further fill ends the doubt.
func (s *orderState) followRenewal(before stateReport, e *orderEvent, isSameDay bool) {
	more := s.more
	switch {
	case more.report.hasEnded(), more.report.filled > before.filled:
		more.renewal = 0
	case before.hasEnded() && isSameDay, more.renewal != 0:
		more.renewal |= unsureStatus
		if e.terms().differFrom(s.terms()) {
			more.renewal |= unsureTerms
		}
	}
}

// isOutdated reports whether to ignore e: it predates a bust, or is a duplicate that would wrongly change the order.
func (t *orderTable) isOutdated(s *orderState, e *orderEvent, meaning fillMeaning) bool {
	state, r := s.more.report, e.report
	if s.more.fills.hasBust && e.ts < s.more.fills.bustedAt {
		return true
	}
	if r.hasEnded() { // ignore a repeated final report whose filled total is 0
		return r.filled == 0 && s.more.endsWithZero && r.status == state.status && state.filled > 0
	}
	if meaning != meansRepeat {
		return false
	}
	wouldRenew := state.hasEnded() && !t.isOnLaterDay(s, e)
	return r.filled != state.filled || wouldRenew
}

// settleState computes an order's final quantities from its merged reports and its stored fills. Fills in excess of the
// reported total are assumed to have happened after the last report.
func (t *orderTable) settleState(s *orderState) {
	r := &s.more.report
	s.left = r.leaves
	s.findFirstFill()
	hasItsFills := t.hasLastFills && s.more.captured.filled == s.more.base+r.filled
	if s.mayHaveRestarted() && !hasItsFills {
		s.notes |= noteOverruled
	}
	if f := s.more.fall; f != nil && (!hasItsFills || f.isNeverLate) {
		s.doubtFall()
	}
	if !r.hasEnded() {
		s.unsure |= s.more.renewal
	}
	if base := s.more.base; base > 0 && r.filled != unreported {
		r.filled += base
		if s.qty > 0 {
			s.qty += base
		}
	}
	switch {
	case !t.fillsApart:
		s.filled, s.value = r.filled, s.more.captured.value
		if t.hasLastFills {
			s.compareLastFills()
		}
	case r.filled > s.filled:
		s.filled = r.filled
		s.notes |= noteUnstored
	case r.leaves == unreported && s.qty > 0:
		s.left = max(0, s.qty-s.filled)
	case r.leaves != unreported && r.filled != unreported:
		s.left = max(0, r.leaves-(s.filled-r.filled))
	}
	if r.status == roles.StatusOpen && s.left == 0 {
		r.status = roles.StatusFilled
	}
	if s.qty > 0 && s.filled > s.qty {
		s.notes |= noteOverfilled
	}
	if r.status == 0 {
		s.notes |= noteUnclear
	}
	if r.hasEnded() {
		s.notes &^= noteRenewed | noteNamesake
	} else if s.number <= t.beforeGap {
		s.notes |= noteGap
	}
}

// reportedStatus returns the status and open quantity of an order in a stream of order states.
func (s *orderState) reportedStatus() (status string, open int64) {
	r := s.more.report
	switch {
	case r.status == statusEnded:
		return "unknown", 0
	case s.unsure&unsureStatus != 0:
		return "unknown", openUnknown
	case r.hasEnded():
		return roles.StatusWord(r.status), 0
	case s.notes&notesUnknown != 0:
		return "unknown", openUnknown
	}
	status, open = "open", s.left
	if s.filled > 0 {
		status = "partial"
	}
	if open == unreported {
		open = openUnstated
	}
	return status, open
}
