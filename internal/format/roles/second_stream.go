package roles

import "slices"

// This file reads the second stream of a query of orders, which is the output of a matching engine.

// HasDecisions reports whether such a stream has the engine's own decisions beside its trades, as its kinds tell.
func (g Reading) HasDecisions() bool { return g.Has(Kind) && g.Form != Executions && g.Form != Fills }

// NamingFields returns the fields in which the records of such a stream name their orders. A decision concerns one
// order, so it may have a field of its own beside those of a trade's parties.
func (g Reading) NamingFields() []string {
	fields := g.OrderFields()
	if !g.HasDecisions() || !g.Has(Order) {
		return fields
	}
	if fields == nil {
		fields = g.fieldsOf(orderIDRoles...)
	}
	mayHoldSeqs := slices.ContainsFunc(fields, func(field string) bool { return g.NamingOf(field) != ByID })
	if mayHoldSeqs || slices.Contains(fields, g.Field(Order)) {
		return fields
	}
	return append(fields, g.Field(Order))
}
