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
	case opNot:
		if outside, ok := n.kids[0].opposite(); ok {
			return outside.firstTime(s)
		}
	case opLt, opLe:
		return math.MinInt64, n.field == "ts"
	case opEq, opIn, opBetween, opGe, opGt:
		return n.firstValue(s)
	}
	return math.MinInt64, false
}

// opposite returns a condition that holds for the records that n rejects, and does not begin with a negation.
func (n *node) opposite() (_ *node, ok bool) {
	opposites := map[op]op{opAnd: opOr, opOr: opAnd, opLt: opGe, opLe: opGt, opGe: opLt, opGt: opLe, opNe: opEq}
	opposite, hasOpposite := opposites[n.op]
	switch {
	case n.bound != nil:
	case n.op == opNot:
		return n.kids[0], true
	case n.op == opBetween && len(n.vals) == 2:
		below := &node{op: opLt, field: n.field, vals: n.vals[:1]}
		above := &node{op: opGt, field: n.field, vals: n.vals[1:]}
		return &node{op: opOr, kids: []*node{below, above}}, true
	case hasOpposite:
		outside := &node{op: opposite, field: n.field, vals: n.vals}
		for _, kid := range n.kids {
			outside.kids = append(outside.kids, &node{op: opNot, kids: []*node{kid}})
		}
		return outside, true
	}
	return nil, false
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
