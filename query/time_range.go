package query

import (
	"math"

	"example.com/ledger/schema"
)

// FirstTime returns the earliest ts that p may accept in records of the schema s, or math.MinInt64. isRange reports
// whether p limits ts at either end.
func (p Pred) FirstTime(s *schema.Schema) (first int64, isRange bool) { return p.node().firstTime(s) }

func (n *node) firstTime(s *schema.Schema) (first int64, isRange bool) {
	switch n.op {
	case opAnd:
		first = math.MinInt64
		for _, kid := range n.kids {
			own, limits := kid.firstTime(s)
			first, isRange = max(first, own), isRange || limits
		}
		return first, isRange
	case opOr:
		first, isRange = math.MaxInt64, len(n.kids) > 0
		for _, kid := range n.kids {
			own, limits := kid.firstTime(s)
			first, isRange = min(first, own), isRange && limits
		}
		return first, isRange
	case opLt, opLe:
		return math.MinInt64, n.field == "ts"
	case opEq, opIn, opBetween, opGe, opGt:
		return n.firstValue(s)
	}
	return math.MinInt64, false
}

// firstValue is firstTime for a comparison that accepts nothing below its values.
func (n *node) firstValue(s *schema.Schema) (first int64, isRange bool) {
	c, err := lookupAny(s, n.field, 0)
	if n.field != "ts" || err != nil || len(n.vals) == 0 {
		return math.MinInt64, false
	}
	first = math.MaxInt64
	for _, value := range n.vals {
		bound, _ := value.bind(c) // the query reports an error
		switch {
		case bound.out < 0:
			first = math.MinInt64
		case bound.out == 0:
			first = min(first, int64(order(bound.order, true)))
		}
	}
	if n.op == opGt && first < math.MaxInt64 {
		first++
	}
	return first, true
}
