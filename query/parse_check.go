package query

import (
	"strings"

	"example.com/ledger/internal/format/syntax"
)

// These checks refuse expressions that have a value, but not the one that the user means.

// choices appends the fields whose values e can take unchanged.
func (e *expr) choices(names []string) []string {
	if e.op == xIf {
		return e.b.choices(e.a.choices(names))
	}
	if e.source() != "" {
		names = append(names, e.source())
	}
	return names
}

// checkCodes refuses values from two dictionary fields, because equal strings have different codes.
func (p *parser) checkCodes(a, b *expr, pos int) error {
	first := ""
	for _, name := range b.choices(a.choices(nil)) {
		f, _ := p.scope.field(name, pos) // the parser has found it
		if !f.hasStoredTexts() {
			continue
		}
		if first != "" && name != first {
			return syntax.BadAt(pos, "if cannot mix %s and %s, which number their strings separately: "+
				"compare the fields themselves, or run one query for each", first, name)
		}
		first = name
	}
	return nil
}

// mayBeTime is false if e consists of counts, prices and quantities.
func (e *expr) mayBeTime() bool {
	switch {
	case e == nil:
		return false
	case e.op == xNumber:
		return e.isDuration()
	case e.op == xField:
		word := e.tok.Text[1+strings.LastIndexAny(e.tok.Text, "._"):]
		return word != "px" && word != "qty"
	case e.op != xAggregate:
		return e.a.mayBeTime() || e.b.mayBeTime()
	case e.agg.fn == fnCount || e.agg.fn == fnDistinct || e.agg.fn == fnNotional:
		return false
	case e.agg.x != nil:
		return e.agg.x.mayBeTime()
	}
	return fieldExpr(e.agg.a, 0).mayBeTime()
}

func (e *expr) isDuration() bool {
	_, ok := readDuration(e.tok.Text)
	return ok
}
