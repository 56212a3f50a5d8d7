package syntax

import (
	"slices"
	"strings"

	"example.com/ledger/schema"
)

// ParamFields returns, for each ? of a condition, the fields of the comparison that it is part of. A factor has none,
// because it is not in their terms. For a malformed condition the result may be short.
func ParamFields(condition string, s *schema.Schema) [][]schema.Member {
	toks, _ := Lex(strings.ReplaceAll(condition, "?", " "+paramWord+" ")) // the parser reports the error
	var all [][]schema.Member
	for _, comparison := range splitComparisons(toks) {
		var fields []schema.Member
		for _, t := range comparison {
			if t.IsWord("ts") {
				fields = append(fields, schema.Member{Name: "ts", Kind: schema.I64})
			} else if m, ok := s.Member(t.Text); ok && t.Kind == Word {
				fields = append(fields, m)
			}
		}
		for i, t := range comparison {
			if !t.IsWord(paramWord) {
				continue
			}
			around := comparison[max(0, i-1):min(i+2, len(comparison))]
			if slices.ContainsFunc(around, func(t Token) bool { return t.Is("*") || t.Is("/") }) {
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
func splitComparisons(toks []Token) (comparisons [][]Token) {
	from, inBounds := 0, false
	for i, t := range toks {
		switch {
		case t.IsWord("between"):
			inBounds = true
		case t.IsWord("and") && inBounds:
			inBounds = false
		case t.IsWord("and"), t.IsWord("or"), t.Is("&&"), t.Is("||"), t.Kind == End:
			comparisons = append(comparisons, toks[from:i])
			from = i + 1
		}
	}
	return comparisons
}
