package query

import (
	"cmp"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// This file applies a record of executions to its order, by the rules of orders_rules.go. The records come in the
// order of their times. A record with the sender's totals corrects the sums of the fills. The sums apply between such
// records, because releases 8 and 9 kept the totals only in some records.

// statedTotals are the totals and terms that an order's reports state, apart from its fills.
type statedTotals struct {
	cumQty         int64  // the CumQty of the most advanced report
	cumQtyAt       moment // the moment of that report
	surplus        int64  // the excess of the stored fills over cumQty
	beyond         int64  // CumQty plus LeavesQty, less the quantity: the venue may decline the remainder
	leavesAt       moment // the last report with a remaining quantity, if the order has markLeaves
	sizedAfter     int64  // the CumQty of the most advanced report that states the order's quantity
	replacedAfter  int64  // the CumQty of the most advanced replacement
	skipped        nameID // that replacement's OrigClOrdID, if the order has not had that ID yet
	base           int64  // the filled quantity that the totals no longer count, since a replacement has restarted them
	expiry         uint32 // the last day, if the order has markLasting; or 0
	isExpiryUnsure bool   // a later report may have extended the order, and lacks the date
	amendment      *netFill
}

// applyReport applies a record of executions, whose order events have the whole quantity of the order.
func (t *orderTable) applyReport(s *orderState, e *orderEvent) {
	if s.restartsTotals(e) {
		t.rare(s).base = s.netFilled()
		// fill 20 of O1 C1 | replace O3 C2 41=C1 with 0 of 30: ClOrdIDs may restart daily, and an entry may be lost.
		if e.day > s.day && differ(e.order, s.order) {
			s.notes |= noteNamesake | markUnsureID
		}
	}
	if s.more != nil && s.more.base > 0 {
		t.rebased = s.rebase(*e)
		e = &t.rebased
	}
	if e.day > s.day {
		s.beginDay(e)
	}
	if s.ending == shapes.Execute && e.Leaves > 0 && s.wasReducedBefore(e) { // filled 100, a bust, fill 30 with a rest
		s.ending = 0
	}
	before, known := s.ending, s.knownFilled()
	if e.kind == shapes.Execute || e.isCopy() {
		t.applyReportedFill(s, e)
	}
	rank := new(reportRank)
	rank.place(s, e, known)
	t.applyKind(s, e, rank)
	if e.flags&shapes.FlagImplied != 0 {
		s.notes |= markMultileg
	}
	if rank.isBehind {
		t.applyLateTotals(s, e, known)
	} else {
		s.notes &^= noteOtherLeaves
		if e.flags&fixrecord.OtherLeaves != 0 {
			s.notes |= noteOtherLeaves
		}
		t.applyTotals(s, e, rank)
	}
	s.applyStatus(e, before)
	s.recordOutcome(e, rank, before)
}

// applyStatus applies the status in the flags of a report. before is the order's ending before the report.
func (s *orderState) applyStatus(e *orderEvent, before shapes.Kind) {
	isUnknown := e.flags&(fixrecord.Status|fixrecord.Endings) == fixrecord.Status|fixrecord.Rejected
	if isUnknown && (s.isAccepted || s.filled > 0) { // a status report: the venue cannot find the order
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

// takeDuration takes the TimeInForce and the expiry date of a report, if it has them.
func (t *orderTable) takeDuration(s *orderState, e *orderEvent) {
	switch {
	case e.prior != 0 && e.kind != shapes.Replace: // the values belong to a request, not to the order
		return
	case e.flags&shapes.FlagDay != 0, e.Duration == fixrecord.ForTheDay:
		s.notes = s.notes&^markLasting | markDayOnly
	case e.flags&shapes.FlagLasting != 0, e.Duration == fixrecord.Lasting:
		s.notes = s.notes&^markDayOnly | markLasting
	default:
		if e.kind == shapes.Replace && s.more != nil && s.more.expiry != 0 {
			s.more.isExpiryUnsure = true
		}
		return
	}
	isRestated := e.kind == shapes.Memo && s.more != nil && s.more.expiry != 0 && !e.isCopy()
	switch {
	case e.Expiry != 0:
		t.rare(s).expiry, s.more.isExpiryUnsure = e.Expiry, false
	case s.more == nil:
	case e.kind == shapes.Replace, s.notes&markDayOnly != 0, isRestated && e.Duration == fixrecord.Lasting:
		s.more.expiry, s.more.isExpiryUnsure = 0, false
	case isRestated: // the date is absent, or did not fit into the record
		s.more.isExpiryUnsure = true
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
	if e.deniesFillsOf(s) { // fill 40 of O1 C1 | cancel O1 C1 with CumQty 0
		s.notes |= markUnsureID
		// Some venues always write 0, so the note needs a sign of another order.
		if e.terms().differFrom(s.terms()) || e.isOppositeTo(s) || s.isOver() || s.notes&markDayOnly != 0 {
			s.notes |= noteNamesake
		}
	}
	if e.hasLessThan(s) { // fill 40 of O1 C1 | fill 30 of O1 C1 with CumQty 30: or the sender counts each day
		s.notes |= markUnsureID
	}
}

// applyKind takes the terms of an order from a record.
func (t *orderTable) applyKind(s *orderState, e *orderEvent, rank *reportRank) {
	isLeg := e.flags&shapes.FlagImplied != 0
	switch {
	case e.kind == shapes.Execute, e.isCopy():
	case e.flags&fixrecord.Working != 0: // new 100, cancel with 60 left
		s.px, s.qty = cmp.Or(s.px, e.px), cmp.Or(s.qty, e.qty)
	case e.kind == shapes.Memo:
		if !isLeg && e.flags&fixrecord.Charged == 0 {
			s.applyRestatement(e, rank)
		}
	case isLeg && s.isAccepted && (e.enters() || e.kind == shapes.Replace): // new of a spread, new of its leg
	case e.enters() && e.prior == 0:
		s.applyEntry(e)
	case e.enters(), e.kind == shapes.Replace:
		t.applyReplacement(s, e, rank)
		return
	default:
		s.applyAnswer(e)
		s.px, s.qty = cmp.Or(s.px, e.px), cmp.Or(s.qty, e.qty)
	}
	if !rank.isBehind || s.notes&(markDayOnly|markLasting) == 0 {
		t.takeDuration(s, e)
	}
}

// applyRestatement takes the price and the quantity from a memo, which may be a status report.
func (s *orderState) applyRestatement(e *orderEvent, rank *reportRank) {
	isSplit := e.day > s.day && s.filled > 0 && differ(e.qty, s.qty) && differ(e.px, s.px)
	if isSplit { // a split restates the fills too, so a lower total does not mean a late report
		s.notes |= noteUnclear
	} else if rank.isBehind && s.qty > 0 { // fill 30 of 80, status 0 of 100
		return
	}
	s.px = cmp.Or(e.px, s.px)
	s.restate(e.qty)
}

// applyEntry applies an acknowledgement, which counts as the first report of its order whatever its time.
func (s *orderState) applyEntry(e *orderEvent) {
	s.hasStart = true
	if s.isAccepted && s.qty > 0 { // replace 120, new 100; or new 100, new 100
		return
	}
	ending := s.ending
	s.accept(e)
	if ending != shapes.Reject { // cancel, new: cancelled. But reject, new: the sender has tried again
		s.ending = ending
	}
	if s.notes&markLeaves == 0 { // else fill 30 of 120, new 100
		s.restate(e.qty)
	}
}

// applyReplacement gives an order the terms of a replacement, unless a later replacement has been applied.
func (t *orderTable) applyReplacement(s *orderState, e *orderEvent, rank *reportRank) {
	if rank.isReplaced { // replace C3 41=C2, replace C2 41=C1
		return
	}
	if isSkipping := e.prior != s.client; isSkipping || rank.cumQty > 0 || s.more != nil {
		more := t.rare(s)
		more.replacedAfter, more.skipped = rank.cumQty, 0
		if isSkipping {
			more.skipped = e.prior
		}
	}
	ending := s.ending
	s.accept(e)
	switch {
	case ending == 0, ending == shapes.Reject:
	case rank.isBehind, e.ts == s.last: // cancel after 30, replace after 0
		s.ending = ending
	case ending == shapes.Execute: // filled 100, replace to 120
	case rank.isLater: // cancel at 2, replace at 3
		s.notes |= noteRenewed
	default: // replace at 3, cancel at 2
		s.ending = ending
	}
	if !rank.isBehind || s.more == nil || rank.cumQty >= s.more.sizedAfter { // else fill 30 of 80, replace 120 after 0
		s.restate(e.qty)
	}
	if !rank.isBehind {
		s.notes &^= markDayOnly
	}
	t.takeDuration(s, e)
}

// restate sets the quantity of an order, unless qty is 0.
func (s *orderState) restate(qty int64) {
	if qty == 0 {
		return
	}
	s.qty = qty
	if s.more != nil {
		s.more.beyond = 0
	}
}

// applyTotals takes the CumQty and LeavesQty of the most advanced report, after its fill has been added.
func (t *orderTable) applyTotals(s *orderState, e *orderEvent, rank *reportRank) {
	if !e.hasTotals() || s.accountsFor(e) {
		return
	}
	more, wasUsedUp := t.rare(s), rank.wasOver && s.ending == 0
	if rank.cumQty > 0 {
		more.cumQty, more.cumQtyAt = rank.cumQty, e.moment()
		more.surplus = max(0, s.filledAt(e.moment())-rank.cumQty)
	}
	if !e.HasLeaves || s.notes&noteLegs != 0 {
		return
	}
	if s.isUntradedIn(e, s.filled) { // fill 30, replace with 0 of 70
		s.notes |= noteSurplus
	}
	traded := cmp.Or(rank.cumQty, s.filled)
	if wasReplaced := traded+e.Leaves != s.qty+more.beyond; wasReplaced && e.prior == 0 {
		s.client = cmp.Or(e.client, s.client)
	}
	if e.kind == shapes.Execute || s.qty == 0 {
		s.qty = cmp.Or(e.Quantity, traded+e.Leaves)
	}
	more.beyond, more.sizedAfter = traded+e.Leaves-s.qty, rank.cumQty
	s.notes = s.notes&^noteOnlyFills | markLeaves
	if e.Leaves == 0 {
		return
	}
	more.leavesAt = e.moment()
	if !s.hasStart && e.flags&fixrecord.Status == 0 && t.days[s.source].hasOnlyFills {
		s.notes |= noteOnlyFills
	}
	if s.isRenewedBy(e, rank) || (wasUsedUp && e.kind == shapes.Memo) {
		s.ending = 0
		s.notes |= noteRenewed
	}
}

// accountsFor reports whether the totals of a report are the sums of its order's records. That is usual, and then the
// order needs no rareOrderState.
func (s *orderState) accountsFor(e *orderEvent) bool {
	if s.hasRareTotals() || !s.hasStart || e.CumQty != s.filled {
		return false
	}
	return !e.HasLeaves || (s.ending == 0 && e.Quantity == 0 && e.Leaves == s.qty-s.filled)
}

// hasRareTotals reports whether the rareOrderState has a part of the order's sums. A search also keeps its own data in
// that struct, and such data must not change the order.
func (s *orderState) hasRareTotals() bool {
	more := s.more
	if more == nil {
		return false
	}
	hasOtherFills := len(more.amended) > 0 || more.captured.filled > 0 || more.copied.filled > 0
	return hasOtherFills || s.notes&markLeaves != 0 || more.statedTotals != statedTotals{}
}

// applyLateTotals applies a late report, whose fill is already part of the known filled quantity.
func (t *orderTable) applyLateTotals(s *orderState, e *orderEvent, known int64) {
	if e.kind != shapes.Execute || s.notes&markAmended != 0 {
		return
	}
	more := t.rare(s)
	more.cumQty, more.surplus = max(more.cumQty, known), max(0, s.filled-known)
	if e.HasLeaves && e.Leaves == 0 && s.orderedIn(e) == s.qty { // 20 of 30, then 15 of 30 without a rest
		s.ending = cmp.Or(s.ending, shapes.Execute)
	}
}

// cumQtyOf returns the CumQty of a report, or 0. Some senders restart CumQty with each fill, day or replacement, and
// their LeavesQty then gives the true total. The report's fill must already be added to the order.
func (s *orderState) cumQtyOf(e *orderEvent) int64 {
	// fill 100 at XNYS, fill 100 at XNAS, both at one time with CumQty 100: a hub passes on each venue's count
	isOfRoute := e.kind == shapes.Execute && e.CumQty == e.qty && e.ts == s.last && s.filled > e.qty
	if isOfRoute && !e.HasLeaves {
		return 0
	}
	if !e.HasLeaves || e.CumQty == 0 {
		return e.CumQty
	}
	ordered := s.orderedIn(e)
	implied := ordered - e.Leaves
	if ordered == s.qty && s.more != nil && e.kind != shapes.Replace {
		implied += s.more.beyond
	}
	repeatsFill := e.kind == shapes.Execute && e.CumQty == e.qty && e.Quantity != 0 && implied%e.qty == 0
	if implied > e.CumQty && (implied == s.filled || repeatsFill) {
		return implied
	}
	return e.CumQty
}

// orderedIn returns the order's quantity according to a report with a LeavesQty.
func (s *orderState) orderedIn(e *orderEvent) int64 {
	if e.kind == shapes.Execute {
		return cmp.Or(e.Quantity, e.CumQty+e.Leaves)
	}
	if e.isCopy() {
		return s.qty
	}
	return cmp.Or(e.qty, s.qty)
}

// isUntradedIn reports whether a report really means its CumQty of 0, which could also be a missing value. It does if
// the report's LeavesQty plus filled exceeds the order's quantity.
func (s *orderState) isUntradedIn(e *orderEvent, filled int64) bool {
	return e.HasLeaves && e.CumQty == 0 && e.kind != shapes.Execute && filled > 0 && filled+e.Leaves > s.orderedIn(e)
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
	// A leg has no LeavesQty or final status, so a fill with either merely spells the symbol differently.
	isOtherSymbol := differ(e.sym, s.sym) && !e.HasLeaves && e.flags&fixrecord.Endings == 0
	if isOtherSymbol || isOpposite || e.flags&shapes.FlagImplied != 0 {
		s.notes |= noteLegs
	}
	s.fillClient = e.client
	if e.net != nil && e.net.qty < e.qty {
		s.notes |= noteReopened
	}
	if e.net != nil {
		s.notes |= markAmended
		more := t.rare(s)
		more.amended = append(more.amended, amendedFill{e.qty, e.net})
		if more.amendment == nil || !e.net.precedes(more.amendment.moment) {
			more.amendment = e.net
		}
		t.uncharged += footprint[amendedFill]()
	}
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

// settleFilled sets the filled quantity to the sender's total. Later fills count towards a larger CumQty, because they
// would have kept their own CumQty if fills were still missing. It returns the quantity that the sender counts as
// traded.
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
