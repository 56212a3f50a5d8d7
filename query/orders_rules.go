package query

import (
	"cmp"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/roles"
	"example.com/ledger/shapes"
)

// Reports come late, twice, and with two clocks. So each fact of an order comes from its most advanced report:
//
//  1. Two equal IDs are one order: see orderEvent.claimByBothIDs.
//  2. The total never falls. But a bust, a correction or a replacement may move its base: see orders_falls.go,
//     orders_last_fills.go and orders_bases.go.
//  3. An end stays. Only a bust, a replacement or a renewal undoes it.
//  4. Quantities outrank words, and time only breaks ties.
//  5. Only a report or a stated duration ends an order: see orderTable.settleDay.
//  6. If rules 2 and 3 overrule a report that is later both by time and by sequence, the row has a note.
//
// This file implements rules 2, 3, 4 and 6, for states and for executions. A new fault should change a rule or get a
// note, and not get a case of its own. The examples list reports as they are stored.

// progress is how far a report has taken its order.
type progress struct {
	filled   int64 // or unreported
	hasEnded bool
}

// A ruling is the effect of a report on the state of its order.
type ruling uint8

const (
	advances ruling = iota // the report has the new state
	ties                   // the report is as advanced as the state, so time decides
	lags                   // the report predates the state
	renews                 // the report reopens the order
)

// judge compares a report with the state of its order. isLater means that the report is later by time and by sequence.
func judge(state, report progress, isLater bool) ruling {
	growth := 0
	if state.filled != unreported && report.filled != unreported {
		growth = cmp.Compare(report.filled, state.filled)
	}
	switch {
	case report.hasEnded && !state.hasEnded: // partial 40, cancelled 0
		return advances
	case state.hasEnded && !report.hasEnded && growth == 0 && isLater: // cancelled at 2, new at 3
		return renews
	case state.hasEnded && !report.hasEnded: // filled 100, new 0; or cancelled 0, partial 30
		return lags
	case growth > 0: // 30, 70
		return advances
	case growth < 0: // 70, 30
		return lags
	}
	return ties
}

// joinReport merges a report into the state of an order, and reports whether the report decides the other values, such
// as the price.
// States come in the order of their sequence numbers.
func (s *orderState) joinReport(r stateReport) (decides bool) {
	old := s.more.report
	s.more.report, decides = old.join(r)
	hasLess := r.filled > 0 && r.filled < old.filled // an end often has 0 for a quantity that it does not know
	switch {
	case r.ts <= old.ts:
	case old.ignores(r):
		mayRenew := r.status == 0 && old.status != roles.StatusFilled // cancelled at 2, "Submitted" at 3
		s.noteDoubt(mayRenew, false)
	default:
		isOverruled := !decides || hasLess
		confirms := decides && r.filled >= old.filled
		s.noteDoubt(isOverruled, confirms)
	}
	return decides
}

// ignores reports whether the next state says nothing about the order: a status without a word after the end, or a
// pending request that the order has overtaken.
func (r stateReport) ignores(next stateReport) bool {
	if r.hasEnded() { // cancelled, "archived"; or cancelled, pending cancel
		return (next.status == 0 || next.isRequest) && next.filled <= r.filled
	}
	return next.isRequest && next.filled != unreported && next.filled < r.filled
}

// join merges the next state into r, and reports whether the next state decides.
func (r stateReport) join(next stateReport) (joined stateReport, decides bool) {
	if r.ignores(next) {
		return r, false
	}
	switch judge(r.progressBeside(next), next.progressBeside(r), next.ts > r.ts) {
	case advances, renews:
		decides = true
	case ties:
		decides = next.ts >= r.ts
		if wasFilled := r.status == roles.StatusFilled; wasFilled != (next.status == roles.StatusFilled) {
			decides = !wasFilled // filled 100, cancelled 100
		}
	}
	joined = r
	if decides {
		joined = next
	}
	if next.filled != unreported && r.filled != unreported {
		joined.filled = max(next.filled, r.filled)
	}
	return joined, decides
}

// progressBeside returns the progress of a state, for a comparison with another state.
func (r stateReport) progressBeside(other stateReport) progress {
	p := progress{r.filled, r.hasEnded()}
	isOpen := r.status == roles.StatusOpen && other.status == roles.StatusOpen
	switch {
	case r.status == roles.StatusFilled && r.filled > 0 && r.filled < other.filled: // 100 of 100, 110 of 120
		p.hasEnded = false
	case isOpen && r.filled == unreported && other.filled == 0: // "partial" without a quantity, new
		p.filled = 1
	}
	return p
}

// noteDoubt applies rule 6 for a report that is later by time and by sequence. A report that confirms the state ends
// the doubt, as in 70, 30, 100.
func (s *orderState) noteDoubt(isOverruled, confirms bool) {
	if isOverruled {
		s.notes |= noteOverruled
	} else if confirms {
		s.notes &^= noteOverruled
	}
}

