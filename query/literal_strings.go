package query

import (
	"math"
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
