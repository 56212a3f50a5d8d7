package query

import (
	"math"
	"testing"

	"example.com/ledger/shapes"
)

func TestFirstTime(t *testing.T) {
	for _, c := range []struct {
		p       Pred
		first   int64
		isRange bool
	}{
		{Gt("ts", 5), 6, true},
		{Or(Ge("ts", 5), Eq("px", 1)), math.MinInt64, false},
		{Not(Lt("ts", 5)), 5, true},
		{Not(Ge("ts", 5)), math.MinInt64, true},
		{Not(Not(Ge("ts", 5))), 5, true},
		{Not(Or(Le("ts", 5), Eq("px", 1))), 6, true},
		{Not(And(Le("ts", 5), Eq("px", 1))), math.MinInt64, false},
		{Not(Lt("px", 5)), math.MinInt64, false},
	} {
		if first, isRange := c.p.FirstTime(shapes.OrderSchema()); first != c.first || isRange != c.isRange {
			t.Errorf("%v: got %d, %v; want %d, %v", c.p, first, isRange, c.first, c.isRange)
		}
	}
}