// A reportRank compares a record of executions with the earlier records of its order. The records come sorted by time.
type reportRank struct {
	cumQty     int64 // the CumQty of the whole order; 0 if the report has none
	known      int64 // the filled quantity before the report
	isLater    bool  // the report is later than the most advanced report, by time and by sequence
	isBehind   bool  // the report shows an earlier state than the order has had
	isReplaced bool  // the report is a replacement that a later replacement has superseded
	wasOver    bool  // the order had ended or was filled
}

func (e *orderEvent) hasTotals() bool { return e.CumQty > 0 || e.HasLeaves }

// knownFilled returns how much the records so far show to be filled.
func (s *orderState) knownFilled() int64 {
	if s.more == nil {
		return s.filled
	}
	return max(s.more.cumQty, s.filled-s.more.surplus)
}

// place sets the rank of a report. The report's fill is already added to the order, and known is the filled quantity
// before that fill.
func (r *reportRank) place(s *orderState, e *orderEvent, known int64) {
	isStoredLater := e.stream != s.decided.stream || e.seq > s.decided.seq
	r.cumQty, r.known, r.isLater, r.wasOver = s.cumQtyOf(e), known, e.ts > s.last && isStoredLater, s.isOver()
	isStated := r.cumQty > 0 || s.isUntradedIn(e, known)
	hasLess := isStated && judge(progress{filled: known}, progress{filled: r.cumQty}, r.isLater) == lags
	switch {
	case e.kind == shapes.New && e.CumQty == 0: // fill 30, new; or cancel, new; or replace, new
		isUnanswered := s.ending != 0 && s.ending != shapes.Reject && !s.isAccepted
		wasReplaced := s.isAccepted && (differ(e.qty, s.qty) || differ(e.client, s.client))
		r.isBehind = known > 0 || isUnanswered || wasReplaced
	case e.kind == shapes.Pending, e.kind == shapes.Reject: // fill 30, pending after 0
		r.isBehind = hasLess
	case s.notes&markAmended != 0:
		// fill 70, its bust, fill 30: CumQty falls, so the report is behind only if its time is in doubt
		hasFalseTime := e.flags&(fixrecord.Late|fixrecord.Rebuilt) != 0 || e.ts == s.last
		lacksFills := s.more == nil || r.cumQty < s.filledAt(e.moment()) // no amendment explains the lower total
		isOvertaken := e.kind == shapes.Execute && r.cumQty == known && !isStoredLater && s.notes&markLeaves != 0 &&
			s.more.surplus == 0
		r.isBehind = (hasLess && hasFalseTime && lacksFills) || isOvertaken
	case e.kind == shapes.Replace && r.cumQty == 0 && r.isLater && (e.prior == s.client || differ(e.order, s.order)):
		// fill 30, replace after 0: the totals restart at 0
	case e.kind == shapes.Execute && r.cumQty == known && known > 0: // replace after 30, fill 30
		r.isBehind = s.notes&markLeaves != 0
	default:
		r.isBehind = hasLess
	}
	if e.kind == shapes.Replace && s.more != nil {
		isSkipped := e.client != 0 && e.client == s.more.skipped && e.prior != s.client
		r.isReplaced = isSkipped || (r.isBehind && r.cumQty < s.more.replacedAfter)
		r.isBehind = r.isBehind || r.isReplaced
	}
}

// isRenewedBy reports whether a report with a remaining quantity undoes the end of its order.
func (s *orderState) isRenewedBy(e *orderEvent, r *reportRank) bool {
	switch s.ending {
	case 0:
		return false
	case shapes.Reject: // reject, fill 30: the venue has only rejected a duplicate
		return e.ts > s.last
	}
	state, report := progress{r.known, true}, progress{cmp.Or(r.cumQty, s.filled), false}
	return e.kind != shapes.Execute && judge(state, report, r.isLater) == renews
}

// recordOutcome notes a report that the rules have overruled, or records the report as the most advanced. before is the
// order's ending before the report.
func (s *orderState) recordOutcome(e *orderEvent, r *reportRank, before shapes.Kind) {
	isRequest := e.kind == shapes.Pending || e.kind == shapes.Reject // a request's totals are often placeholders
	isResent := e.flags&(fixrecord.Late|fixrecord.Rebuilt) != 0      // the time is that of the resending
	staysEnded := before != 0 && s.ending != 0
	hasLess := r.isBehind && r.cumQty < r.known
	claimsRest := e.Leaves > 0 || (e.kind == shapes.New && r.isBehind)
	isOverruled := hasLess || (staysEnded && claimsRest && e.flags&fixrecord.DoneForDay == 0)
	if r.isLater && !isRequest && !isResent {
		s.noteDoubt(isOverruled, e.hasTotals() && !r.isBehind)
	}
	isFurther := !r.isBehind && !staysEnded && (e.hasTotals() || e.kind == shapes.Execute)
	if isFurther || (before == 0 && s.ending != 0) {
		s.decided = e.recordPlace
	}
	if e.kind == shapes.Execute && !r.isBehind && before == 0 { // cancel, new, fill 30: the order is surely working
		s.notes &^= noteRenewed
	}
}
