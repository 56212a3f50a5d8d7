package query

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// ParseSelect reads a list of aggregates, and of arithmetic on them:
//
//	count(), sum(qty) as volume, quantile(ts - venue_ts, 0.99), sum(px*qty) / count()
//
// The error is a *SyntaxError. See docs/queries.md for the functions and operators.
func ParseSelect(s *schema.Schema, text string) ([]Agg, error) {
	return Scope{Schema: s}.ParseSelect(text)
}

// ParseSelectBy is Scope.ParseSelect for a query that groups by keys. As in SQL, the list may name those, although the
// result has them anyway. zone is that of times without an offset, or nil.
func (s Scope) ParseSelectBy(text string, keys []string, zone *time.Location) ([]Agg, error) {
	return parse(s, text, func(p *parser) ([]Agg, error) {
		p.keys = keys
		for _, t := range wallTimes(p.toks, zone) {
			var msg string
			t.Kind = syntax.String
			if t.Text, msg = withOffset(t.Text, zone); msg != "" {
				return nil, syntax.BadAt(t.Pos, "%s", msg)
			}
		}
		return p.selectList()
	})
}

func anAggregate() string { return "one of " + strings.Join(fnNames[:], " ") }

// since returns the text from a position to the next token, with single spaces.
func (p *parser) since(pos int) string {
	return strings.Join(strings.Fields(p.text[pos:p.peek().Pos]), " ")
}

func (p *parser) selectList() (list []Agg, _ error) {
	p.grouped = true
	for {
		pos := p.peek().Pos
		e, err := p.expression(anAggregate())
		if err != nil {
			return nil, err
		}
		isKey := e.op == xField && slices.Contains(p.keys, e.tok.Text)
		if isKey && p.take(",") {
			continue
		} else if isKey && p.peek().Kind == syntax.End {
			return list, nil
		}
		if !e.hasAggregate() {
			return nil, syntax.BadAt(pos, "expected %s, found %s: for the value of each record, "+
				"group by seq and select first(%s)", anAggregate(), strconv.Quote(p.since(pos)), p.since(pos))
		}
		a := Agg{fn: fnFormula, a: p.since(pos), x: e, pos: pos}
		if e.op == xAggregate {
			a = *e.agg
		}
		if p.peek().IsWord("as") {
			p.next()
			t := p.next()
			if t.Kind != syntax.Word && t.Kind != syntax.String || t.Text == "" {
				return nil, syntax.BadAt(t.Pos, "expected a name after as, found %v", t)
			}
			a.name = t.Text
		}
		list = append(list, a)
		if t := p.next(); t.Kind == syntax.End {
			return list, nil
		} else if !t.Is(",") {
			return nil, syntax.BadAt(t.Pos, "expected a comma, found %v", t)
		}
	}
}

func (e *expr) hasAggregate() bool {
	return e != nil && (e.op == xAggregate || e.op == xIf || e.a.hasAggregate() || e.b.hasAggregate())
}

var pandasNames = map[string]fn{"mean": fnAvg, "std": fnStddev, "nunique": fnDistinct}

// aggregate reads the arguments of the function that t names.
func (p *parser) aggregate(t syntax.Token) (*expr, error) {
	at := slices.IndexFunc(fnNames[:], t.IsWord)
	if known, ok := pandasNames[strings.ToLower(t.Text)]; ok {
		at = int(known)
	}
	if at < 0 {
		return nil, syntax.BadAt(t.Pos, "expected %s, found %v", anAggregate(), t)
	}
	a := &Agg{fn: fn(at), pos: t.Pos}
	p.grouped = false
	err := p.arguments(a, fnNames[at])
	if p.grouped = true; err == nil { // report mistakes with their place in the text
		_, err = (&plan{s: p.scope.Schema, binder: p.scope.checker()}).bindAgg(*a)
	}
	return &expr{op: xAggregate, agg: a, tok: t}, err
}

func (p *parser) arguments(a *Agg, name string) (err error) {
	if a.fn == fnCount && !p.peek().Is("(") {
		return nil
	}
	if err := p.want("(", "after "+name); err != nil {
		return err
	}
	if a.fn == fnCount && (p.take("*") || p.peek().Is(")") || p.peek().Kind == syntax.End) {
		return p.want(")", "after count(")
	}
	hasOperand := p.peekSecond().Kind == syntax.Word || p.peekSecond().Is("(")
	if a.fn == fnCount && p.peek().IsWord("distinct") && hasOperand {
		p.next()
		a.fn = fnDistinct
	}
	a.posA = p.peek().Pos
	a.a, a.x, err = p.argument(name)
	switch {
	case err != nil:
	case a.fn == fnQuantile:
		err = p.want(",", "and a level such as 0.99 for quantile")
		t := p.next()
		a.b, a.posB = t.Text, t.Pos
	case a.fn.fields() == 2:
		if err = p.want(",", "and a second field for "+name); err == nil {
			a.posB = p.peek().Pos
			a.b, a.y, err = p.argument(name)
		}
	}
	return cmp.Or(err, p.want(")", "after the fields of "+name))
}

// argument returns a field's name, or an expression and its text.
func (p *parser) argument(function string) (string, *expr, error) {
	pos := p.peek().Pos
	e, err := p.subject("a field for " + function)
	if err == nil && e.op == xField {
		return e.tok.Text, nil, nil
	}
	return p.since(pos), e, err
}
