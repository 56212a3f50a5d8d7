package query

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/syntax"
)

// paddedMax is the length up to which a number is looked up with leading zeros.
const paddedMax = 8

// stringLiteral resolves a quoted value of a field that has strings. Digits are a string like any other.
func (c *comparand) stringLiteral(f scopedField, t syntax.Token) (literal, error) {
	digits, isCode := codetext.CutCode(t.Text)
	if code, err := strconv.ParseUint(digits, 10, 64); isCode && err == nil && !hasString(f, t.Text) {
		return literal{mag: code, pos: t.Pos}, nil
	}
	if code, ok := f.texts.Number(f.name, t.Text); ok {
		return literal{mag: code, pos: t.Pos}, c.checkUnordered(t.Pos)
	}
	l := literal{form: formText, text: t.Text, pos: t.Pos}
	if d, ok := f.texts.(Dictionary); ok && d.Len(f.name) == 0 { // the field may get its first string later
		if _, _, _, msg := readDecimal(t.Text, f.scale); msg == "" {
			return l, nil
		}
	}
	if e, ok := f.texts.(excusing); ok && e.Excuses(f.name, t.Text) {
		return literal{mag: math.MaxUint64, pos: t.Pos}, c.checkUnordered(t.Pos)
	}
	return l, syntax.BadAt(t.Pos, "%s has no string %v", c.name, t)
}

// excusing is implemented by the Texts of package report, which may let an unknown string match no record.
type excusing interface{ Excuses(field, text string) bool }

// storedStrings is implemented by the Texts of package report, which may fail to load and may accept
// unknown strings. With other Texts an unquoted number is always a code, as Pred.String writes it.
type storedStrings interface {
	// Stored returns a string's code if the dictionary is readable and has it.
	Stored(field, text string) (uint64, bool)
}

func storedCode(f scopedField, text string) (uint64, bool) {
	if s, ok := f.texts.(storedStrings); ok {
		return s.Stored(f.name, text)
	}
	if !f.hasTexts() {
		return 0, false
	}
	return f.texts.Number(f.name, text)
}

func hasString(f scopedField, text string) bool {
	_, ok := storedCode(f, text)
	return ok
}

// codeHider is implemented by the Texts of package report. A field hides its codes if they could pass for its strings.
type codeHider interface{ HidesCodes(field string) bool }

// hidesCodes is false for a side or a kind whose strings have Ledger's own codes, which users know.
func (f scopedField) hidesCodes() bool {
	h, ok := f.texts.(codeHider)
	if !ok || f.id < 0 || f.scale > 0 || f.unit != 0 || !h.HidesCodes(f.name) {
		return false
	}
	codes, isCoded := f.codes()
	return !isCoded || !codes.IsStandard
}

// numberAsString resolves an unquoted number for a field that hides its codes. It is one of the strings, or a
// stored number that has no string and so is printed as it is.
func (c *comparand) numberAsString(f scopedField, t syntax.Token) (literal, error) {
	if err := c.checkUnordered(t.Pos); err != nil {
		return literal{}, err
	}
	if hasString(f, t.Text) && !f.wasCode(t.Text) {
		return c.stringLiteral(f, t)
	}
	if err := c.checkNotString(f, t); err != nil {
		return literal{}, err
	}
	number, err := strconv.ParseUint(t.Text, 10, 64)
	if d, isListed := f.texts.(Dictionary); isListed && err == nil && number > uint64(d.Len(f.name)) {
		return literal{mag: number, pos: t.Pos}, nil
	}
	return literal{}, syntax.BadAt(t.Pos, "%s holds strings, and %s is none of them: write a string in quotes, "+
		"or %q for the string with that code", c.name, t.Text, codetext.Code(t.Text))
}

// wasCode reports whether an unquoted number selected records by their code before the field began to hide its codes.
// A filter from that time may have been saved, and must not select other records now. Strings get their codes in
// ascending order, so that is true of each code below that of the first string that is a number.
func (f scopedField) wasCode(digits string) bool {
	number, err := strconv.ParseUint(digits, 10, 64)
	d, isListed := f.texts.(Dictionary)
	if err != nil || !isListed {
		return false
	}
	for code := range number {
		if text, ok := d.Text(f.name, code+1); !ok || codetext.IsNumeral(text) {
			return false
		}
	}
	return true
}

// checkCalculated refuses a comparison that calculates with the codes of a field, or puts them in order.
func (c *comparand) checkCalculated() error {
	var search numberSearch
	isOrdered := c.op != opEq && c.op != opNe && c.op != opIn && c.op != opNull
	withLiterals := !slices.ContainsFunc(c.right, func(e *expr) bool { return !e.unresolved() })
	search.inExpression(c.left, isOrdered && !withLiterals) // numberAsString judges a literal
	for _, e := range c.right {
		search.inExpression(e, isOrdered)
	}
	for _, name := range search.found {
		if f, err := c.scope.field(name, 0); err == nil && f.hidesCodes() {
			return syntax.BadAt(c.left.tok.Pos, "%s holds strings, which are no numbers", name)
		}
	}
	return nil
}

// checkNotString refuses an unquoted number, which is a code, if it also spells one of the field's strings.
func (c *comparand) checkNotString(f scopedField, t syntax.Token) error {
	if _, typedByUser := f.texts.(storedStrings); !typedByUser || f.id < 0 || f.scale > 0 || f.unit != 0 ||
		!digits(t.Text) || c.op != opEq && c.op != opNe && c.op != opIn {
		return nil
	}
	for text := t.Text; text == t.Text || len(text) <= paddedMax && t.Text != "0"; text = "0" + text {
		code, ok := storedCode(f, text)
		if ok && strconv.FormatUint(code, 10) != strings.TrimLeft(t.Text, "0") {
			return syntax.BadAt(t.Pos,
				"%s is a code, but %s has the string %q: quote the string, or write %q for the code",
				t.Text, c.name, text, codetext.Code(t.Text))
		}
	}
	if len(t.Text) > 1 && t.Text[0] == '0' && !hasString(f, t.Text) && f.hasTexts() {
		if d, ok := f.texts.(Dictionary); !ok || d.Len(f.name) > 0 {
			return syntax.BadAt(t.Pos, "%s has strings, which are written in quotes: %q", c.name, t.Text)
		}
	}
	return nil
}
