package query

import "strings"

// CutEquality finds a term field == value that all of a condition depends on. p was parsed from text. rest is the text
// without that term, and otherwise as it was written, because saved states compare it.
func (internalAPI) CutEquality(p Pred, text, field string) (value, rest string, found bool) {
	n := p.node()
	if n.isEqualityOf(field) {
		return n.vals[0].text, "", true
	}
	return n.cutEquality(text, field)
}

func (n *node) isEqualityOf(field string) bool {
	return n.field == field && len(n.vals) == 1 && (n.op == opEq || n.op == opIn)
}

func (n *node) cutEquality(text, field string) (value, rest string, found bool) {
	for i := 0; n.op == opAnd && i < len(n.kids) && !found; i++ {
		switch kid := n.kids[i]; {
		case !kid.isEqualityOf(field):
			value, rest, found = kid.cutEquality(text, field)
		case i == 0:
			value, rest, found = kid.vals[0].text, text[:kid.from]+text[n.kids[1].from:], true
		default:
			value, rest, found = kid.vals[0].text, text[:n.kids[i-1].to]+text[kid.to:], true
		}
	}
	return value, strings.Trim(rest, " "), found
}
