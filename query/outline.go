package query

import (
	"slices"

	"example.com/ledger/internal/format/syntax"
)

// This file tells what a parsed request reads, so that no caller needs to search its text. Neither the case of a
// function, nor a space, nor the name of a column changes a result.

// A Word is a side, a kind or a status that a comparison names, as in side == buy.
type Word struct {
	Field    string
	Text     string
	IsQuoted bool
}

// A Call is one call of an aggregate function.
type Call struct {
	Text       string   // as in sum(qty)
	Fields     []string // that it reads
	IsSum      bool     // it is sum, vwap or notional
	IsAbsolute bool     // it takes the absolute value of something
	Typical    string   // the field of which it gives a typical or an extreme value, or ""
	Weight     string   // the field by which a VWAP weighs, or ""
}

// An Outline has what some aggregates, and the condition on their rows, read. A field of a joined stream has its
// prefix.
type Outline struct {
	Calls  []Call
	Fields []string
	Words  []Word
	// Numbers are the fields that they calculate with or put in order.
	Numbers []string
	// TestsAmendments means that they take the bits of busts or corrections from the field flags.
	TestsAmendments bool

	hasAbs bool
}

// OutlineOf returns the outline of aggregates in groups with some keys.
func OutlineOf(aggs []Agg, having GroupFilter, keys []string) Outline {
	var o Outline
	search := numberSearch{keys: keys}
	o.addCondition(having.n)
	search.inCondition(having.n)
	for i := range aggs {
		o.addAggregate(&aggs[i])
		search.inAggregate(&aggs[i], false)
	}
	o.Numbers = search.found
	return o
}

// Fields returns the fields that a condition names. Those of a joined stream have its prefix.
func (p Pred) Fields() []string {
	var o Outline
	o.addCondition(p.n)
	return o.Fields
}

// Pinned returns the fields of which a condition lets only one value pass, as a == 1 does.
func (p Pred) Pinned() (fields []string) {
	switch n := p.node(); {
	case n.op == opAnd:
		for _, kid := range n.kids {
			fields = append(fields, Pred{kid}.Pinned()...)
		}
	case n.field != "" && (n.op == opEq || n.op == opIn) && len(n.vals) == 1:
		fields = append(fields, n.field)
	}
	return fields
}

// Words returns the words that a parsed condition compares with.
func (p Pred) Words() []Word {
	var o Outline
	o.addCondition(p.n)
	return o.Words
}

// TestsAmendments reports whether a condition takes the bits of busts or corrections from the field flags.
func (p Pred) TestsAmendments() bool {
	var o Outline
	o.addCondition(p.n)
	return o.TestsAmendments
}

func (o *Outline) addField(name string) {
	if name != "" && !slices.Contains(o.Fields, name) {
		o.Fields = append(o.Fields, name)
	}
}

func (o *Outline) addCondition(n *node) {
	if n == nil {
		return
	}
	for _, kid := range n.kids {
		o.addCondition(kid)
	}
	o.Words = append(o.Words, n.words...)
	o.addField(n.field)
	o.addExpression(n.left)
	o.addExpression(n.right)
}

func (o *Outline) addExpression(e *expr) {
	switch {
	case e == nil:
	case e.op == xField:
		o.addField(e.tok.Text)
	case e.op == xAggregate:
		o.addAggregate(e.agg)
	default:
		o.hasAbs = o.hasAbs || e.op == xAbs
		if e.op == '&' && (masksAmendments(e.a, e.b) || masksAmendments(e.b, e.a)) {
			o.TestsAmendments = true
		}
		o.addCondition(e.cond)
		o.addExpression(e.a)
		o.addExpression(e.b)
	}
}

func masksAmendments(field, mask *expr) bool {
	if field.op != xField || field.tok.Text != "flags" || mask.op != xNumber {
		return false
	}
	bits, isInteger := mask.value.Int64()
	return isInteger && bits != 0 && bits&^amendmentBits == 0
}

func (o *Outline) addAggregate(a *Agg) {
	if a.fn == fnFormula {
		o.addExpression(a.x)
		return
	}
	var own Outline
	own.addOperand(a.a, a.x)
	if a.fn.fields() == 2 {
		own.addOperand(a.b, a.y)
	}
	c := Call{Text: a.As("").String(), Fields: own.Fields, IsAbsolute: own.hasAbs,
		IsSum: slices.Contains([]fn{fnSum, fnVWAP, fnNotional}, a.fn)}
	if a.x == nil && !slices.Contains([]fn{fnCount, fnSum, fnNotional, fnDistinct}, a.fn) {
		c.Typical = a.a
	}
	if a.fn == fnVWAP && a.y == nil {
		c.Weight = a.b
	}
	o.Calls, o.Words = append(o.Calls, c), append(o.Words, own.Words...)
	o.TestsAmendments = o.TestsAmendments || own.TestsAmendments
	for _, field := range own.Fields {
		o.addField(field)
	}
}

// addOperand adds e, or the field if there is no expression.
func (o *Outline) addOperand(field string, e *expr) {
	if e == nil {
		o.addField(field)
	}
	o.addExpression(e)
}

// WithAbsoluteWeights returns copies in which a VWAP that weighs by one of some fields takes its absolute value. The
// columns keep their names.
func WithAbsoluteWeights(aggs []Agg, having GroupFilter, fields []string) ([]Agg, GroupFilter) {
	w := absoluteWeights(fields)
	changed := make([]Agg, len(aggs))
	for i, a := range aggs {
		changed[i] = w.inAggregate(a).As(a.String())
	}
	return changed, GroupFilter{w.inCondition(having.n)}
}

type absoluteWeights []string

func (w absoluteWeights) inAggregate(a Agg) Agg {
	switch {
	case a.fn == fnFormula:
		a.x = w.inExpression(a.x)
	case a.fn == fnVWAP && a.y == nil && slices.Contains(w, a.b):
		a.y = &expr{op: xAbs, a: fieldExpr(a.b, a.posB), tok: syntax.Token{Kind: syntax.Word, Text: "abs", Pos: a.posB}}
		a.b = a.y.format(0)
	}
	return a
}

func (w absoluteWeights) inExpression(e *expr) *expr {
	if e == nil {
		return nil
	}
	changed := *e
	if e.op == xAggregate {
		changed.agg = new(w.inAggregate(*e.agg))
	}
	changed.a, changed.b, changed.cond = w.inExpression(e.a), w.inExpression(e.b), w.inCondition(e.cond)
	return &changed
}

func (w absoluteWeights) inCondition(n *node) *node {
	if n == nil {
		return nil
	}
	changed := *n
	changed.left, changed.right, changed.kids = w.inExpression(n.left), w.inExpression(n.right), nil
	for _, kid := range n.kids {
		changed.kids = append(changed.kids, w.inCondition(kid))
	}
	return &changed
}
