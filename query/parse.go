package query

import (
	"strconv"
	"strings"

	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// depthMax is how deep brackets and nots may nest.
const depthMax = 100

// ParseWhere reads a condition:
//
//	sym == 3 && px >= 64000.00
//	side in [0, 2] || !(qty between 10 and 20)
//	ts >= 2026-11-29T10:00:00Z and ts < 2026-11-29T11:00:00Z
//
// Comparisons are == != < <= > >=, "between A and B" (both included) and
// "in [A, B]", either of them after "not", with the field on the left. They are
// joined by && || ! or and, or, not, in the usual order, and brackets. A value is
// a decimal in the field's own terms, with no more decimals than its scale; for
// ts it is anything that ParseBound takes: ts >= 10m is the last ten minutes, counted
// when the condition is bound. In the fields side and kind names of package shapes are
// values, too: side == "buy". Text of nothing but spaces always
// holds.
//
// Both sides may be arithmetic: ts - venue_ts > 5ms, flags & 512 != 0, taker == maker.
// Use ParseWhereTexts to compare two dictionary fields. See docs/queries.md.
//
// The error is a *SyntaxError with the place of what is wrong, unknown fields
// and impossible values included.
func ParseWhere(s *schema.Schema, text string) (Pred, error) { return ParseWhereTexts(s, text, nil) }

// Texts are what numbers in some of a stream's fields stand for: symbols, say.
type Texts interface {
	// Has reports whether a field's numbers stand for texts.
	Has(field string) bool
	// Number returns the number that stands for a text in such a field.
	Number(field, text string) (n uint64, ok bool)
}

// ParseWhereTexts is ParseWhere for a stream with texts: in fields that have them
// a text in quotes, of either kind, means its number.
//
//	sym == "BTC-USD" && acct not in ['alice', 'bob']
//
// Texts have no order: they are compared with == != and in. One that has no number
// is an error, even if it is digits; "(code 7)" is the number itself. The condition holds
// numbers, and does not change when texts are added. texts nil has none.
func ParseWhereTexts(s *schema.Schema, text string, texts Texts) (Pred, error) {
	return Scope{Schema: s, Texts: texts}.ParseWhere(text)
}

// condition reads a whole text. It returns nil for an empty one.
func (p *parser) condition() (*node, error) {
	if len(p.toks) == 1 {
		return nil, nil
	}
	n, err := p.or()
	if t := p.peek(); err == nil && t.Kind != syntax.End {
		err = syntax.BadAt(t.Pos, "expected && or ||, found %v", t)
	}
	return n, err
}

type parser struct {
	scope Scope
	text  string
	toks  []syntax.Token
	at    int
	depth int

	operands     int
	grouped      bool     // operands are aggregates and keys, not a record's fields
	selected     []Agg    // whose names are operands
	keys         []string // that a list of aggregates may repeat
	translations map[[2]string]translation
	stateNames   *stateNames // nil unless the text is a filter of orders
}

func (p *parser) peek() syntax.Token { return p.toks[p.at] }

func (p *parser) peekSecond() syntax.Token { return p.toks[min(p.at+1, len(p.toks)-1)] }

// next takes a token; the end stays.
func (p *parser) next() syntax.Token {
	t := p.toks[p.at]
	if t.Kind != syntax.End {
		p.at++
	}
	return t
}

// take takes the next token if it is the sign.
func (p *parser) take(sign string) bool {
	if p.peek().Is(sign) {
		p.at++
		return true
	}
	return false
}

func (p *parser) want(sign, why string) error {
	if t := p.peek(); !p.take(sign) {
		return syntax.BadAt(t.Pos, "expected %s %s, found %v", strconv.Quote(sign), why, t)
	}
	return nil
}

func (p *parser) or() (*node, error) {
	return p.chain(opOr, "||", "or", func() (*node, error) {
		return p.chain(opAnd, "&&", "and", p.not)
	})
}

// chain reads operands joined by one operator.
func (p *parser) chain(o op, sign, word string, operand func() (*node, error)) (*node, error) {
	var kids []*node
	for {
		from := p.peek().Pos
		n, err := operand()
		if err != nil {
			return nil, err
		}
		n.from, n.to = from, p.peek().Pos
		kids = append(kids, n)
		if !p.peek().Is(sign) && !p.peek().IsWord(word) {
			break
		}
		p.next()
	}
	if len(kids) == 1 {
		return kids[0], nil
	}
	return &node{op: o, kids: kids}, nil
}

func (p *parser) not() (*node, error) {
	if err := p.nest(); err != nil {
		return nil, err
	}
	defer func() { p.depth-- }()
	t := p.peek()
	switch {
	case t.Is("!") || t.IsWord("not") && !p.isField():
		p.next()
		n, err := p.not()
		return &node{op: opNot, kids: []*node{n}}, err
	case t.Is("(") && !p.opensOperand():
		p.next()
		n, err := p.or()
		if err != nil {
			return nil, err
		}
		return n, p.want(")", "to close the bracket")
	case p.stateNames != nil:
		return p.orderComparison()
	}
	return p.comparison()
}

// isField reports whether the next token is a field although it looks like a
// keyword: there is one of that name, and something is done with it.
func (p *parser) isField() bool {
	t := p.peekSecond()
	return p.isName(p.peek()) && followsOperand(t) && (t.Text != "is" || !p.isName(t))
}

var comparisons = map[string]op{
	"==": opEq, "=": opEq, "!=": opNe, "<>": opNe, "<": opLt, "<=": opLe, ">": opGt, ">=": opGe,
}

// CutEquality finds a term field == value that all of a condition depends on. p was parsed from text. rest is the text
// without that term, and otherwise as it was written, because saved states compare it.
func CutEquality(p Pred, text, field string) (value, rest string, found bool) {
	n := p.node()
	if n.isEqualityOf(field) {
		return n.vals[0].text, "", true
	}
	return n.cutEquality(text, field)
}

func (n *node) isEqualityOf(field string) bool {
	return n.field == field && len(n.vals) == 1 && (n.op == opEq || n.op == opIn)
}

func (n *node) cutEquality(text, field string) (value, rest string, found bool) {
	for i := 0; n.op == opAnd && i < len(n.kids) && !found; i++ {
		switch kid := n.kids[i]; {
		case !kid.isEqualityOf(field):
			value, rest, found = kid.cutEquality(text, field)
		case i == 0:
			value, rest, found = kid.vals[0].text, text[:kid.from]+text[n.kids[1].from:], true
		default:
			value, rest, found = kid.vals[0].text, text[:n.kids[i-1].to]+text[kid.to:], true
		}
	}
	return value, strings.Trim(rest, " "), found
}
