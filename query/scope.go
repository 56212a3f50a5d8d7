package query

import (
	"strconv"
	"strings"

	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// A Dictionary is Texts that can also be listed, as those of package dictionary can. Each field
// numbers its strings separately, so comparing two fields needs one.
type Dictionary interface {
	Texts
	// Len returns a field's highest code.
	Len(field string) int
	// Text returns the string of a code.
	Text(field string, code uint64) (string, bool)
}

// A Scope holds the names that a query's text may use. Errors of its methods are *SyntaxError.
type Scope struct {
	Schema *schema.Schema
	Texts  Texts // may be nil
	Join   *Join // may be nil
	// Aliases has further names, such as those of roles, with the fields that they stand for. It may be nil.
	Aliases map[string]string
}

// A GroupFilter is a condition on the rows of a result. The zero value keeps all rows.
type GroupFilter struct{ n *node }

// ParseWhere is ParseWhereTexts with the fields of the join.
func (s Scope) ParseWhere(text string) (Pred, error) {
	n, err := parse(s, text, (*parser).condition)
	return Pred{n}, err
}

// ParseSelect is the function ParseSelect with the strings and the join of the scope.
func (s Scope) ParseSelect(text string) ([]Agg, error) { return parse(s, text, (*parser).selectList) }

// ParseHaving reads a condition on aggregates, on the fields that the query groups by, and on the
// names that selected aggregates were given: "volume > 1000 && count() >= 10".
func (s Scope) ParseHaving(text string, selected ...Agg) (GroupFilter, error) {
	n, err := parse(s, text, func(p *parser) (*node, error) {
		p.grouped, p.selected = true, selected
		return p.condition()
	})
	return GroupFilter{n}, err
}

func parse[T any](s Scope, text string, rule func(*parser) (T, error)) (zero T, _ error) {
	done := syntax.TakeTurn(text)
	defer done()
	toks, err := syntax.Lex(text)
	if err != nil {
		return zero, inText(err, text)
	}
	for i, t := range toks {
		if field, isAlias := s.Aliases[t.Text]; isAlias && t.Kind == syntax.Word {
			toks[i].Text = field
		}
	}
	result, err := rule(&parser{scope: s, text: text, toks: toks})
	if err != nil {
		return zero, inText(err, text)
	}
	return result, nil
}

// A scopedField is a column of the stream or of the joined one.
type scopedField struct {
	column
	joined bool
	texts  Texts // may be nil
}

func (s Scope) field(name string, pos int) (scopedField, error) {
	alias, inner, dotted := strings.Cut(name, ".")
	if !dotted || s.Join == nil {
		c, err := lookupAny(s.Schema, name, pos)
		return scopedField{column: c, texts: s.Texts}, err
	}
	if alias != s.Join.Name || s.Join.Right == nil || s.Join.Right.s == nil {
		return scopedField{}, syntax.BadAt(pos, "no stream is joined as %s", strconv.Quote(alias))
	}
	c, err := lookupAny(s.Join.Right.s, inner, pos)
	return scopedField{c, true, s.Join.RightTexts}, err
}

func (f scopedField) hasTexts() bool { return f.texts != nil && f.texts.Has(f.name) }

// hasStoredTexts is hasTexts without the fields that may only get strings later. Some Texts allow that for every field.
func (f scopedField) hasStoredTexts() bool {
	d, isListed := f.texts.(Dictionary)
	return f.hasTexts() && (!isListed || d.Len(f.name) > 0)
}

// A translation maps one field's codes to another's. Codes beyond its end have no string in either.
type translation []uint64

// noCode is the translation of a string that the other field lacks.
const noCode = 1<<63 - 1

func (t translation) of(code uint64) uint64 {
	if code < uint64(len(t)) {
		return t[code]
	}
	return code
}

// translate returns the codes of field to for those of field from, or nil if both hold numbers.
func translate(from, to scopedField, pos int) (translation, error) {
	source, fromListed := from.texts.(Dictionary)
	target, toListed := to.texts.(Dictionary)
	if !fromListed && from.hasTexts() || !toListed && to.hasTexts() {
		return nil, syntax.BadAt(pos, "comparing the strings of %s and %s needs a Dictionary", to.name, from.name)
	}
	fromNamed, toNamed := fromListed && source.Len(from.name) > 0, toListed && target.Len(to.name) > 0
	switch {
	case !fromNamed && !toNamed:
		return nil, nil
	case fromNamed != toNamed:
		return nil, syntax.BadAt(pos, "%s cannot be matched with %s: one holds strings and the other numbers",
			to.name, from.name)
	}
	codes := make(translation, 1+max(source.Len(from.name), target.Len(to.name)))
	for code := range uint64(len(codes)) {
		codes[code] = noCode
		if text, ok := source.Text(from.name, code); ok {
			if other, ok := target.Number(to.name, text); ok {
				codes[code] = min(other, noCode)
			}
		} else if _, taken := target.Text(to.name, code); !taken {
			codes[code] = code
		}
	}
	return codes, nil
}
