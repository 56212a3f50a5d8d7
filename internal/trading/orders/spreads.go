package orders

import "example.com/ledger/shapes"

// The fills of a spread are those of its legs, whose sum says nothing about the order. The venue also reports each
// trade as a summary, with the CumQty of the spread itself. That total is the order's progress.

// legDelayMax is the number of seconds by which a leg may follow its summary. A later leg belongs to another trade.
const legDelayMax = 60

// spreadProgress is what the summaries of a spread have reported.
type spreadProgress struct {
	filled       int64
	at           int64 // the time of the report with that total
	lacksSummary bool  // a leg has traded since
}

// followSpread updates the filled quantity of a spread from one of its reports, and notes a leg that no summary covers.
func (t *Table) followSpread(s *orderState, e *Event) {
	p := &t.rare(s).spread
	filled := e.SpreadQty
	switch {
	case p.filled == 0:
	case e.Kind == shapes.Execute:
		p.lacksSummary = p.lacksSummary || e.TS-p.at > legDelayMax*t.PerSecond
	case e.Flags&shapes.FlagImplied == 0 && !e.IsCopy(): // such as a cancellation, which need not name the spread
		filled = max(filled, e.CumQty)
	}
	if filled > p.filled {
		*p = spreadProgress{filled: filled, at: e.TS}
	}
}

// settleSpread replaces the sum of an order's legs with its progress, and reports whether that is known.
func (s *orderState) settleSpread() bool {
	var p spreadProgress
	hasRestarted := false
	if s.more != nil {
		p, hasRestarted = s.more.spread, s.more.base > 0
	}
	if s.ending == shapes.Execute && s.notes&flagUncounted != 0 && p.filled == 0 { // a summary has only said "filled"
		p.filled = s.qty
	}
	mayLackTrades := p.lacksSummary && p.filled < s.qty
	if p.filled == 0 || s.qty == 0 || mayLackTrades || hasRestarted || s.notes&flagAmended != 0 {
		return false
	}
	s.filled, s.left, s.isSpread = p.filled, max(0, s.qty-p.filled), true
	s.notes &^= noteLegs | noteOverruled | noteSurplus // these have compared the legs with the totals
	return true
}
