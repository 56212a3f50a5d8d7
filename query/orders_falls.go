package query

import (
	"cmp"
	"math"

	"example.com/ledger/internal/roles"
)

// In a stream of states, a later report with a lower total has two readings. The report may be late or repeated, and
// have the time of its arrival. Or the total has really fallen, by a bust or because a replacement restarts it.
//
// An order keeps the first reading, with the note of rule 6. This file tracks the second reading in parallel, and
// adopts that reading once the reports rule out the first.

// orderTerms are the price and the quantity of an order. 0 means not stated.
type orderTerms struct{ px, qty int64 }

func (s *orderState) terms() orderTerms { return orderTerms{s.px, s.qty} }

func (e *orderEvent) terms() orderTerms { return orderTerms{e.px, e.qty} }

func (t orderTerms) differFrom(other orderTerms) bool {
	return differ(t.px, other.px) || differ(t.qty, other.qty)
}

// A fallenState is the state of an order if each lower total is real.
type fallenState struct {
	report       stateReport
	terms        orderTerms
	restartTerms orderTerms // the terms of the last report that may have restarted the totals
	base         int64      // the filled quantity that the totals no longer count
	greatest     int64      // the greatest total
	lowestEnd    int64      // the least total of an end; math.MaxInt64 without an end

	resemblesBust bool // the first lower total had the current terms of the order
	isRest        bool // the last restart had the order's remaining quantity as its quantity
	isProven      bool
}

// lowersTotal reports whether a report may be a bust or a restart of the totals, given the previous state.
func (s *orderState) lowersTotal(before, r stateReport) bool {
	isLower := r.filled != unreported && r.filled < before.filled && r.ts >= before.ts
	switch {
	case !isLower, r.isRequest, r.status == 0, r.status == roles.StatusRejected:
		return false
	case !r.hasEnded(): // a bust reopens only a filled order
		return !before.hasEnded() || before.status == roles.StatusFilled
	case r.filled == 0: // partial 40, cancelled 0: many venues omit the total of a cancellation
		return before.hasEnded() && !s.more.endsWithZero
	}
	return before.hasEnded() || r.status != roles.StatusFilled // 110 of 120, filled 100 of 100 is late
}

// followFall adds a report to the order's fallenState, which the first lower total creates.
func (t *orderTable) followFall(s *orderState, e *orderEvent) {
	more, r := s.more, *e.report
	if f := more.fall; f != nil && f.base > more.base && r.filled >= more.report.filled {
		// 70 at 10, 0 at 9, 90 at 10: the order has kept its terms, so the possible restart was a late report.
		if e.terms() == s.terms() && e.terms().differFrom(f.restartTerms) && f.terms == f.restartTerms {
			more.fall = nil
		}
	}
	if more.fall == nil {
		if !s.lowersTotal(more.report, r) {
			return
		}
		more.fall = &fallenState{report: more.report, terms: s.terms(), base: more.base, greatest: more.report.filled,
			lowestEnd: math.MaxInt64, resemblesBust: !e.terms().differFrom(s.terms()), isProven: more.hasFallen}
		more.fall.countTotal(more.report, false)
		t.charge(s, footprint[fallenState]())
	}
	f := more.fall
	f.countTotal(r, more.endsWithZero)
	if s.lowersTotal(f.report, r) {
		if r.filled == 0 && !f.report.hasEnded() && e.terms().differFrom(f.terms) { // 70 of 100, 0 of 30
			f.base, f.restartTerms = f.base+f.report.filled, e.terms()
			f.isRest = e.qty == f.report.leaves && s.hasStart && e.terms() != more.entryTerms
			f.isProven = f.isProven || (f.isRest && r.isPartial)
		}
		f.report = r
	} else {
		joined, decides := f.report.join(r)
		isOfRest := f.isRest && !e.terms().differFrom(f.restartTerms)
		continuesRest := isOfRest && r.filled > f.report.filled // 70 of 100, 0 of 30, 20 of 30
		f.report, f.isProven = joined, f.isProven || continuesRest
		if !decides {
			return
		}
	}
	f.terms = orderTerms{cmp.Or(e.px, f.terms.px), cmp.Or(e.qty, f.terms.qty)}
}

// countTotal tests whether the reports can belong to an order without a bust or a restart. Such an order has one end,
// which has the greatest total or is a cancellation with a total of 0.
func (f *fallenState) countTotal(r stateReport, isZeroKnown bool) {
	f.greatest = max(f.greatest, r.filled)
	switch {
	case !r.hasEnded(), r.status == roles.StatusRejected, r.filled == unreported:
	case r.status == roles.StatusCancelled && r.filled == 0:
		isSecondEnd := f.lowestEnd != math.MaxInt64 && !isZeroKnown
		f.isProven = f.isProven || isSecondEnd
	default:
		f.lowestEnd = min(f.lowestEnd, r.filled)
	}
	f.isProven = f.isProven || f.lowestEnd < f.greatest
}

// adoptFall replaces the state of an order by the second reading, if the ends or the stored fills prove that reading.
// It reports whether the state was replaced.
func (s *orderState) adoptFall() bool {
	more, f := s.more, s.more.fall
	if f == nil {
		return false
	}
	stored := more.captured.filled
	hasItsFills := stored > more.base+f.greatest && stored == f.base+f.report.filled
	if !f.isProven && !hasItsFills {
		return false
	}
	more.report, more.base, s.px, s.qty = f.report, f.base, f.terms.px, f.terms.qty
	more.fall, more.hasFallen = nil, true
	s.notes &^= noteOverruled | noteRenewed
	return true
}

// mayHaveRestarted reports whether an order has the terms of a report that may have restarted its totals. A late report
// would have earlier terms, so the doubt remains although a greater total has followed.
func (s *orderState) mayHaveRestarted() bool {
	f := s.more.fall
	return f != nil && f.base > s.more.base && f.restartTerms == s.terms() && s.more.report.filled > 0
}
