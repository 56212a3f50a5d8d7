package query

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/schema"
)

// Scaled is a parameter that counts steps of 10^-Scale, as a struct's field with that scale does. So
// Scaled{Steps: 10100, Scale: 2} is 101.00, whereas the integer 10100 is 10100.00.
type Scaled struct {
	Steps int64
	Scale uint8 // 0 to schema.ScaleMax
}

// literal has no trailing zeros, so that it suits each field that can hold the value.
func (s Scaled) literal() (string, error) {
	if s.Scale > schema.ScaleMax {
		return "", fmt.Errorf("the scale is %d, and the limit is %d", s.Scale, schema.ScaleMax)
	}
	for s.Scale > 0 && s.Steps%10 == 0 {
		s.Steps /= 10
		s.Scale--
	}
	return string(schema.AppendDecimal(nil, s.Steps, s.Scale)), nil
}

// ParamFields returns, for each ? of a condition, the fields of the comparison that it is part of. A factor has none,
// because it is not in their terms. For a malformed condition the result may be short.
func (internalAPI) ParamFields(condition string, s *schema.Schema) [][]schema.Member {
	toks, _ := lex(strings.ReplaceAll(condition, "?", " "+paramWord+" ")) // the parser reports the error
	var all [][]schema.Member
	for _, comparison := range splitComparisons(toks) {
		var fields []schema.Member
		for _, t := range comparison {
			if t.word("ts") {
				fields = append(fields, schema.Member{Field: schema.Field{Name: "ts", Kind: schema.I64}})
			} else if m, ok := s.Member(t.text); ok && t.kind == tokWord {
				fields = append(fields, m)
			}
		}
		for i, t := range comparison {
			if !t.word(paramWord) {
				continue
			}
			around := comparison[max(0, i-1):min(i+2, len(comparison))]
			if slices.ContainsFunc(around, func(t token) bool { return t.is("*") || t.is("/") }) {
				all = append(all, nil)
			} else {
				all = append(all, fields)
			}
		}
	}
	return all
}

// paramWord stands for a ? among tokens. No field can have this name.
const paramWord = "_..param"

// splitComparisons cuts tokens at each logical operator.
func splitComparisons(toks []token) (comparisons [][]token) {
	from, inBounds := 0, false
	for i, t := range toks {
		switch {
		case t.word("between"):
			inBounds = true
		case t.word("and") && inBounds:
			inBounds = false
		case t.word("and"), t.word("or"), t.is("&&"), t.is("||"), t.kind == tokEnd:
			comparisons = append(comparisons, toks[from:i])
			from = i + 1
		}
	}
	return comparisons
}
