package query

import (
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// Unpriced returns the condition that holds for executions whose price is unknown, because the feed lacks their
// order. They have px 0 and shapes.FlagGap. Candles and Bars leave them out. ok is false if s cannot hold any.
func Unpriced(s *schema.Schema) (_ Pred, ok bool) { return unpriced(roles.Resolve(nil, s, nil, nil)) }

func unpriced(r roles.Resolver) (_ Pred, ok bool) {
	where := r.UnpricedCondition()
	p, err := ParseWhere(r.Schema, where)
	return p, where != "" && err == nil
}
