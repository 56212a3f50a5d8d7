package query

import (
	"cmp"
	"slices"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/trading/orders"
)

func (r *orderRun) list() *OrderList {
	var test func(*orders.Row) bool
	if r.o.Since != nil || len(r.tests) > 0 {
		test = r.selects
	}
	counts := r.table.Select(r.o.Open, test)
	l := &OrderList{Notes: counts.Notes, Unknown: counts.Unknown, run: r}
	selectsAll := !r.o.Open && test == nil && r.matches == nil
	if r.opening == nil && (selectsAll || counts.Matched == 0) { // an opening lacks the closed orders
		l.Strays = counts.Strays
	}
	l.All = func(yield func(*Order) bool) {
		var o Order
		for row := range r.table.All {
			if !yield(r.describe(&o, row)) {
				return
			}
		}
	}
	return l
}

// numberOfID returns an ID that is a number, and otherwise null.
func numberOfID(ids *orders.Names, id orders.ID) Value {
	if id == 0 || ids.Field.Kind.IsID() {
		return Value{}
	}
	return fieldValue(ids.WordsOf(id)[0], ids.Field.Kind, ids.Field.Scale)
}

// describe writes a row into o, and returns o.
func (r *orderRun) describe(o *Order, row *orders.Row) *Order {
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
	ids, clients := r.names[orders.OrderIDs], r.names[orders.ClientIDs]
	o.ID, o.IDText = numberOfID(ids, row.ID), ids.AppendText(o.IDText[:0], row.ID)
	o.Client, o.ClientText = numberOfID(clients, row.Client), clients.AppendText(o.ClientText[:0], row.Client)
	field(&o.Account, ofAccount, row.Account, true)
	field(&o.Symbol, ofSymbol, row.Symbol, true)
	field(&o.Side, ofSide, int64(row.Side), true)
	o.Side.set = r.own.members[ofSide].Name != "" // Side is present even if the stream stores it as text
	o.AccountText = r.own.texts[ofAccount].appendText(o.AccountText[:0], row.Account)
	o.SymbolText = r.own.texts[ofSymbol].appendText(o.SymbolText[:0], row.Symbol)
	o.SourceText = r.own.texts[ofSource].appendText(o.SourceText[:0], row.Source)
	field(&o.Source, ofSource, row.Source, true)
	field(&o.Price, ofPrice, row.Price, row.Price != 0 && row.KnowsTerms)
	number(&o.Quantity, row.Quantity, r.qtyScale, row.Quantity > 0 && row.KnowsTerms)
	number(&o.Open, row.Open, r.qtyScale, row.Open >= 0)
	number(&o.Filled, row.Filled, r.qtyScale, row.KnowsFills)
	o.Average = Value{}
	if row.HasAverage {
		priced := &cmp.Or(r.fills, r.own).members[ofPrice]
		if r.HoldsStates && !r.FillsApart {
			priced = &r.own.states.lastPx
		}
		o.Average = quotient(row.Value, exact.Of(row.Filled), priced.Scale, priced.Scale+moreDigits)
	}
	number(&o.Entry, row.Entry, 0, row.HasStart)
	number(&o.Last, row.Last, 0, true)
	number(&o.FirstFill, row.FirstFill, 0, row.HasFirstFill)
	o.awaitsTrigger = row.AwaitsTrigger
	o.Status, o.IsUndecided, o.Notes = row.Status, row.IsUndecided, append(o.Notes[:0], row.Notes...)
	if r.o.Events != nil {
		o.Events = slices.Compact(slices.Sorted(slices.Values(row.Tags)))
	}
	return o
}
