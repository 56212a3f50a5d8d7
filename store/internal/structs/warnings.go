package structs

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Warnings returns a warning for each field that is stored in a way that the struct's author may not expect.
// Struct.Check must have accepted the schema version.
func (s *Struct) Warnings(version *schema.Schema) (warnings []string) {
	columns, _ := s.columns()
	for _, c := range columns {
		m, _ := version.Member(c.Name)
		scale := c.printedScale()
		switch {
		case c.hint != "" && c.Name != "uuid": // the name looks like a tag option, and is not the common name uuid
			warnings = append(warnings, fmt.Sprintf("%s is stored under the name %s%s", c.label, c.Name, c.hint))
		case m.Scale == 0 && scale > 0:
			warnings = append(warnings, fmt.Sprintf("%s is stored as a whole number, but its type prints 1 as %s, so "+
				"queries give it 10^%d times too large; use a new stream, or tag it with scale=0 if that is intended",
				c.label, nameOf(c.typ, 1), scale))
		case c.losesWords() && !c.texts.methods: // with text methods, checkSpelling refuses each word that would change
			warnings = append(warnings, fmt.Sprintf("%s reads back as the stream's number, such as 1 for sell; to keep "+
				"the words, tag it with dict in a new stream", c.label))
		}
	}
	return warnings
}

// printedScale returns the scale of an integer whose tag has none, as its type prints it.
func (c column) printedScale() uint8 {
	_, inHead := head[c.Name]
	if c.form > integer || c.scaled || c.holdsTime() || inHead {
		return 0
	}
	return uint8(min(ownScale(c.typ), schema.ScaleMax))
}

// ownScale returns the number of decimals of a fixed-point integer type, judged by how the type prints the value 1,
// such as 0.01. It returns 0 for any other type.
func ownScale(t reflect.Type) int {
	number, _, _ := strings.Cut(strings.TrimLeft(nameOf(t, 1), "$€£"), " ")
	fraction, isFraction := strings.CutPrefix(trimDecimals(number), "0.")
	if !isFraction || strings.TrimLeft(fraction, "0") != "1" {
		return 0
	}
	return len(fraction)
}

// losesWords reports whether a side or kind field with scale=0 may store two texts, such as "B" and "BUY", as one code.
func (c column) losesWords() bool {
	if c.form != decimal || c.Scale != 0 || shapes.NamesOf(c.Name) == nil {
		return false
	}
	if c.typ.Kind() == reflect.String && !hasText(c.typ) {
		return true
	}
	byCode := map[uint64]string{}
	return slices.ContainsFunc(smallValues, func(n int64) bool {
		text := nameOf(c.typ, n)
		code, isWord := shapes.ParseCode(c.Name, text)
		earlier, isTaken := byCode[code]
		if isWord {
			byCode[code] = text
		}
		return isWord && isTaken && earlier != text
	})
}
