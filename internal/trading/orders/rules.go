package orders

import (
	"cmp"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// Reports can arrive late or twice, with timestamps from different clocks. So an order's state comes from the report
// that shows the most progress, which need not be the last:
//
//  1. Reports with the same OrderID and ClOrdID belong to one order: see Event.claimByBothIDs.
//  2. The filled total never falls, except through a bust, a correction or a replacement: see falls.go,
//     last_fills.go and bases.go.
//  3. An order that has ended stays closed, unless a bust, a replacement or a renewal reopens it.
//  4. Quantities take precedence over the status, and timestamps only break ties.
//  5. Only a report or a stated TimeInForce or expiry ends an order: see Table.settleDay.
//  6. If rule 2 or 3 overrules a report with a later timestamp and sequence number, the order gets a note. In states,
//     which tell no bust from a late report, the cells that depend on the choice are empty.
//
// This file implements rules 2, 3, 4 and 6, for order states and for execution reports. To fix a wrong result, change a
// rule or add a note. Do not add a special case.

// progress is how far an order has got according to one report: its filled quantity, and whether it has ended.
type progress struct {
	filled   int64 // the filled quantity, or unreported
	hasEnded bool
}

// A ruling is the effect of a report on the state of its order.
type ruling uint8

const (
	advances ruling = iota // the report shows more progress, and replaces the state
	ties                   // the report shows equal progress, so the timestamps decide
	lags                   // the report shows less progress, so it is stale
	renews                 // the report reopens the order
)

// judge compares a report with its order's state. isLater means the report has a later timestamp and sequence number.
func judge(state, report progress, isLater bool) ruling {
	growth := 0
	if state.filled != Unreported && report.filled != Unreported {
		growth = cmp.Compare(report.filled, state.filled)
	}
	switch {
	case report.hasEnded && !state.hasEnded: // a final report wins, even if its filled total is lower
		return advances
	case state.hasEnded && !report.hasEnded && growth == 0 && isLater: // a later open report with the same total
		return renews
	case state.hasEnded && !report.hasEnded: // any other open report after the order's end is stale
		return lags
	case growth > 0:
		return advances
	case growth < 0:
		return lags
	}
	return ties
}

// joinReport merges r into the order's state. It reports whether r wins, and so should also set the order's other
// values, such as the price. Reports must be passed in sequence order.
func (s *orderState) joinReport(r Report) (decides bool) {
	old := s.more.report
	s.more.report, decides = old.join(r)
	hasLess := r.Filled > 0 && r.Filled < old.Filled // ignore 0, which final reports often use for an unknown total
	switch {
	case r.TS <= old.TS:
	case old.ignores(r):
		mayRenew := r.Status == 0 && old.Status != roles.StatusFilled // an unknown status may mean the order reopened
		s.noteDoubt(mayRenew, false)
		if mayRenew && s.more.stateHistory != nil {
			s.unsure |= unsureStatus
		}
	default:
		isOverruled := !decides || hasLess
		confirms := decides && r.Filled >= old.Filled
		s.noteDoubt(isOverruled, confirms)
		if confirms {
			s.unsure &^= unsureStatus
		}
	}
	return decides
}

// ignores reports whether the given report adds nothing to the state r. Two cases qualify: an unknown status after the
// order has ended, and a pending cancel or replace that arrives after further fills or after the order's end.
func (r Report) ignores(next Report) bool {
	if r.hasEnded() { // for example, "archived" or "pending cancel" after "cancelled"
		return (next.Status == 0 || next.IsRequest) && next.Filled <= r.Filled
	}
	return next.IsRequest && next.Filled != Unreported && next.Filled < r.Filled
}

// join merges the given report into the state r. The bool is true if the report takes precedence over r.
func (r Report) join(next Report) (joined Report, decides bool) {
	if r.ignores(next) {
		return r, false
	}
	switch judge(r.progressBeside(next), next.progressBeside(r), next.TS > r.TS) {
	case advances, renews:
		decides = true
	case ties:
		decides = next.TS >= r.TS
		if wasFilled := r.Status == roles.StatusFilled; wasFilled != (next.Status == roles.StatusFilled) {
			decides = !wasFilled // with equal totals, "filled" wins over any other status
		}
	}
	joined = r
	if decides {
		joined = next
	}
	if next.Filled != Unreported && r.Filled != Unreported {
		joined.Filled = max(next.Filled, r.Filled)
	}
	return joined, decides
}

// progressBeside returns the progress of r for a comparison with other, correcting two cases where r would mislead.
func (r Report) progressBeside(other Report) progress {
	p := progress{r.Filled, r.hasEnded()}
	isOpen := r.Status == roles.StatusOpen && other.Status == roles.StatusOpen
	switch {
	case r.Status == roles.StatusFilled && r.Filled > 0 && r.Filled < other.Filled: // the order has since traded more
		p.hasEnded = false
	case isOpen && r.Filled == Unreported && other.Filled == 0: // r is probably a partial fill, so rank it higher
		p.filled = 1
	}
	return p
}

// noteDoubt adds noteOverruled when a later report was ignored as stale, and removes the note when a later report
// confirms the state. For example, with the filled totals 70, 30 and 100, the 30 adds the note and the 100 removes it.
func (s *orderState) noteDoubt(isOverruled, confirms bool) {
	if isOverruled {
		s.notes |= noteOverruled
	} else if confirms {
		s.notes &^= noteOverruled
	}
}

// A reportRank describes how an execution report compares with the earlier reports (by timestamp) of its order.
type reportRank struct {
	cumQty     int64 // the order's total filled quantity according to the report; 0 if not stated
	known      int64 // the filled quantity before the report
	isLater    bool  // the report is later than the order's state by both timestamp and sequence number
	isBehind   bool  // the report is stale: it shows less progress than the order's state
	isReplaced bool  // the report is a replacement that a later replacement has superseded
	wasOver    bool  // the order had ended or was completely filled before the report
}

func (e *Event) hasTotals() bool { return e.CumQty > 0 || e.HasLeaves }

// knownFilled returns the order's filled quantity so far: the sum of its fills, corrected by the reported CumQty.
func (s *orderState) knownFilled() int64 {
	if s.more == nil {
		return s.filled
	}
	return max(s.more.cumQty, s.filled-s.more.surplus)
}

// place ranks the report e against its order s, and stores the result in r. If e is a fill, the caller must have added
// it to s. The parameter "known" is the order's filled quantity before e.
func (r *reportRank) place(s *orderState, e *Event, known int64) {
	isStoredLater := e.Stream != s.decided.Stream || e.Seq > s.decided.Seq
	r.cumQty, r.known, r.isLater, r.wasOver = s.cumQtyOf(e), known, e.TS > s.last && isStoredLater, s.isOver()
	isStated := r.cumQty > 0 || s.isUntradedIn(e, known)
	hasLess := isStated && judge(progress{filled: known}, progress{filled: r.cumQty}, r.isLater) == lags
	switch {
	case e.Kind == shapes.New && e.CumQty == 0: // an acknowledgement is stale after a fill, cancel or replacement
		isUnanswered := s.ending != 0 && s.ending != shapes.Reject && !s.isAccepted
		wasReplaced := s.isAccepted && (differ(e.Qty, s.qty) || differ(e.Client, s.client))
		r.isBehind = known > 0 || isUnanswered || wasReplaced
	case e.Kind == shapes.Pending, e.Kind == shapes.Reject: // stale only if CumQty is lower
		r.isBehind = hasLess
	case s.notes&flagAmended != 0:
		// After a bust or correction a lower CumQty may be genuine. Call it stale only if e's time is unreliable.
		hasFalseTime := e.Flags&(fixrecord.Late|fixrecord.Rebuilt) != 0 || e.TS == s.last || !isStoredLater
		lacksFills := s.more == nil || r.cumQty < s.filledAt(e.moment()) // no bust or correction explains the CumQty
		isOvertaken := e.Kind == shapes.Execute && r.cumQty == known && !isStoredLater && s.notes&flagLeaves != 0 &&
			s.more.surplus == 0
		r.isBehind = (hasLess && hasFalseTime && lacksFills) || isOvertaken
	case e.Kind == shapes.Replace && r.cumQty == 0 && r.isLater && (e.Prior == s.client || differ(e.Order, s.order)):
		// The replacement restarts CumQty at 0, so it is not stale.
	case e.Kind == shapes.Execute && r.cumQty == known && known > 0: // an earlier CumQty may already include this fill
		r.isBehind = s.notes&flagLeaves != 0
	default:
		r.isBehind = hasLess
	}
	if e.Kind == shapes.Replace && s.more != nil {
		isSkipped := e.Client != 0 && e.Client == s.more.skipped && e.Prior != s.client
		r.isReplaced = isSkipped || (r.isBehind && r.cumQty < s.more.replacedAfter)
		r.isBehind = r.isBehind || r.isReplaced
	}
}

// isRenewedBy reports whether e, a report with an open quantity, reopens an order that has ended.
func (s *orderState) isRenewedBy(e *Event, r *reportRank) bool {
	switch s.ending {
	case 0:
		return false
	case shapes.Reject: // a later report shows that the venue rejected only a duplicate of the order
		return e.TS > s.last
	}
	state, report := progress{r.known, true}, progress{cmp.Or(r.cumQty, s.filled), false}
	return e.Kind != shapes.Execute && judge(state, report, r.isLater) == renews
}

// recordOutcome does the bookkeeping after the report e is applied. It warns if e was ignored as stale despite a later
// timestamp, and remembers e's position if e advanced the order. The parameter "before" is s.ending prior to e.
func (s *orderState) recordOutcome(e *Event, r *reportRank, before shapes.Kind) {
	isRequest := e.Kind == shapes.Pending || e.Kind == shapes.Reject // these often carry dummy CumQty and LeavesQty
	isResent := e.Flags&(fixrecord.Late|fixrecord.Rebuilt) != 0      // e may have the resend's time, not the event's
	staysEnded := before != 0 && s.ending != 0
	hasLess := r.isBehind && r.cumQty < r.known
	claimsRest := e.Leaves > 0 || (e.Kind == shapes.New && r.isBehind)
	isOverruled := hasLess || (staysEnded && claimsRest && e.Flags&fixrecord.DoneForDay == 0)
	if r.isLater && !isRequest && !isResent {
		s.noteDoubt(isOverruled, e.hasTotals() && !r.isBehind)
	}
	isFurther := !r.isBehind && !staysEnded && (e.hasTotals() || e.Kind == shapes.Execute)
	if isFurther || (before == 0 && s.ending != 0) {
		s.decided = e.Place
	}
	if e.Kind == shapes.Execute && !r.isBehind && before == 0 { // a new fill proves that a reopened order is working
		s.notes &^= noteRenewed
	}
}
