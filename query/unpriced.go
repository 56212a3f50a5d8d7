package query

import (
	"fmt"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Unpriced returns the condition that holds for executions whose price is unknown, because the feed lacks their
// order. They have px 0 and shapes.FlagGap. Candles and Bars leave them out. ok is false if s cannot hold any.
func Unpriced(s *schema.Schema) (_ Pred, ok bool) {
	if _, flags := amendmentFlags(s); !flags || !hasOrderEvents(s) {
		return Pred{}, false
	}
	// The first comparison of flags adds nothing to the second, but the bounds of a segment can decide it.
	p, err := ParseWhere(s, fmt.Sprintf("flags >= %d && px == 0 && kind == %d && flags & %[1]d != 0",
		shapes.FlagGap, shapes.Execute))
	return p, err == nil
}
