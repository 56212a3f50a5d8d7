package query

import (
	"fmt"
	"strings"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/syntax"
)

// An operator is the kind of a node in an expression. Binary operators are their own characters.
type operator byte

const (
	xField operator = iota
	xNumber
	xAggregate
	xNegate
	xAbs
	xIf
	xRound  // in a term, the rounded quotient of its operands
	xRecode // a dictionary code, translated to that of another field
	xJoined // only in terms: a field of the joined stream
	xSign   // only in terms: -1 or 1, and null for 0
)

// An expr is a parsed expression. It is bound either to records, as a term, or to groups, as a formula.
type expr struct {
	op     operator
	a, b   *expr
	tok    syntax.Token // the field, the literal or the operator
	value  Value        // of xNumber
	digits uint8        // of xRound
	cond   *node        // of xIf
	agg    *Agg
	codes  translation
}

func fieldExpr(name string, pos int) *expr {
	return &expr{op: xField, tok: syntax.Token{Kind: syntax.Word, Text: name, Pos: pos}}
}

// precedence follows Go, so that flags & 4 != 0 needs no brackets.
func (o operator) precedence() int {
	switch o {
	case '+', '-', '|':
		return 1
	case '*', '/', '%', '&':
		return 2
	}
	return 3
}

// source returns the field of which e is one value, or "".
func (e *expr) source() string {
	if e.op == xField {
		return e.tok.Text
	}
	if e.op == xAggregate && e.agg.x == nil && oneValue[e.agg.fn] != 0 {
		return e.agg.a
	}
	return ""
}

func (e *expr) constant() bool {
	return e == nil || e.op != xField && e.op != xAggregate && e.op != xIf && e.a.constant() && e.b.constant()
}

// format prints e as the parser reads it, in brackets if its precedence is below least.
func (e *expr) format(least int) string {
	switch e.op {
	case xField, xNumber:
		if e.tok.Kind == syntax.String {
			return e.tok.String()
		}
		return e.tok.Text
	case xAggregate:
		return e.agg.String()
	case xRecode:
		return e.a.format(least)
	case xNegate:
		return "- " + e.a.format(e.op.precedence())
	case xAbs:
		return "abs(" + e.a.format(0) + ")"
	case xRound:
		return fmt.Sprintf("round(%s, %d)", e.a.format(0), e.digits)
	case xIf:
		return fmt.Sprintf("if(%v, %s, %s)", Pred{e.cond}, e.a.format(0), e.b.format(0))
	}
	own := e.op.precedence()
	text := fmt.Sprintf("%s %c %s", e.a.format(own), e.op, e.b.format(own+1))
	if own < least {
		return "(" + text + ")"
	}
	return text
}

// formatComparison prints a node that has expressions.
func (n *node) formatComparison() string {
	if n.op == opNull {
		return n.left.format(0) + " is null"
	}
	right := n.right.format(0)
	if n.right.source() != "" && (syntax.IsDigit(right[0]) || strings.EqualFold(right, "now")) {
		right = "(" + right + ")" // or it would be read as a value
	}
	return n.left.format(0) + " " + opNames[n.op] + " " + right
}

// holds reports whether a comparison is true of two values whose difference has this sign.
func (o op) holds(sign int) bool {
	switch {
	case sign < 0:
		return o == opLt || o == opLe || o == opNe
	case sign > 0:
		return o == opGt || o == opGe || o == opNe
	}
	return o == opEq || o == opLe || o == opGe
}

// decimalsMax limits the decimals of an expression.
const decimalsMax = 40

// A precision describes an expression's values. They are multiples of 10^-scale, unless digits is
// larger: then they are quotients, which are printed with that many decimals.
type precision struct{ scale, digits uint8 }

func exactly(scale uint8) precision { return precision{scale, scale} }

// averaged returns the precision of a mean of such values.
func (p precision) averaged() precision { return precision{p.scale, max(p.digits, p.scale+moreDigits)} }

// precisionOf returns the precision of an operation's result, given those of its operands.
func precisionOf(e *expr, a, b precision) (p precision, err error) {
	switch e.op {
	case xNumber:
		p = exactly(e.value.scale)
	case xRound:
		p = exactly(e.digits)
	case '*':
		p = precision{a.scale + b.scale, max(a.digits+b.scale, b.digits+a.scale)}
	case '/':
		p = precision{a.scale - min(a.scale, b.scale), a.averaged().digits}
	case '&', '|':
		if a.digits+b.digits > 0 {
			return p, syntax.BadAt(e.tok.Pos, "%c needs whole numbers", e.op)
		}
	default:
		p = precision{max(a.scale, b.scale), max(a.digits, b.digits)}
		if a.digits > a.scale || b.digits > b.scale {
			p = p.averaged()
		}
	}
	if p.digits > decimalsMax {
		return p, syntax.BadAt(e.tok.Pos, "the result has more than %d decimals", decimalsMax)
	}
	return p, nil
}

// apply computes an operation on integers whose result fits. It is false for null.
func (o operator) apply(a, b exact.Int) (exact.Int, bool) {
	switch o {
	case '+':
		a.Add(b)
	case '-':
		a.Add(b.Neg())
	case '*':
		a = a.Times(b)
	case '&':
		a = exact.Int{a[0] & b[0], a[1] & b[1], a[2] & b[2]}
	case '|':
		a = exact.Int{a[0] | b[0], a[1] | b[1], a[2] | b[2]}
	case xNegate:
		a = a.Neg()
	case xAbs:
		a = a.Absolute()
	case xSign:
		return exact.Of(int64(a.Sign())), a.Sign() != 0
	case '%':
		if b.Sign() == 0 {
			return b, false
		}
		_, rest := a.Absolute().Divide(b.Absolute())
		a = rest.Times(exact.Of(int64(a.Sign())))
	case xRound:
		if b.Sign() == 0 {
			return b, false
		}
		a = a.Rounded(b)
	}
	return a, true
}
