package syntax

import (
	"slices"
	"strings"
)

// CutTerms divides the text of a condition at its outermost && into the terms that have one of some names, and the
// others. A text that is no condition is left for the parser to refuse.
func CutTerms(text string, names ...string) (with, without string) {
	toks, err := Lex(text)
	if err != nil {
		return "", text
	}
	var named, others []string
	for _, term := range termsOf(toks) {
		own := strings.TrimSpace(text[term[0].Pos:term[len(term)-1].Pos])
		if slices.ContainsFunc(term, func(t Token) bool { return t.Kind == Word && slices.Contains(names, t.Text) }) {
			named = append(named, own)
		} else {
			others = append(others, own)
		}
	}
	if named == nil || slices.Contains(others, "") {
		return "", text
	}
	return strings.Join(named, " && "), strings.Join(others, " && ")
}

// termsOf returns the operands of the outermost &&, each with the token that follows it.
func termsOf(toks []Token) (terms [][]Token) {
	depth, start, awaitsBound := 0, 0, false
	for i, t := range toks {
		switch {
		case t.Is("("), t.Is("["):
			depth++
		case t.Is(")"), t.Is("]"):
			depth--
		case depth > 0:
		case t.Is("||"), t.IsWord("or"):
			return [][]Token{toks}
		case t.IsWord("between"):
			awaitsBound = true
		case t.IsWord("and") && awaitsBound:
			awaitsBound = false
		case t.Is("&&"), t.IsWord("and"):
			terms, start = append(terms, toks[start:i+1]), i+1
		}
	}
	return append(terms, toks[start:])
}

// WithoutLists returns a condition whose lists of literals are empty. Their length adds little to its cost.
func WithoutLists(condition string) string {
	done := TakeTurn(condition)
	defer done()
	toks, _ := Lex(condition) // the parser reports the error
	var out strings.Builder
	copied := 0
	for i, t := range toks {
		followsIn := i > 0 && toks[i-1].IsWord("in")
		opens := t.Is("[") || (t.Is("(") && followsIn)
		if !opens {
			continue
		}
		for k := i + 1; toks[k].Kind == Value || toks[k].Kind == String; k += 2 {
			if toks[k+1].Is("]") || toks[k+1].Is(")") {
				out.WriteString(condition[copied : t.Pos+1])
				copied = toks[k+1].Pos
			}
			if !toks[k+1].Is(",") {
				break
			}
		}
	}
	return out.String() + condition[copied:]
}
