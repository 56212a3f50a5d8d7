package query

import (
	"math"
	"strconv"
	"strings"

	"example.com/ledger/internal/engine/codetext"
)

// paddedMax is the length up to which a number is looked up with leading zeros.
const paddedMax = 8

// stringLiteral resolves a quoted value of a field that has strings. Digits are a string like any other.
func (c *comparand) stringLiteral(f scopedField, t token) (literal, error) {
	digits, isCode := codetext.CutCode(t.text)
	if code, err := strconv.ParseUint(digits, 10, 64); isCode && err == nil && !hasString(f, t.text) {
		return literal{mag: code, pos: t.pos}, nil
	}
	if code, ok := f.texts.Number(f.name, t.text); ok {
		return literal{mag: code, pos: t.pos}, c.checkUnordered(t.pos)
	}
	l := literal{form: formText, text: t.text, pos: t.pos}
	if d, ok := f.texts.(Dictionary); ok && d.Len(f.name) == 0 { // the field may get its first string later
		if _, _, _, msg := readDecimal(t.text, f.scale); msg == "" {
			return l, nil
		}
	}
	if e, ok := f.texts.(excusing); ok && e.Excuses(f.name, t.text) {
		return literal{mag: math.MaxUint64, pos: t.pos}, c.checkUnordered(t.pos)
	}
	return l, badAt(t.pos, "%s has no string %v", c.name, t)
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
func (c *comparand) checkNotString(f scopedField, t token) error {
	if _, typedByUser := f.texts.(storedStrings); !typedByUser || f.id < 0 || f.scale > 0 || f.unit != 0 ||
		!digits(t.text) || c.op != opEq && c.op != opNe && c.op != opIn {
		return nil
	}
	for text := t.text; text == t.text || len(text) <= paddedMax && t.text != "0"; text = "0" + text {
		code, ok := storedCode(f, text)
		if ok && strconv.FormatUint(code, 10) != strings.TrimLeft(t.text, "0") {
			return badAt(t.pos, "%s is a code, but %s has the string %q: quote the string, or write %q for the code",
				t.text, c.name, text, codetext.Code(t.text))
		}
	}
	if len(t.text) > 1 && t.text[0] == '0' && !hasString(f, t.text) && f.hasTexts() {
		if d, ok := f.texts.(Dictionary); !ok || d.Len(f.name) > 0 {
			return badAt(t.pos, "%s has strings, which are written in quotes: %q", c.name, t.text)
		}
	}
	return nil
}
