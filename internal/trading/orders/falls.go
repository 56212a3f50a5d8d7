package orders

import (
	"cmp"
	"math"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/roles"
)

// In a stream of order states, a later report may have a lower filled total. Either the report is stale (delayed or
// repeated, and stamped on arrival), or the total really fell, through a bust or a replacement that restarts it.
//
// By default the report is treated as stale, and the order gets a note (rule 6 in rules.go). This file also
// tracks the state that the order would have if the total really fell, and switches to it once later reports prove it.

// orderTerms are the price and the quantity of an order. 0 means not stated.
type orderTerms struct{ px, qty int64 }

func (s *orderState) terms() orderTerms { return orderTerms{s.px, s.qty} }

func (e *Event) terms() orderTerms { return orderTerms{e.Px, e.Qty} }

func (t orderTerms) differFrom(other orderTerms) bool {
	return differ(t.px, other.px) || differ(t.qty, other.qty)
}

// A fallenState is the state that an order would have if every drop in its filled total were real, not a stale report.
type fallenState struct {
	report       Report
	terms        orderTerms
	restartTerms orderTerms // the price and quantity of the last report that may have restarted the total
	base         int64      // the quantity that was filled before the total restarted at 0
	greatest     int64      // the greatest filled total in any report
	lowestEnd    int64      // the lowest filled total in a final report; math.MaxInt64 if there is none

	resemblesBust bool // the first report with a lower total left the price and quantity unchanged
	isRest        bool // the report that last restarted the total had the remaining quantity as its OrderQty
	isNeverLate   bool // a report that restarted the total cannot be a late one
	isProven      bool // the reports show that the drop is real
}

// lowersTotal reports whether r has a lower filled total than the given earlier report, and a bust or a replacement
// could have caused the drop. If so, r may be genuine rather than stale.
func (s *orderState) lowersTotal(before, r Report) bool {
	isLower := r.Filled != Unreported && r.Filled < before.Filled && r.TS >= before.TS
	switch {
	case !isLower, r.IsRequest, r.Status == 0, r.Status == roles.StatusRejected:
		return false
	case !r.hasEnded(): // r shows an open order; if the order had ended, a bust can reopen it only if it was filled
		return !before.hasEnded() || before.Status == roles.StatusFilled
	case r.Filled == 0: // a final report can omit the total, so its 0 is a drop only if the order had already ended
		return before.hasEnded() && !s.more.endsWithZero
	}
	return before.hasEnded() || r.Status != roles.StatusFilled // "filled" with a lower total is a late report
}

// followFall applies a report to the order's alternative state, which assumes that each drop in the filled total is
// real rather than a stale report. The first drop creates that state.
func (t *Table) followFall(s *orderState, e *Event) {
	more, r := s.more, *e.Report
	if f := more.fall; f != nil && f.base > more.base && r.Filled >= more.report.Filled {
		// The old price and quantity are back, so the report that seemed to restart the total was in fact stale.
		if e.terms() == s.terms() && e.terms().differFrom(f.restartTerms) && f.terms == f.restartTerms {
			more.fall = nil
		}
	}
	if more.fall == nil {
		if !s.lowersTotal(more.report, r) {
			return
		}
		more.fall = &fallenState{report: more.report, terms: s.terms(), base: more.base, greatest: more.report.Filled,
			lowestEnd: math.MaxInt64, resemblesBust: !e.terms().differFrom(s.terms()), isProven: more.hasFallen}
		more.fall.countTotal(more.report, false)
		t.charge(s, budget.Footprint[fallenState]())
	}
	f := more.fall
	f.countTotal(r, more.endsWithZero)
	if s.lowersTotal(f.report, r) {
		mayBeReplacement := e.terms().differFrom(f.terms) || r.IsPartial // no report is partly filled with 0 otherwise
		if r.Filled == 0 && !f.report.hasEnded() && mayBeReplacement {   // a replacement restarts the total
			f.isNeverLate = f.isNeverLate || r.IsPartial
			f.base, f.restartTerms = f.base+f.report.Filled, e.terms()
			f.isRest = e.Qty == f.report.Leaves && s.hasStart && e.terms() != more.entryTerms
			f.isProven = f.isProven || (f.isRest && r.IsPartial)
		}
		f.report = r
	} else {
		joined, decides := f.report.join(r)
		isOfRest := f.isRest && !e.terms().differFrom(f.restartTerms)
		continuesRest := isOfRest && r.Filled > f.report.Filled // more fills after the restart prove it was real
		f.report, f.isProven = joined, f.isProven || continuesRest
		if !decides {
			return
		}
	}
	f.terms = orderTerms{cmp.Or(e.Px, f.terms.px), cmp.Or(e.Qty, f.terms.qty)}
}

// countTotal records r's filled total, and sets f.isProven once a final report's total is below another report's.
// A cancellation with a total of 0 may just omit the total, so it is proof only if it follows another final report.
// Even then it is no proof if isZeroKnown, which means that an earlier final report also had a total of 0.
func (f *fallenState) countTotal(r Report, isZeroKnown bool) {
	f.greatest = max(f.greatest, r.Filled)
	switch {
	case !r.hasEnded(), r.Status == roles.StatusRejected, r.Filled == Unreported:
	case r.Status == roles.StatusCancelled && r.Filled == 0:
		isSecondEnd := f.lowestEnd != math.MaxInt64 && !isZeroKnown
		f.isProven = f.isProven || isSecondEnd
	default:
		f.lowestEnd = min(f.lowestEnd, r.Filled)
	}
	f.isProven = f.isProven || f.lowestEnd < f.greatest
}

// adoptFall accepts a drop in the filled total as real, if the final reports or the stored fills prove it. It then
// replaces the order's state with the alternative that assumed the drop (fallenState), and returns true.
func (s *orderState) adoptFall() bool {
	more, f := s.more, s.more.fall
	if f == nil {
		return false
	}
	stored := more.captured.filled
	hasItsFills := stored > more.base+f.greatest && stored == f.base+f.report.Filled
	if !f.isProven && !hasItsFills {
		return false
	}
	more.report, more.base, s.px, s.qty = f.report, f.base, f.terms.px, f.terms.qty
	more.fall, more.hasFallen = nil, true
	s.notes &^= noteOverruled | noteRenewed
	return true
}

// doubtFall flags the cells in which the order would differ if a drop in its filled total, which nothing has proven or
// refuted, were real. It must run before the base is added to the order's report.
func (s *orderState) doubtFall() {
	more, f := s.more, s.more.fall
	if s.notes&noteOverruled == 0 && !f.isNeverLate {
		return
	}
	kept, fallen := more.report, f.report
	if more.base+kept.Filled != f.base+fallen.Filled {
		s.unsure |= unsureFilled
	}
	bothHaveEnded := kept.hasEnded() && kept.Status == fallen.Status
	if !bothHaveEnded && (s.unsure != 0 || kept.Status != fallen.Status || kept.Leaves != fallen.Leaves) {
		s.unsure |= unsureStatus
	}
	if f.terms != s.terms() {
		s.unsure |= unsureTerms
	}
	if s.unsure != 0 {
		s.notes |= noteOverruled
	}
}

// mayHaveRestarted reports whether a report with filled total 0, which was treated as stale, may really have been a
// replacement. That is likely if the order's current price and quantity are the ones in that report.
func (s *orderState) mayHaveRestarted() bool {
	f := s.more.fall
	return f != nil && f.base > s.more.base && f.restartTerms == s.terms() && s.more.report.Filled > 0
}
