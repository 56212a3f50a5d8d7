package query

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/schema"
)

// ResolveTimes replaces the relative times in the text of a condition with absolute ones, rounded
// up to a unit. Durations in arithmetic stay. Invalid text is left for the parser to report.
func ResolveTimes(text string, unit schema.Unit) string {
	if !strings.Contains(text, "ts") {
		return text
	}
	done := takeTurn(text)
	defer done()
	toks, err := lex(text)
	if err != nil {
		return text
	}
	p := &parser{toks: toks}
	var found [][]token
	for i := range toks {
		if p.at = i; p.takeTimestamp() {
			found = append(found, p.comparedValues()...)
		}
	}
	slices.SortFunc(found, func(a, b []token) int { return a[0].pos - b[0].pos })
	var out strings.Builder
	copied := 0
	for _, value := range found {
		if ts, ok := relativeTime(value, unit); ok && value[0].pos >= copied {
			last := value[len(value)-1]
			fmt.Fprintf(&out, `%s"%d%s"`, text[copied:value[0].pos], ts, unit)
			copied = last.pos + len(last.text) + 2*int(bit(last.kind == tokString))
			if last.kind == tokString && text[last.pos] == 'x' { // it has two digits for each byte
				copied += 1 + len(last.text)
			}
		}
	}
	return out.String() + text[copied:]
}

// takeTimestamp takes ts, or an aggregate that is one of its values, unless it is part of arithmetic.
func (p *parser) takeTimestamp() bool {
	before, t := p.toks[:p.at], p.next()
	if t.kind != tokWord || t.text != "ts" && !strings.HasSuffix(t.text, ".ts") {
		return false
	}
	for _, t := range slices.Backward(before) {
		function := slices.IndexFunc(fnNames[:], t.word)
		if t.is("(") && p.take(")") || function >= 0 && oneValue[fn(function)] != 0 {
			continue
		}
		return t.is("(") || t.is("!") || t.word("not") || t.joins()
	}
	return true
}

func (t token) joins() bool { return t.is("&&") || t.is("||") || t.word("and") || t.word("or") }

// comparedValues takes the operator of a comparison, and returns the tokens of each right side.
func (p *parser) comparedValues() (values [][]token) {
	o := p.next()
	if o.word("not") {
		o = p.next()
	}
	_, more := comparisons[o.text]
	for more = more || o.word("between") || o.word("in") && p.take("["); more; {
		if value := p.skipValue(); len(value) > 0 {
			values = append(values, value)
		}
		more = o.word("in") && p.take(",") || o.word("between") && len(values) == 1 && p.next().word("and")
	}
	return values
}

// skipValue takes an expression, and returns its tokens without enclosing brackets.
func (p *parser) skipValue() []token {
	from := p.at
	for depth := 0; depth <= depthMax; p.next() {
		t := p.peek()
		_, compares := comparisons[t.text]
		if t.kind == tokEnd || depth == 0 && (t.joins() || compares || t.is(",") || t.is(")") || t.is("]")) {
			break
		}
		depth += int(bit(t.is("("))) - int(bit(t.is(")")))
	}
	value := p.toks[from:p.at]
	for len(value) > 2 && value[0].is("(") && value[len(value)-1].is(")") {
		if value = value[1 : len(value)-1]; value[0].kind == tokWord {
			return nil // in brackets, now is a field
		}
	}
	return value
}

func relativeTime(value []token, unit schema.Unit) (int64, bool) {
	text := value[0].text
	switch {
	case value[0].word("now") && (len(value) < 3 || len(value) == 3 && value[1].is("-")):
		text = "now"
		for _, t := range value[1:] {
			text += t.text
		}
	case len(value) > 1:
		return 0, false
	}
	n, ok := timeAgo(text, unit)
	return int64(order(n.order, true)), ok && n.out == 0
}
