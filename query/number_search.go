package query

import "slices"

// A numberSearch finds the fields that a query calculates with or puts in order. For dictionary codes, neither has a
// meaning. In its methods, isNumber says that the surrounding expression takes the value as a number.
type numberSearch struct {
	keys  []string // of the groups
	found []string
}

func (s *numberSearch) inAggregate(a *Agg, isNumber bool) {
	switch a.fn {
	case fnCount, fnDistinct:
		isNumber = false
	case fnFirst, fnLast, fnEarliest, fnLatest, fnFormula: // they pass a value on
	case fnMin, fnMax:
		isNumber = isNumber || !slices.Contains(s.keys, a.a) // a key has one value
	default:
		isNumber = true
	}
	s.inOperand(a.a, a.x, isNumber)
	if a.fn.fields() == 2 {
		s.inOperand(a.b, a.y, isNumber)
	}
}

// inOperand searches e, or the field if there is no expression.
func (s *numberSearch) inOperand(field string, e *expr, isNumber bool) {
	if e == nil && field != "" {
		e = fieldExpr(field, 0)
	}
	s.inExpression(e, isNumber)
}

func (s *numberSearch) inExpression(e *expr, isNumber bool) {
	switch {
	case e == nil:
	case e.op == xField:
		if isNumber {
			s.found = append(s.found, e.tok.Text)
		}
	case e.op == xAggregate:
		s.inAggregate(e.agg, isNumber)
	default:
		calculates := e.op != xIf && e.op != xRecode
		s.inCondition(e.cond)
		s.inExpression(e.a, isNumber || calculates)
		s.inExpression(e.b, isNumber || calculates)
	}
}

func (s *numberSearch) inCondition(n *node) {
	if n == nil {
		return
	}
	for _, kid := range n.kids {
		s.inCondition(kid)
	}
	orders := slices.Contains([]op{opLt, opLe, opGt, opGe, opBetween}, n.op)
	s.inOperand(n.field, n.left, orders)
	s.inExpression(n.right, orders)
}
