package query

import (
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/shapes"
)

// withBuiltInKinds extends a comparison of kind with strings to their built-in codes. Earlier releases could learn
// "execute" in a stream whose records held 12 for it, and both mean a fill.
func (c *comparand) withBuiltInKinds(n *node, f scopedField, right []*expr) *node {
	d, listed := f.texts.(Dictionary)
	if f.name != "kind" || !listed || !hasField(c.scope.Schema, "side") || n.op != opEq && n.op != opNe && n.op != opIn {
		return n
	}
	for _, e := range right {
		code, named := shapes.ParseCode(f.name, e.tok.Text)
		if !named || e.tok.Kind != syntax.String || !f.hasTexts() || d.Len(f.name) == 0 {
			continue
		}
		if _, taken := d.Text(f.name, code); !taken {
			n.vals = append(n.vals, literal{mag: code, pos: e.tok.Pos})
		}
	}
	if len(n.vals) == len(right) {
		return n
	}
	negate := n.op == opNe
	n.op = opIn
	if negate {
		return &node{op: opNot, kids: []*node{n}}
	}
	return n
}

// standardCode is shapes.ParseCode, also for a side under another of its usual names.
func standardCode(field, text string) (uint64, bool) {
	if code, isSide := shapes.ParseCode(roles.Side, text); isSide && roles.Of(field) == roles.Side {
		return code, true
	}
	return shapes.ParseCode(field, text)
}
