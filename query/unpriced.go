package query

import (
	"fmt"

	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Unpriced returns the condition that holds for executions whose price is unknown, because the feed lacks their
// order. They have px 0 and shapes.FlagGap. Candles and Bars leave them out. ok is false if s cannot hold any.
func Unpriced(s *schema.Schema) (_ Pred, ok bool) {
	if _, flags := amendmentFlags(s); !flags || !hasField(s, "kind") || !hasField(s, usualRoles(s).Field(roles.Order)) {
		return Pred{}, false
	}
	// The first comparison of flags adds nothing to the second, but the bounds of a segment can decide it.
	p, err := ParseWhere(s, fmt.Sprintf("flags >= %d && %s == 0 && kind == %d && flags & %[1]d != 0",
		shapes.FlagGap, usualRoles(s).Field(roles.Price), shapes.Execute))
	return p, err == nil
}

// usualRoles finds roles by the present names alone.
func usualRoles(s *schema.Schema) roles.Resolver {
	return roles.Resolver{History: schema.NewHistory(s), Schema: s}
}
