package orders

import (
	"cmp"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// This file applies execution reports to their orders in timestamp order, by the rules in rules.go. An order's
// quantities are summed from its fills, and corrected whenever a record has the sender's CumQty and LeavesQty. The sums
// are needed because streams written by Ledger releases 8 and 9 have those two values in only some records.

// statedTotals holds the values that an order's execution reports state, as opposed to the sums of its fills.
type statedTotals struct {
	cumQty         int64  // the CumQty of the report that shows the most progress
	cumQtyAt       Moment // the time and position of the report that set cumQty
	surplus        int64  // the amount by which the sum of the stored fills exceeds the reported CumQty
	beyond         int64  // CumQty + LeavesQty - OrderQty; negative if the venue declined part of the order
	leavesAt       Moment // the time and position of the last report with LeavesQty > 0, if there was one
	sizedAfter     int64  // the order's CumQty when a report last set its total quantity
	replacedAfter  int64  // the CumQty of the last replacement that was applied
	skipped        ID     // a ClOrdID that was replaced before the report that introduces it arrived
	base           int64  // the quantity that was filled before a replacement restarted CumQty at 0
	expiry         uint32 // the expiry date (YYYYMMDD) of an order that is good beyond one day; 0 if unknown
	expiresAt      uint32 // the Unix time of that expiry, if the report has an ExpireTime; otherwise 0
	isExpiryUnsure bool   // a later report without an expiry date may have extended the order
	hasOwnAmended  bool   // a fill that is not a copy was busted or corrected
	amendment      *NetFill
}

// applyReport applies an execution report to its order. Except in a fill, e.qty is the order's total quantity.
func (t *Table) applyReport(s *orderState, e *Event) {
	if s.restartsTotals(e) {
		t.rare(s).base = s.netFilled()
		// With a new OrderID on a later day, e may instead belong to another order that reuses the ClOrdID.
		if e.Day > s.day && differ(e.Order, s.order) {
			s.notes |= noteNamesake | flagUnsureID
		}
	}
	if s.more != nil && s.more.base > 0 {
		t.rebased = s.rebase(*e)
		e = &t.rebased
	}
	if e.Day > s.day {
		s.beginDay(e)
	}
	if s.ending == shapes.Execute && e.Leaves > 0 && s.wasReducedBefore(e) { // a bust has reopened the filled order
		s.ending = 0
	}
	before, known := s.ending, s.knownFilled()
	if e.Kind == shapes.Execute || e.IsCopy() {
		t.applyReportedFill(s, e)
	}
	if e.SpreadQty > 0 || s.more != nil {
		t.followSpread(s, e)
	}
	rank := new(reportRank)
	rank.place(s, e, known)
	t.applyKind(s, e, rank)
	if e.Flags&shapes.FlagImplied != 0 {
		s.notes |= flagMultileg
	}
	if rank.isBehind {
		t.applyLateTotals(s, e, known)
	} else {
		s.notes &^= noteOtherLeaves
		if e.Flags&fixrecord.OtherLeaves != 0 {
			s.notes |= noteOtherLeaves
		}
		t.applyTotals(s, e, rank)
	}
	s.applyStatus(e, before)
	s.recordOutcome(e, rank, before)
}

// applyStatus applies the order status in the flags of e. The parameter "before" is s.ending prior to e.
func (s *orderState) applyStatus(e *Event, before shapes.Kind) {
	isUnknown := e.Flags&(fixrecord.Status|fixrecord.Endings) == fixrecord.Status|fixrecord.Rejected
	if isUnknown && (s.isAccepted || s.filled > 0) { // a status report says that the venue cannot find the order
		if !s.isOver() {
			s.notes |= noteUnclear
		}
		return
	}
	s.applyEnding(e.Flags)
	if e.Flags&fixrecord.Filled != 0 && e.Kind != shapes.Execute && e.CumQty == 0 {
		s.notes |= flagUncounted
	}
	isPaused := e.Flags&fixrecord.DoneForDay != 0 || (e.Kind == shapes.Expire && e.Flags&fixrecord.Working != 0)
	if !isPaused {
		return
	}
	switch {
	case s.notes&flagDayOnly != 0:
		s.ending = cmp.Or(s.ending, shapes.Expire)
	case s.notes&flagLasting != 0:
		s.ending = before
	case s.hasStart: // no report has had a TimeInForce, which in FIX means a day order
		s.isPresumedOver = s.ending == 0
		s.ending = cmp.Or(s.ending, shapes.Expire)
	}
	s.notes |= noteDoneForDay
}

// takeDuration copies the TimeInForce and the expiry date from a report to its order, if the report has them.
func (t *Table) takeDuration(s *orderState, e *Event) {
	switch {
	case e.Prior != 0 && e.Kind != shapes.Replace: // a cancel or replace request does not set the order's duration
		return
	case e.Flags&shapes.FlagDay != 0, e.Duration == fixrecord.ForTheDay:
		s.notes = s.notes&^flagLasting | flagDayOnly
	case e.Flags&shapes.FlagLasting != 0, e.Duration == fixrecord.Lasting:
		s.notes = s.notes&^flagDayOnly | flagLasting
	default:
		if e.Kind == shapes.Replace && s.more != nil && s.more.expiry != 0 {
			s.more.isExpiryUnsure = true
		}
		return
	}
	isRestated := e.Kind == shapes.Memo && s.more != nil && s.more.expiry != 0 && !e.IsCopy()
	switch {
	case e.Expiry != 0:
		// A fill changes no terms, and its longer totals may have left no room for the time.
		if more := t.rare(s); e.ExpiresAt != 0 || e.Kind != shapes.Execute || e.Expiry != more.expiry {
			more.expiresAt = e.ExpiresAt
		}
		s.more.expiry, s.more.isExpiryUnsure = e.Expiry, false
	case s.more == nil:
	case e.Kind == shapes.Replace, s.notes&flagDayOnly != 0, isRestated && e.Duration == fixrecord.Lasting:
		s.more.expiry, s.more.expiresAt, s.more.isExpiryUnsure = 0, 0, false
	case isRestated: // a restatement with no stored expiry date (not sent, or no room): the old date may be stale
		s.more.isExpiryUnsure = true
	}
}

// beginDay prepares an order for its first report of a later day.
func (s *orderState) beginDay(e *Event) {
	wasDoneForDay := s.ending == shapes.Expire && s.notes&flagDayOnly == 0
	if wasDoneForDay && e.Kind != shapes.Reject {
		s.ending = 0
		s.notes |= noteRenewed
	}
	s.notes &^= noteDoneForDay
	s.isPresumedOver = false
	if e.deniesFillsOf(s) { // e reports CumQty 0 for an order with fills, so e may belong to another order
		s.notes |= flagUnsureID
		// Some venues always send CumQty 0, so add the note only if there is further evidence of a second order.
		if e.terms().differFrom(s.terms()) || e.isOppositeTo(s) || s.isOver() || s.notes&flagDayOnly != 0 {
			s.notes |= noteNamesake
		}
	}
	if e.hasLessThan(s) { // CumQty has fallen: either e belongs to another order, or the sender restarts it daily
		s.notes |= flagUnsureID
	}
}

// applyKind updates the order's price, quantity and status according to the kind of the report.
func (t *Table) applyKind(s *orderState, e *Event, rank *reportRank) {
	isLeg := e.Flags&shapes.FlagImplied != 0
	switch {
	case e.Kind == shapes.Execute, e.IsCopy():
	case e.Flags&fixrecord.Working != 0:
		// e leaves the order working (for example, it rejects a duplicate). Only supply a missing price or quantity.
		s.px, s.qty = cmp.Or(s.px, e.Px), cmp.Or(s.qty, e.Qty)
	case e.Kind == shapes.Memo:
		if !isLeg && e.Flags&fixrecord.Charged == 0 {
			s.applyRestatement(e, rank)
		}
	case isLeg && s.isAccepted && (e.Enters() || e.Kind == shapes.Replace): // a leg cannot change the multileg order
	case e.Enters() && e.Prior == 0:
		s.applyEntry(e)
	case e.Enters(), e.Kind == shapes.Replace:
		t.applyReplacement(s, e, rank)
		return
	default:
		s.applyAnswer(e)
		s.px, s.qty = cmp.Or(s.px, e.Px), cmp.Or(s.qty, e.Qty)
	}
	if !rank.isBehind || s.notes&(flagDayOnly|flagLasting) == 0 {
		t.takeDuration(s, e)
	}
}

// applyRestatement copies the price and quantity from a Memo record, such as a restatement or a status report.
func (s *orderState) applyRestatement(e *Event, rank *reportRank) {
	isSplit := e.Day > s.day && s.filled > 0 && differ(e.Qty, s.qty) && differ(e.Px, s.px)
	if isSplit { // e looks like a stock split, which also changes CumQty, so do not treat e as stale
		s.notes |= noteUnclear
	} else if rank.isBehind && s.qty > 0 { // an outdated report must not change the price or quantity
		return
	}
	s.px = cmp.Or(e.Px, s.px)
	s.restate(e.Qty)
}

// applyEntry applies the acknowledgement of a new order. It counts as the first report, whatever its timestamp.
func (s *orderState) applyEntry(e *Event) {
	s.hasStart = true
	if s.isAccepted && s.qty > 0 { // the acknowledgement is a duplicate, or arrived after a replacement
		return
	}
	ending := s.ending
	s.accept(e)
	if ending != shapes.Reject { // an ended order stays ended, except that after a rejection e is a successful retry
		s.ending = ending
	}
	if s.notes&flagLeaves == 0 { // take e's quantity only if no report had LeavesQty: such a report is newer than e
		s.restate(e.Qty)
	}
}

// applyReplacement applies a replacement's IDs, price and quantity, unless a later replacement was already applied.
func (t *Table) applyReplacement(s *orderState, e *Event, rank *reportRank) {
	if rank.isReplaced { // a later replacement arrived before e, so e is obsolete
		return
	}
	if isSkipping := e.Prior != s.client; isSkipping || rank.cumQty > 0 || s.more != nil {
		more := t.rare(s)
		more.replacedAfter, more.skipped = rank.cumQty, 0
		if isSkipping {
			more.skipped = e.Prior
		}
	}
	ending := s.ending
	s.accept(e)
	switch {
	case ending == 0, ending == shapes.Reject:
	case rank.isBehind, e.TS == s.last: // the replacement may predate the order's end, so the order stays closed
		s.ending = ending
	case ending == shapes.Execute: // a replacement reopens a filled order, as when 100 is raised to 120
	case rank.isLater: // the replacement came after the cancellation or expiry, and reopens the order
		s.notes |= noteRenewed
	default: // the replacement is not clearly later than the order's end, so the order stays closed
		s.ending = ending
	}
	// Take the replacement's quantity, unless the replacement is stale and a newer report has set the quantity.
	if !rank.isBehind || s.more == nil || rank.cumQty >= s.more.sizedAfter {
		s.restate(e.Qty)
	}
	if !rank.isBehind {
		s.notes &^= flagDayOnly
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

// applyTotals updates the order from the CumQty and LeavesQty of e, a report that is not stale. If e is a fill, the
// caller must have added the fill to s first.
func (t *Table) applyTotals(s *orderState, e *Event, rank *reportRank) {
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
	if s.isUntradedIn(e, s.filled) { // the sender reports CumQty 0 although the order has fills
		s.notes |= noteSurplus
	}
	traded := cmp.Or(rank.cumQty, s.filled)
	if wasReplaced := traded+e.Leaves != s.qty+more.beyond; wasReplaced && e.Prior == 0 {
		s.client = cmp.Or(e.Client, s.client)
	}
	if e.Kind == shapes.Execute || s.qty == 0 {
		s.qty = cmp.Or(e.Quantity, traded+e.Leaves)
	}
	more.beyond, more.sizedAfter = traded+e.Leaves-s.qty, rank.cumQty
	s.notes = s.notes&^noteOnlyFills | flagLeaves
	if e.Leaves == 0 {
		return
	}
	more.leavesAt = e.moment()
	if !s.hasStart && e.Flags&fixrecord.Status == 0 && t.Days[s.source].HasOnlyFills {
		s.notes |= noteOnlyFills
	}
	if s.isRenewedBy(e, rank) || (wasUsedUp && e.Kind == shapes.Memo) {
		s.ending = 0
		s.notes |= noteRenewed
	}
}

// accountsFor reports whether the CumQty and LeavesQty of e just confirm the totals that s has summed from its fills.
// That is the usual case, and the caller then saves an allocation by not storing the two values.
func (s *orderState) accountsFor(e *Event) bool {
	if s.hasRareTotals() || !s.hasStart || e.CumQty != s.filled {
		return false
	}
	return !e.HasLeaves || (s.ending == 0 && e.Quantity == 0 && e.Leaves == s.qty-s.filled)
}

// hasRareTotals reports whether the order's optional state, s.more, holds any fills or reported totals. A nil check is
// not enough, because filters and searches allocate s.more for their own bookkeeping.
func (s *orderState) hasRareTotals() bool {
	more := s.more
	if more == nil {
		return false
	}
	hasOtherFills := len(more.amended) > 0 || more.captured.filled > 0 || more.copied.filled > 0
	return hasOtherFills || s.notes&flagLeaves != 0 || more.statedTotals != statedTotals{}
}

// applyLateTotals handles a late fill e whose quantity an earlier report's CumQty has already counted. The parameter
// "known" is the order's filled quantity before e arrived.
func (t *Table) applyLateTotals(s *orderState, e *Event, known int64) {
	if e.Kind != shapes.Execute || s.notes&flagAmended != 0 {
		return
	}
	more := t.rare(s)
	more.cumQty, more.surplus = max(more.cumQty, known), max(0, s.filled-known)
	if e.HasLeaves && e.Leaves == 0 && s.orderedIn(e) == s.qty { // the late fill completed the order
		s.ending = cmp.Or(s.ending, shapes.Execute)
	}
}

// cumQtyOf returns the order's total filled quantity according to e, or 0 if e does not say. It is usually CumQty, but
// OrderQty - LeavesQty if CumQty seems to count only the latest fills. If e is a fill, s must already include it.
func (s *orderState) cumQtyOf(e *Event) int64 {
	// An order routed to several venues may get each venue's own CumQty, which is not the order's total.
	isOfRoute := e.Kind == shapes.Execute && e.CumQty == e.Qty && e.TS == s.last && s.filled > e.Qty
	if isOfRoute && !e.HasLeaves {
		return 0
	}
	if !e.HasLeaves || e.CumQty == 0 {
		return e.CumQty
	}
	ordered := s.orderedIn(e)
	implied := ordered - e.Leaves
	if ordered == s.qty && s.more != nil && e.Kind != shapes.Replace {
		implied += s.more.beyond
	}
	repeatsFill := e.Kind == shapes.Execute && e.CumQty == e.Qty && e.Quantity != 0 && implied%e.Qty == 0
	mayLackBusted := s.notes&flagAmended != 0 // at some venues a busted quantity is neither filled nor left
	if implied > e.CumQty && (implied == s.filled || (repeatsFill && !mayLackBusted)) {
		return implied
	}
	return e.CumQty
}

// orderedIn returns the order's total quantity according to e, which must have a LeavesQty.
func (s *orderState) orderedIn(e *Event) int64 {
	if e.Kind == shapes.Execute {
		return cmp.Or(e.Quantity, e.CumQty+e.Leaves)
	}
	if e.IsCopy() {
		return s.qty
	}
	return cmp.Or(e.Qty, s.qty)
}

// isUntradedIn reports whether e claims that nothing has traded, although the order has a filled quantity. CumQty 0
// could be just an omitted value, so the function also requires that filled + LeavesQty exceeds the order's quantity.
func (s *orderState) isUntradedIn(e *Event, filled int64) bool {
	return e.HasLeaves && e.CumQty == 0 && e.Kind != shapes.Execute && filled > 0 && filled+e.Leaves > s.orderedIn(e)
}

// applyEnding sets s.ending if the flags of a report hold a final status, such as cancelled or filled.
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

func (t *Table) applyReportedFill(s *orderState, e *Event) {
	isOpposite := e.Side <= shapes.Sell && e.Side == s.side.Opposite()
	// A fill for another symbol is a leg of a spread only if it has no LeavesQty and no final status.
	isOtherSymbol := differ(e.Sym, s.sym) && !e.HasLeaves && e.Flags&fixrecord.Endings == 0
	if isOtherSymbol || isOpposite || e.Flags&shapes.FlagImplied != 0 {
		s.notes |= noteLegs
	}
	s.fillClient = e.Client
	px, flags := e.Px, e.Flags
	if e.Net != nil {
		px, flags = e.Net.Px, e.Net.Flags
	}
	if px == 0 && flags&fixrecord.Unpriced == fixrecord.Unpriced {
		s.notes |= noteUnpriced
	}
	if e.Net != nil && e.Net.Qty < e.Qty {
		s.notes |= noteReopened
	}
	if e.Net != nil {
		s.notes |= flagAmended
		more := t.rare(s)
		if !e.IsCopy() || !more.hasOwnAmended { // a repeat of the order's own fill must not count that fill again
			more.amended = append(more.amended, amendedFill{e.Qty, e.Net})
		}
		more.hasOwnAmended = more.hasOwnAmended || !e.IsCopy()
		if more.amendment == nil || !e.Net.precedes(more.amendment.Moment) {
			more.amendment = e.Net
		}
		t.uncharged += budget.Footprint[amendedFill]()
	}
	switch {
	case e.IsCopy() && e.Flags&(fixrecord.Capture|fixrecord.Confirms) != 0:
	case e.IsCopy():
		s.fill(&t.rare(s).copied, e)
	case e.Flags&fixrecord.Capture != 0:
		s.fill(&t.rare(s).captured, e)
	default:
		s.fill(&s.fillTotal, e)
	}
}

// settleReports computes an order's final filled and open quantities after its last execution report.
func (s *orderState) settleReports() {
	if s.notes&noteLegs != 0 && s.settleSpread() {
		return
	}
	traded, total := s.filled, s.qty
	if more := s.more; more != nil {
		traded, total = s.settleFilled(), s.qty+more.beyond
		s.settleAmendment()
	}
	s.left = max(0, total-traded)
	if s.ending == shapes.Execute && s.left > 0 && s.notes&(flagUncounted|flagAmended|noteLegs) == flagUncounted {
		s.filled, s.left = s.filled+s.left, 0
		s.notes |= noteUnstored
	}
	hasDeclinedRest := s.left == 0 && s.notes&flagLeaves != 0 && s.notes&noteLegs == 0
	if hasDeclinedRest {
		s.ending = cmp.Or(s.ending, shapes.Execute)
	}
}

// settleFilled reconciles the sum of the order's fills with the reported CumQty, and returns the quantity that the
// sender counts as traded. It need not add later fills to that CumQty, because each fill that raises the total has
// either updated the stored CumQty or made the sum of the fills correct.
func (s *orderState) settleFilled() int64 {
	more := s.more
	if more.cumQty == 0 || s.notes&(noteLegs|noteUnclear) != 0 {
		return s.filled
	}
	stated, unamended := more.cumQty, s.filled
	for _, fill := range more.amended {
		_, most := fill.at(more.cumQtyAt)
		stated -= most - fill.net.Qty
		unamended += fill.qty - fill.net.Qty
	}
	switch {
	case more.surplus > 0:
		s.filled = max(0, s.filled-more.surplus)
		s.notes |= noteSurplus
	case stated <= s.filled:
	case more.cumQty == unamended: // the sender did not subtract the busted fills from its CumQty
		s.notes |= noteUnamended
		if s.notes&flagLeaves != 0 {
			return stated
		}
	default:
		s.filled = stated
		s.notes |= noteUnstored
	}
	return s.filled
}
