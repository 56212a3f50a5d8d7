package query

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// operandsMax limits the operands of arithmetic in one text, and the operations of one term.
const operandsMax = 1000

// binaryOperator returns the operator that a token starts after an operand: in px-1 the token is "-1".
func binaryOperator(t syntax.Token) (operator, bool) {
	if t.Kind == syntax.Value || t.Kind == syntax.Sign && len(t.Text) == 1 {
		o := operator(t.Text[0])
		return o, o.precedence() < xField.precedence()
	}
	return 0, false
}

// nest counts a level of recursion. The caller decrements depth afterwards.
func (p *parser) nest() error {
	if p.depth++; p.depth > depthMax {
		return syntax.BadAt(p.peek().Pos, "nested deeper than %d", depthMax)
	}
	return nil
}

// expression reads arithmetic. expected describes its first operand, for an error.
func (p *parser) expression(expected string) (*expr, error) { return p.operation(1, expected) }

// subject is expression where a number by itself may be the name of a field.
func (p *parser) subject(expected string) (*expr, error) {
	t := p.peek()
	if _, more := binaryOperator(p.peekSecond()); !more && t.Kind == syntax.Value && p.isName(t) {
		return fieldExpr(p.next().Text, t.Pos), nil
	}
	return p.expression(expected)
}

func (p *parser) operation(precedence int, expected string) (*expr, error) {
	left, err := p.operand(expected)
	for err == nil {
		t := p.peek()
		o, ok := binaryOperator(t)
		if !ok || o.precedence() < precedence {
			break
		}
		if p.operands++; p.operands > operandsMax {
			return nil, syntax.BadAt(t.Pos, "more than %d operations", operandsMax)
		}
		if t.Kind == syntax.Value {
			p.toks[p.at] = syntax.Token{Kind: syntax.Value, Text: t.Text[1:], Pos: t.Pos + 1}
		} else {
			p.next()
		}
		left = &expr{op: o, a: left, tok: t}
		left.b, err = p.operation(o.precedence()+1, "a field or a number after "+string(rune(o)))
	}
	return left, err
}

func (p *parser) isName(t syntax.Token) bool {
	return hasField(p.scope.Schema, t.Text)
}

func (p *parser) operand(expected string) (*expr, error) {
	t := p.next()
	if t.Is("(") || t.Is("-") || t.Kind == syntax.Word && p.peek().Is("(") {
		defer func() { p.depth-- }()
		if err := p.nest(); err != nil {
			return nil, err
		}
	}
	switch {
	case t.Is("("):
		e, err := p.expression(expected)
		return e, cmp.Or(err, p.want(")", "to close the bracket"))
	case t.Is("-"):
		e, err := p.operand(expected)
		return &expr{op: xNegate, a: e, tok: t}, err
	case t.Kind == syntax.Word && p.peek().Is("("):
		return p.call(t)
	case t.Kind == syntax.Word, t.Kind == syntax.Value && !digits(t.Text) && p.isName(t):
		return p.name(t)
	case t.Kind == syntax.Value, t.Kind == syntax.String:
		return p.number(t)
	}
	return nil, syntax.BadAt(t.Pos, "expected %s, found %v", expected, t)
}

// name resolves a word without brackets after it.
func (p *parser) name(t syntax.Token) (*expr, error) {
	_, err := p.scope.field(t.Text, t.Pos)
	if !p.grouped {
		return fieldExpr(t.Text, t.Pos), err
	}
	if at := slices.IndexFunc(p.selected, func(a Agg) bool { return a.name == t.Text }); at >= 0 {
		return &expr{op: xAggregate, agg: new(p.selected[at]), tok: t}, nil
	}
	if err != nil || t.IsWord("count") {
		return p.aggregate(t)
	}
	return fieldExpr(t.Text, t.Pos), nil
}

// call reads a function, from its opening bracket on.
func (p *parser) call(t syntax.Token) (_ *expr, err error) {
	o, scalar := map[string]operator{"abs": xAbs, "round": xRound, "if": xIf}[strings.ToLower(t.Text)]
	switch {
	case !scalar && p.grouped:
		return p.aggregate(t)
	case !scalar && slices.ContainsFunc(fnNames[:], t.IsWord):
		return nil, syntax.BadAt(t.Pos, "%s is an aggregate, but the value of one record is needed here; "+
			"conditions on aggregates belong in having", t.Text)
	case !scalar:
		return nil, syntax.BadAt(t.Pos,
			"there is no function %v; there are abs, round and if, and ledger-sql has more", t)
	}
	p.next()
	e := &expr{op: o, tok: t}
	if o == xIf {
		e.cond, err = p.or()
		err = cmp.Or(err, p.want(",", "after the condition of if"))
	}
	if err == nil {
		e.a, err = p.expression("a value for " + t.Text)
	}
	switch {
	case err != nil:
	case o == xIf:
		if err = p.want(",", "and a second value for if"); err == nil {
			e.b, err = p.expression("a second value for if")
		}
		if err == nil {
			err = p.checkCodes(e.a, e.b, t.Pos)
		}
	case o == xRound && p.take(","):
		count := p.next()
		n, bad := strconv.ParseUint(count.Text, 10, 8)
		if e.digits = uint8(n); bad != nil || n > schema.ScaleMax {
			err = syntax.BadAt(count.Pos, "expected 0 to %d decimals, found %v", schema.ScaleMax, count)
		}
	}
	return e, cmp.Or(err, p.want(")", "after the arguments of "+t.Text))
}

// number reads a literal in arithmetic. Durations and dates become counts of the stream's unit.
func (p *parser) number(t syntax.Token) (*expr, error) {
	e, text, unit := &expr{op: xNumber, tok: t}, strings.TrimPrefix(t.Text, "+"), p.scope.Schema.Unit()
	if v, err := ParseValue(text); err == nil && v.set {
		e.value = v
	} else if n, ok := readHex(text); ok {
		e.value = intValue(exact.Int{n}, 0)
	} else if duration, ok := readDuration(text); ok {
		e.value = durationValue(duration, unit)
	} else if ts, err := ParseTime(unit, inFull(text, unit)); err == nil {
		e.value = intValue(exact.Of(ts), 0)
	} else {
		return nil, syntax.BadAt(t.Pos, "%v is not a number, a duration or a time", t)
	}
	return e, nil
}

// readDuration reads a signed duration, which must have a unit.
func readDuration(text string) (time.Duration, bool) {
	if d, err := time.ParseDuration(text); err == nil {
		return d, syntax.IsLetter(text[len(text)-1])
	}
	magnitude, negative := strings.CutPrefix(text, "-")
	d, ok := ago("now-" + magnitude)
	if negative {
		d = -d
	}
	return d, ok
}

func readHex(text string) (uint64, bool) {
	hex, ok := strings.CutPrefix(text, "0x")
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseUint(hex, 16, 64)
	return n, err == nil
}

// durationValue returns d in a unit, with as few decimals as it needs.
func durationValue(d time.Duration, u schema.Unit) Value {
	scale := uint8(0)
	for per := u.PerSecond(); per < int64(time.Second); per *= 10 {
		if d%10 == 0 {
			d /= 10
		} else {
			scale++
		}
	}
	return intValue(exact.Of(int64(d)), scale)
}
