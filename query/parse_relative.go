package query

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// ResolveTimes replaces the relative times in the text of a condition with absolute ones, rounded
// up to a unit. Durations in arithmetic stay. Invalid text is left for the parser to report.
func ResolveTimes(text string, unit schema.Unit) string {
	if !strings.Contains(text, "ts") {
		return text
	}
	done := syntax.TakeTurn(text)
	defer done()
	toks, err := syntax.Lex(text)
	if err != nil {
		return text
	}
	var out strings.Builder
	copied := 0
	for _, value := range comparedTimes(toks) {
		if absolute, ok := absoluteTime(value, unit); ok && value[0].Pos >= copied {
			fmt.Fprintf(&out, `%s"%s"`, text[copied:value[0].Pos], absolute)
			copied = value[len(value)-1].EndIn(text)
		}
	}
	return out.String() + text[copied:]
}

func isTimestamp(name string) bool { return name == "ts" || strings.HasSuffix(name, ".ts") }

// comparedTimes returns the parts of toks that ts is compared with, in their order.
func comparedTimes(toks []syntax.Token) (found [][]syntax.Token) {
	p := &parser{toks: toks}
	for i, t := range toks {
		p.at = i
		if t.Kind == syntax.Word && isTimestamp(t.Text) && p.takeSubject() {
			found = append(found, p.comparedValues()...)
		}
	}
	slices.SortFunc(found, func(a, b []syntax.Token) int { return a[0].Pos - b[0].Pos })
	return found
}

// takeSubject takes a field, or an aggregate that is one of its values, unless it is part of arithmetic.
func (p *parser) takeSubject() bool {
	before := p.toks[:p.at]
	p.next()
	for _, t := range slices.Backward(before) {
		function := slices.IndexFunc(fnNames[:], t.IsWord)
		if t.Is("(") && p.take(")") || function >= 0 && oneValue[fn(function)] != 0 {
			continue
		}
		return t.Is("(") || t.Is("!") || t.IsWord("not") || joinsTerms(t)
	}
	return true
}

func joinsTerms(t syntax.Token) bool {
	return t.Is("&&") || t.Is("||") || t.IsWord("and") || t.IsWord("or")
}

// comparedValues takes the operator of a comparison, and returns the tokens of each right side.
func (p *parser) comparedValues() (values [][]syntax.Token) {
	o := p.next()
	if o.IsWord("not") {
		o = p.next()
	}
	_, compares := comparisons[o.Text]
	opensList := o.IsWord("in") && (p.take("[") || p.take("("))
	for more := compares || o.IsWord("between") || opensList; more; {
		if value := p.skipValue(); len(value) > 0 {
			values = append(values, value)
		}
		more = o.IsWord("in") && p.take(",") || o.IsWord("between") && len(values) == 1 && p.next().IsWord("and")
	}
	return values
}

// skipValue takes an expression, and returns its tokens without enclosing brackets.
func (p *parser) skipValue() []syntax.Token {
	from := p.at
	for depth := 0; depth <= depthMax; p.next() {
		t := p.peek()
		_, compares := comparisons[t.Text]
		if t.Kind == syntax.End || depth == 0 && (joinsTerms(t) || compares || t.Is(",") || t.Is(")") || t.Is("]")) {
			break
		}
		depth += int(bit(t.Is("("))) - int(bit(t.Is(")")))
	}
	value := p.toks[from:p.at]
	for len(value) > 2 && value[0].Is("(") && value[len(value)-1].Is(")") {
		if value = value[1 : len(value)-1]; value[0].Kind == syntax.Word {
			return nil // in brackets, now is a field
		}
	}
	return value
}

func absoluteTime(value []syntax.Token, unit schema.Unit) (string, bool) {
	text := value[0].Text
	switch {
	case value[0].IsWord("now") && (len(value) < 3 || len(value) == 3 && value[1].Is("-")):
		text = "now"
		for _, t := range value[1:] {
			text += t.Text
		}
	case len(value) > 1:
		return "", false
	case isDayWord(text):
		return inFull(text, unit), true
	}
	n, ok := timeAgo(text, unit)
	return fmt.Sprintf("%d%s", int64(order(n.order, true)), unit), ok && n.out == 0
}
