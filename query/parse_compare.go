package query

import (
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/syntax"
)

// opensOperand reports whether the next bracket holds arithmetic rather than a condition.
func (p *parser) opensOperand() bool {
	depth := 0
	for i, t := range p.toks[p.at:] {
		if t.Is("(") {
			depth++
		} else if t.Is(")") {
			depth--
		}
		if depth == 0 {
			return followsOperand(p.toks[p.at+i+1])
		}
	}
	return false
}

func followsOperand(t syntax.Token) bool {
	_, arithmetic := binaryOperator(t)
	_, compares := comparisons[t.Text]
	isComparison := compares && t.Kind == syntax.Sign
	return arithmetic || isComparison || slices.ContainsFunc([]string{"in", "between", "not", "is"}, t.IsWord)
}

func (p *parser) comparison() (*node, error) {
	left, err := p.subject("a field")
	if err != nil {
		return nil, err
	}
	if left.op == xNumber {
		return nil, syntax.BadAt(left.tok.Pos, "expected a field, found the value %v: write the field first", left.tok)
	}
	c := &comparand{parser: p, left: left, name: left.format(0)}
	negate, err := c.read()
	if err != nil {
		return nil, err
	}
	isOpposite, err := c.replaceWords()
	if err != nil {
		return nil, err
	}
	n, err := c.node()
	if err == nil && !p.grouped {
		err = c.checkCalculated()
	}
	if err == nil && !p.grouped {
		_, err = n.bind(new(p.scope.checker()), false)
	}
	if negate != isOpposite {
		n = &node{op: opNot, kids: []*node{n}}
	}
	if err == nil {
		n.words = c.words
	}
	return n, err
}

// A comparand reads what follows the left side of a comparison.
type comparand struct {
	*parser
	left  *expr
	name  string
	op    op
	right []*expr // literals by themselves have no value yet: their meaning depends on left

	takesAnyWord bool   // as a literal
	words        []Word // see replaceWords
}

func (e *expr) unresolved() bool { return e.op == xNumber && !e.value.set }

func (c *comparand) read() (negate bool, err error) {
	o := c.next()
	isNull := o.IsWord("is")
	if isNull {
		o = c.next()
	}
	if negate = o.IsWord("not"); negate {
		o = c.next()
	}
	switch known, ok := comparisons[o.Text]; {
	case isNull && o.IsWord("null"):
		c.op = opNull
	case isNull:
		err = syntax.BadAt(o.Pos, "expected null after is, found %v", o)
	case o.IsWord("in"):
		c.op, err = opIn, c.list()
	case o.IsWord("between"):
		c.op, err = opBetween, c.bounds()
	case negate:
		err = syntax.BadAt(o.Pos, "expected in or between after not, found %v", o)
	case !ok || o.Kind != syntax.Sign:
		err = syntax.BadAt(o.Pos, "expected a comparison of %s, found %v", c.name, o)
	default:
		c.op, err = known, c.value()
	}
	return negate, err
}

// sourceOf returns the field of which e is one value.
func (c *comparand) sourceOf(e *expr) (scopedField, bool) {
	if e.source() == "" {
		return scopedField{}, false
	}
	f, err := c.scope.field(e.source(), 0)
	return f, err == nil
}

func (c *comparand) value() error {
	t := c.peek()
	f, _ := c.sourceOf(c.left)
	_, more := binaryOperator(c.peekSecond())
	switch {
	case f.id == colTime && t.IsWord("now"):
		t.Kind, t.Text = syntax.Value, "now"
		if c.next(); c.take("-") {
			t.Text += "-" + c.next().Text
		} else if more && c.peek().Text[0] == '-' {
			t.Text += c.next().Text
		}
	case f.unit != 0 && t.Kind == syntax.Word && isDayWord(t.Text) && !c.isName(t) && !more:
		t.Kind = syntax.Value
		c.next()
	case !more && c.isTruth(f, t):
		t.Kind, t.Text = syntax.Value, truthValues[strings.ToLower(t.Text)]
		c.next()
	case c.takesAnyWord && t.Kind == syntax.Word:
		c.next()
	case !more && (t.Kind == syntax.Value || t.Kind == syntax.String || c.isBareWord(f, t)):
		c.next()
	default:
		return c.computed(f)
	}
	c.right = append(c.right, &expr{op: xNumber, tok: t})
	return nil
}

var truthValues = map[string]string{"false": "0", "true": "1"}

// isTruth reports whether a token is true or false for a field that can hold a bool.
func (c *comparand) isTruth(f scopedField, t syntax.Token) bool {
	if !t.IsWord("true") && !t.IsWord("false") {
		return false
	}
	isInteger := f.name != "" && f.id >= 0 && f.scale == 0 && f.unit == 0 && !f.kind.IsID()
	return isInteger && !f.hasStoredTexts() && !c.isName(t)
}

// computed reads a right side that is more than a literal.
func (c *comparand) computed(f scopedField) error {
	t, from := c.peek(), c.at
	e, err := c.expression("a value for " + c.name)
	unknownWord := err != nil && t.Kind == syntax.Word && c.at == from+1 && !c.peek().Is("(") &&
		!strings.Contains(t.Text, ".")
	switch {
	case unknownWord && (f.kind.IsID() || f.hasTexts()):
		return syntax.BadAt(t.Pos, "expected a value for %s, found %v: strings need quotes", c.name, t)
	case unknownWord:
		return syntax.BadAt(t.Pos, "expected a value for %s, found %v", c.name, t)
	case err != nil:
		return err
	case e.op == xNumber: // in brackets
		e.value = Value{}
	case f.id == colTime && e.constant() && !syntax.StartsWithDate(t.Text): // such as 01/05/2026
		return syntax.BadAt(t.Pos, "%s is not a time: write RFC 3339, as in 2026-10-12T09:30:00Z",
			strconv.Quote(e.format(0)))
	}
	c.right = append(c.right, e)
	return nil
}

