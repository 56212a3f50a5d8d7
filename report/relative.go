package report

import (
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// ResolveWhere replaces the relative times in a condition with absolute ones. A condition that is
// bound repeatedly, while following or after a reconnect, then keeps selecting the same records.
// Invalid text is left for Condition.Bind to report.
func ResolveWhere(where string, unit schema.Unit) string { return query.ResolveTimes(where, unit) }
