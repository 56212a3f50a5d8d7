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
	var out strings.Builder
	copied := 0
	for _, value := range comparedTimes(toks) {
		if absolute, ok := absoluteTime(value, unit); ok && value[0].pos >= copied {
			fmt.Fprintf(&out, `%s"%s"`, text[copied:value[0].pos], absolute)
			copied = value[len(value)-1].endIn(text)
		}
	}
	return out.String() + text[copied:]
}

// endIn returns the position after a token of text.
func (t token) endIn(text string) int {
	switch {
	case t.kind != tokString:
		return t.pos + len(t.text)
	case text[t.pos] == 'x':
		return t.pos + len("x''") + 2*len(t.text)
	}
	return t.pos + len("''") + len(t.text)
}

func isTimestamp(name string) bool { return name == "ts" || strings.HasSuffix(name, ".ts") }

// comparedTimes returns the parts of toks that ts is compared with, in their order.
func comparedTimes(toks []token) (found [][]token) {
	p := &parser{toks: toks}
	for i, t := range toks {
		p.at = i
		if t.kind == tokWord && isTimestamp(t.text) && p.takeSubject() {
			found = append(found, p.comparedValues()...)
		}
	}
	slices.SortFunc(found, func(a, b []token) int { return a[0].pos - b[0].pos })
	return found
}

// takeSubject takes a field, or an aggregate that is one of its values, unless it is part of arithmetic.
func (p *parser) takeSubject() bool {
	before := p.toks[:p.at]
	p.next()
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
	_, compares := comparisons[o.text]
	opensList := o.word("in") && (p.take("[") || p.take("("))
	for more := compares || o.word("between") || opensList; more; {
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

func absoluteTime(value []token, unit schema.Unit) (string, bool) {
	text := value[0].text
	switch {
	case value[0].word("now") && (len(value) < 3 || len(value) == 3 && value[1].is("-")):
		text = "now"
		for _, t := range value[1:] {
			text += t.text
		}
	case len(value) > 1:
		return "", false
	case isDayWord(text):
		return inFull(text, unit), true
	}
	n, ok := timeAgo(text, unit)
	return fmt.Sprintf("%d%s", int64(order(n.order, true)), unit), ok && n.out == 0
}
