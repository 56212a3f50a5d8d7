package query

import (
	"cmp"
	"math"
	"slices"

	"example.com/ledger/internal/base/exact"
)

func (r *orderRun) list() *OrderList {
	l := &OrderList{Notes: map[string]int{}}
	selectsAll := !r.o.Open && r.o.Since == nil && len(r.tests) == 0 && r.matches == nil
	if r.opening == nil && (selectsAll || r.fillCounts.matched == 0) { // an opening lacks the closed orders
		l.Strays = r.fillCounts.strays + len(r.strays)
	}
	for s := range r.all {
		_, open := r.statusOf(s)
		isExcluded := (r.o.Open && open == 0) || r.opening.hides(s)
		s.isSelected = !isExcluded && r.selects(s)
		if !s.isSelected {
			continue
		}
		for note := range s.notes.all {
			l.Notes[note]++
		}
		if open == openUnknown {
			l.Unknown++
		}
	}
	l.All = func(yield func(*Order) bool) {
		var o Order
		for s := range r.all {
			if s.isSelected && !yield(r.describe(&o, s)) {
				return
			}
		}
	}
	return l
}

func (r *orderRun) statusOf(s *orderState) (status string, open int64) {
	if r.holdsStates {
		return s.reportedStatus()
	}
	return s.status()
}

func (s *orderState) knowsFills() bool {
	return s.notes&(noteNoFills|noteLegs|noteShrunk) == 0 && s.filled != unreported && s.unsure&unsureFilled == 0
}

// describe writes the state of s into o, and returns o.
func (r *orderRun) describe(o *Order, s *orderState) *Order {
	// These helpers write through pointers, because copying the Values took a tenth of the time to list orders.
	number := func(v *Value, n int64, scale uint8, isKnown bool) {
		v.num, v.set, v.scale, v.digits = exact.Of(n), isKnown, scale, scale
	}
	field := func(v *Value, column int, n int64, isKnown bool) {
		m := &r.own.members[column]
		if null, ok := r.own.q.nulls[m.Name]; ok && column != ofSide {
			isKnown, n = isKnown && n != 0, exchanged(n, null)
		}
		v.num, v.scale, v.digits = exact.FromBits(uint64(n), m.Kind.Signed()), m.Scale, m.Scale
		v.set = isKnown && m.Name != "" && !m.Kind.IsID()
	}
	o.ID, o.IDText = r.ids.describe(s.order, o.IDText[:0])
	o.Client, o.ClientText = r.clients.describe(s.client, o.ClientText[:0])
	field(&o.Account, ofAccount, s.account, true)
	field(&o.Symbol, ofSymbol, s.sym, true)
	field(&o.Side, ofSide, int64(s.side), true)
	o.Side.set = r.own.members[ofSide].Name != "" // mark Side as present even if the stream stores it as text
	o.AccountText = r.own.texts[ofAccount].appendText(o.AccountText[:0], s.account)
	o.SymbolText = r.own.texts[ofSymbol].appendText(o.SymbolText[:0], s.sym)
	o.SourceText = r.own.texts[ofSource].appendText(o.SourceText[:0], s.source)
	field(&o.Source, ofSource, s.source, true)
	knowsTerms := s.unsure&unsureTerms == 0
	field(&o.Price, ofPrice, s.px, s.px != 0 && knowsTerms)
	number(&o.Quantity, s.qty, r.qtyScale, s.qty > 0 && knowsTerms)
	status, open := r.statusOf(s)
	o.Status = status
	number(&o.Open, open, r.qtyScale, open >= 0)
	knowsFills := s.knowsFills()
	priced, hasPrices := &cmp.Or(r.fills, r.own).members[ofPrice], true
	if r.holdsStates && !r.fillsApart {
		priced, hasPrices = &r.own.states.lastPx, s.hasAllLastFills()
	}
	hasSurplus := s.more != nil && s.more.surplus > 0
	number(&o.Filled, s.filled, r.qtyScale, knowsFills)
	o.Average = Value{}
	if knowsFills && hasPrices && !hasSurplus && s.notes&(noteUnpriced|noteUnstored) == 0 {
		o.Average = quotient(s.value, exact.Of(s.filled), priced.Scale, priced.Scale+moreDigits)
	}
	number(&o.Entry, s.entry, 0, s.hasStart)
	number(&o.Last, s.lastEvent, 0, true)
	number(&o.FirstFill, s.firstFill, 0, hasPrices && s.firstFill != math.MaxInt64 && s.notes&noteUnstored == 0)
	lacksAverage := s.notes&(noteUnpriced|noteUnstored|noteSurplus|noteLegs|noteShrunk) != 0 && o.Average.IsNull()
	o.IsUndecided = status == "unknown" || s.unsure != 0 || lacksAverage
	o.Notes = o.Notes[:0]
	if s.notes&notesPrinted != 0 {
		o.Notes = slices.AppendSeq(o.Notes, s.notes.all)
	}
	if s.unsure&unsureByFill != 0 {
		o.Notes = append(o.Notes, "contradicting fill")
	}
	if r.o.Events != nil {
		o.Events = slices.Compact(slices.Sorted(slices.Values(r.rare(s).events)))
	}
	return o
}
