package orders

import (
	"cmp"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// This file handles streams whose records hold an order's state (status, filled or remaining quantity), with or without
// an event kind. The rules are in rules.go.

// Unreported stands for a quantity that the record does not state.
const Unreported = -1

// A Report is the state of an order according to one record.
type Report struct {
	TS             int64
	LastFill       LastFill
	Filled, Leaves int64 // CumQty and LeavesQty; each may be unreported
	Key            int64 // the stored status value, encoded like roles.Value.Key
	Status         uint8 // a roles.Status constant; 0 if the stored status is not recognized
	IsPartial      bool  // the status says that the order is partly filled
	IsRequest      bool  // the status says that a cancellation or a replacement is pending
}

func (r Report) hasEnded() bool { return r.Status > roles.StatusOpen }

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
func (t *Table) charge(s *orderState, bytes int64) {
	s.more.charged += bytes
	t.uncharged += bytes
}

// endingFlags maps each final status to the matching flag of an execution report.
var endingFlags = [...]uint32{roles.StatusFilled: fixrecord.Filled, roles.StatusCancelled: fixrecord.Cancelled,
	roles.StatusRejected: fixrecord.Rejected, roles.StatusExpired: fixrecord.Expired}

// BesideKind adds the order state r to e, for a stream that has both event kinds and state fields. It usually ignores a
// LeavesQty or filled total of 0, because many writers leave those fields unset in most kinds of event.
func (r *Report) BesideKind(e *Event, isExecution bool) {
	isRequest := e.Kind == shapes.Pending || e.Kind == shapes.Reject
	isCaptured := isExecution && e.Flags&fixrecord.Capture != 0
	if isRequest || isCaptured {
		return
	}
	isUsedUp := e.IsTrade() && (r.Filled != 0 || r.Status == roles.StatusFilled)
	if r.Leaves == 0 && !isUsedUp {
		r.Leaves = Unreported
	}
	if !isExecution {
		if e.Kind == shapes.Cancel && r.Status == roles.StatusOpen && r.Leaves == Unreported {
			r.Status = roles.StatusCancelled
		}
		e.Report = r
		return
	}
	if r.Filled > 0 {
		e.CumQty = r.Filled
	}
	if r.Leaves != Unreported {
		e.Leaves, e.HasLeaves = r.Leaves, true
	}
	if e.Flags&fixrecord.Endings == 0 {
		e.Flags |= endingFlags[r.Status]
	}
}

// takeReport merges the state fields of an order book event, such as its filled quantity, into the event's order.
func (t *Table) takeReport(s *orderState, e *Event) {
	if e.Net != nil {
		s.notes |= flagAmended
	}
	if e.IsFill && s.more != nil && e.TS > s.more.report.TS && !t.TradesInOrders {
		s.more.sinceReport += e.Qty
	}
	if e.Report == nil {
		return
	}
	more := t.rare(s)
	// joinReport would treat a lower filled total as stale. Unless e is older, bypass it after a bust or correction,
	// for a replacement, and for a total of 0 in any event but the order's entry, because that 0 is an unset field.
	startsAgain := s.notes&flagAmended != 0 || e.Kind == shapes.Replace || (e.Report.Filled == 0 && !e.Enters())
	switch {
	case s.notes&flagReported == 0, startsAgain && e.TS >= more.report.TS:
		more.report, more.sinceReport = *e.Report, 0
	case s.joinReport(*e.Report):
		more.sinceReport = 0
	}
	s.notes |= flagReported
}

// settleReport overrides the quantities summed from the order's events with the reported state, if there is one.
func (t *Table) settleReport(s *orderState) {
	if s.notes&flagReported == 0 {
		return
	}
	r, later := s.more.report, s.more.sinceReport
	if r.Filled != Unreported {
		s.notes &^= noteNoFills
	}
	switch {
	case r.Filled <= 0, s.notes&flagAmended != 0:
	case r.Filled > s.filled:
		s.left, s.filled = max(0, s.left-(r.Filled-s.filled)), r.Filled
		s.notes |= noteUnstored
	case r.Filled < s.filled && !t.FillsApart:
		s.more.surplus, s.filled = s.filled-r.Filled, r.Filled
		s.notes |= noteSurplus
	case t.FillsApart: // stored fills beyond the reported total must have happened after the report
		later = s.filled - r.Filled
	}
	if r.Leaves != Unreported && !r.hasEnded() {
		s.left, s.ending = max(0, r.Leaves-later), 0
		s.notes |= flagLeaves
		if s.left == 0 {
			s.ending = shapes.Execute
		} else if s.notes&noteNoFills == 0 {
			s.qty = s.filled + s.left
		}
	}
	if r.hasEnded() {
		s.ending = 0
		s.applyEnding(endingFlags[r.Status])
	}
}

// Complete infers the values that the report omits. qty is the order's quantity, or 0 if unknown.
func (r *Report) Complete(qty int64, hasStatus bool) {
	if r.Status == roles.StatusOpen && r.Leaves == Unreported && r.Filled != Unreported && qty > 0 {
		r.Leaves = max(0, qty-r.Filled)
	}
	if r.Status == roles.StatusOpen && r.Leaves == 0 {
		r.Status = r.statusWithoutLeaves(qty, hasStatus)
	}
	if r.Status == 0 && qty > 0 && r.Filled >= qty { // a completely filled order is filled, even with an unknown status
		r.Status = roles.StatusFilled
	}
	switch {
	case r.Filled != Unreported:
	case r.Status == roles.StatusRejected:
		r.Filled = 0
	case r.Status == roles.StatusFilled && qty > 0:
		r.Filled = qty
	case r.Status == roles.StatusOpen && r.Leaves != Unreported && qty >= r.Leaves:
		r.Filled = qty - r.Leaves
	}
}

// statusWithoutLeaves infers the status of an order that has LeavesQty 0 but no final status.
func (r Report) statusWithoutLeaves(qty int64, hasStatus bool) uint8 {
	isShort := r.Filled != Unreported && r.Filled < qty
	switch {
	case isShort && hasStatus: // return unknown: the status says open, yet nothing is left and the order is not filled
		return 0
	case isShort:
		return roles.StatusCancelled
	case r.Filled == Unreported && !hasStatus:
		return statusEnded
	}
	return roles.StatusFilled
}

// statusEnded is the status of an order that has ended, when it is unknown whether it was filled or cancelled.
const statusEnded = roles.StatusExpired + 1

func (t *Table) applyState(s *orderState, e *Event) {
	if e.isDecision() { // a later state shows its result
		return
	}
	if e.IsFill {
		t.applyTrade(s, e)
		return
	}
	more, r := s.more, e.Report
	isOtherID := e.Order != s.order
	isReplaced := s.isAccepted && isOtherID && (e.Prior == s.order || e.TS > more.report.TS)
	meaning := meansNothing
	if !t.FillsApart {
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
	case isOtherID && e.TS < more.report.TS: // a late report under the ID that was replaced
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
	s.entry = min(s.entry, e.TS)
	s.hasStart = s.hasStart || r.Filled == 0
	t.keepTerms(s, e)
	more.endsWithZero = more.endsWithZero || (r.hasEnded() && r.Filled == 0)
	if decides {
		s.accept(e)
		s.qty = cmp.Or(e.Qty, s.qty)
	}
}

// followRenewal keeps the doubt about an order that is open again on the day of its end. With the times of arrival, a
// late report looks the same. A further fill ends the doubt.
func (s *orderState) followRenewal(before Report, e *Event, isSameDay bool) {
	more := s.more
	switch {
	case more.report.hasEnded(), more.report.Filled > before.Filled:
		more.renewal = 0
	case before.hasEnded() && isSameDay, more.renewal != 0:
		more.renewal |= unsureStatus
		if e.terms().differFrom(s.terms()) {
			more.renewal |= unsureTerms
		}
	}
}

// isOutdated reports whether to ignore e: it predates a bust, or is a duplicate that would wrongly change the order.
func (t *Table) isOutdated(s *orderState, e *Event, meaning fillMeaning) bool {
	state, r := s.more.report, e.Report
	if s.more.fills.hasBust && e.TS < s.more.fills.bustedAt {
		return true
	}
	if r.hasEnded() { // ignore a repeated final report whose filled total is 0
		return r.Filled == 0 && s.more.endsWithZero && r.Status == state.Status && state.Filled > 0
	}
	if meaning != meansRepeat {
		return false
	}
	wouldRenew := state.hasEnded() && !t.isOnLaterDay(s, e)
	return r.Filled != state.Filled || wouldRenew
}

// settleState computes an order's final quantities from its merged reports and its stored fills. Fills in excess of the
// reported total are assumed to have happened after the last report.
func (t *Table) settleState(s *orderState) {
	r := &s.more.report
	s.left = r.Leaves
	s.findFirstFill()
	hasItsFills := t.HasLastFills && s.more.captured.filled == s.more.base+r.Filled
	if s.mayHaveRestarted() && !hasItsFills {
		s.notes |= noteOverruled
	}
	if f := s.more.fall; f != nil && (!hasItsFills || f.isNeverLate) {
		s.doubtFall()
	}
	if !r.hasEnded() {
		s.unsure |= s.more.renewal
	}
	if base := s.more.base; base > 0 && r.Filled != Unreported {
		r.Filled += base
		if s.qty > 0 {
			s.qty += base
		}
	}
	switch {
	case !t.FillsApart:
		s.filled, s.value = r.Filled, s.more.captured.value
		if t.HasLastFills {
			s.compareLastFills()
		}
	case r.Filled > s.filled:
		s.filled = r.Filled
		s.notes |= noteUnstored
	case r.Leaves == Unreported && s.qty > 0:
		s.left = max(0, s.qty-s.filled)
	case r.Leaves != Unreported && r.Filled != Unreported:
		s.left = max(0, r.Leaves-(s.filled-r.Filled))
	}
	if r.Status == roles.StatusOpen && s.left == 0 {
		r.Status = roles.StatusFilled
	}
	if s.qty > 0 && s.filled > s.qty {
		s.notes |= noteOverfilled
	}
	if r.Status == 0 {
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
	case r.Status == statusEnded:
		return "unknown", 0
	case s.unsure&unsureStatus != 0:
		return "unknown", openUnknown
	case r.hasEnded():
		return roles.StatusWord(r.Status), 0
	case s.notes&notesUnknown != 0:
		return "unknown", openUnknown
	}
	status, open = "open", s.left
	if s.filled > 0 {
		status = "partial"
	}
	if open == Unreported {
		open = openUnstated
	}
	return status, open
}