func (c *comparand) bounds() error {
	if err := c.value(); err != nil {
		return err
	}
	if t := c.next(); !t.IsWord("and") {
		return syntax.BadAt(t.Pos, "expected and between the bounds of %s, found %v", c.name, t)
	}
	return c.value()
}

func (c *comparand) list() error {
	opening, closing := "[", "]"
	if c.peek().Is("(") {
		opening, closing = "(", ")"
	}
	err := c.want(opening, "before the values of "+c.name)
	for err == nil && !c.take(closing) {
		if len(c.right) > 0 {
			err = c.want(",", "or "+strconv.Quote(closing)+" after a value of "+c.name)
		}
		if err == nil {
			err = c.value()
		}
	}
	return err
}

// node returns the comparison. That of a field with literals can use the segments' bounds.
func (c *comparand) node() (*node, error) {
	for _, e := range c.right {
		if err := c.checkWordsOf(e); err != nil {
			return nil, err
		}
	}
	if n, err := c.idNode(); n != nil || err != nil {
		return n, err
	}
	if c.op == opNull {
		return &node{op: opNull, left: c.left, pos: c.left.tok.Pos}, nil
	}
	if n, err := c.withLiterals(c.op, c.right); n != nil || err != nil {
		return n, err
	}
	all := &node{op: opOr}
	for i, right := range c.right {
		o := c.op
		switch o {
		case opIn:
			o = opEq
		case opBetween:
			all.op, o = opAnd, []op{opGe, opLe}[i]
		}
		n, err := c.withLiterals(o, c.right[i:i+1])
		if n == nil && err == nil {
			n = &node{op: o, left: c.left, pos: c.left.tok.Pos}
			n.right, err = c.resolve(right)
		}
		if err != nil {
			return nil, err
		}
		all.kids = append(all.kids, n)
	}
	if len(all.kids) == 1 {
		return all.kids[0], nil
	}
	return all, nil
}

// withLiterals returns nil unless a field of the stream is compared with literals only.
func (c *comparand) withLiterals(o op, right []*expr) (*node, error) {
	f, ok := c.sourceOf(c.left)
	if !ok || f.joined || c.grouped || slices.ContainsFunc(right, func(e *expr) bool { return !e.unresolved() }) {
		return nil, nil
	}
	n := &node{op: o, field: f.name, pos: c.left.tok.Pos, vals: make([]literal, 0, len(right))}
	for _, e := range right {
		l, err := c.literal(f, e.tok)
		if err != nil {
			return nil, err
		}
		n.vals = append(n.vals, l)
	}
	return c.withBuiltInKinds(n, f, right), nil
}

// literal replaces a dictionary string with its code.
func (c *comparand) literal(f scopedField, t syntax.Token) (literal, error) {
	l := literal{form: formText, text: t.Text, pos: t.Pos}
	if t.Kind != syntax.String && t.Text != "0" && f.hidesCodes() { // 0 is how a missing string is printed
		return c.numberAsString(f, t)
	}
	if t.Kind != syntax.String {
		return l, c.checkNotString(f, t)
	}
	if f.hasTexts() {
		return c.stringLiteral(f, t)
	}
	return l, nil
}

func (c *comparand) checkUnordered(pos int) error {
	if c.op != opEq && c.op != opNe && c.op != opIn {
		return syntax.BadAt(pos, "strings of %s have no order: compare them with ==, != or in", c.name)
	}
	return nil
}

// resolve returns the right side in the terms of the left one.
func (c *comparand) resolve(e *expr) (*expr, error) {
	f, isField := c.sourceOf(c.left)
	if other, ok := c.sourceOf(e); ok && isField && c.left.source() != e.source() {
		return c.recoded(e, other, f)
	}
	if !e.unresolved() {
		return e, c.checkCodes(c.left, e, e.tok.Pos)
	}
	l, err := c.literal(f, e.tok)
	code, named := standardCode(f.name, l.text)
	_, relative := ago(l.text)
	switch {
	case err != nil:
		return nil, err
	case l.form == formInt:
		e.value = intValue(exact.Int{l.mag}, 0)
	case named:
		e.value = intValue(exact.Int{code}, 0)
	case f.id == colTime:
		if !relative {
			if _, msg := readBound(l.text, c.scope.Schema.Unit(), false); msg != "" {
				return nil, syntax.BadAt(l.pos, "%s", msg)
			}
		}
		ts, err := ParseBound(c.scope.Schema.Unit(), l.text)
		e.value = intValue(exact.Of(ts), 0)
		return e, err
	case f.unit != 0 && relative:
		return nil, syntax.BadAt(l.pos, "only ts compares with a relative time: give %s an absolute one", c.name)
	case e.isDuration() && !c.left.mayBeTime():
		return nil, syntax.BadAt(l.pos, "%v is a duration, but %s is not: write the number in full", e.tok, c.name)
	default:
		return c.number(e.tok)
	}
	return e, nil
}

// recoded makes two dictionary fields compare by their strings.
func (c *comparand) recoded(e *expr, from, to scopedField) (_ *expr, err error) {
	pair := [2]string{e.source(), c.left.source()}
	codes := c.translations[pair]
	if codes == nil {
		if codes, err = translate(from, to, e.tok.Pos); codes == nil {
			return e, err
		}
		if c.translations == nil {
			c.translations = map[[2]string]translation{}
		}
		c.translations[pair] = codes
	}
	return &expr{op: xRecode, a: e, codes: codes, tok: e.tok}, c.checkUnordered(e.tok.Pos)
}
