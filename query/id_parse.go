package query

// composer is implemented by the Texts of package report. This package links no Unicode tables.
type composer interface {
	// Composed returns text in NFC, in which front ends store IDs.
	Composed(text string) string
}

// idNode returns the comparison if one of its sides is an ID, and otherwise nil.
func (c *comparand) idNode() (*node, error) {
	f, isID := c.scope.id(c.left.source())
	pos := c.left.tok.pos
	switch {
	case !isID:
		return nil, c.checkNoID()
	case c.grouped:
		return nil, badAt(pos, "%s is an ID (%v), which only a condition on records can compare", c.name, f.kind)
	}
	literals := &node{op: c.op, field: c.left.source(), pos: pos, vals: make([]literal, 0, len(c.right))}
	var fields []*node
	for _, e := range c.right {
		switch {
		case e.unresolved():
			literals.vals = append(literals.vals, c.idLiteral(e.tok))
		case e.op != xField:
			return nil, badAt(e.tok.pos, "%s is an ID (%v): compare it with a string in quotes", c.name, f.kind)
		case c.op == opIn:
			fields = append(fields, &node{op: opEq, left: c.left, right: e, pos: pos})
		default:
			return &node{op: c.op, left: c.left, right: e, pos: pos}, nil
		}
	}
	switch {
	case c.op == opNull:
		return &node{op: opNull, left: c.left, pos: pos}, nil
	case fields == nil:
		return literals, nil
	}
	return &node{op: opOr, kids: append(fields, literals)}, nil
}

// checkNoID refuses an ID on the right of something else.
func (c *comparand) checkNoID() error {
	for _, e := range c.right {
		if f, isID := c.scope.id(e.source()); isID {
			return badAt(e.tok.pos, "%s cannot be matched with %s (%v): an ID matches only an ID of the same kind",
				c.name, e.source(), f.kind)
		}
	}
	return nil
}

// idLiteral takes an unquoted number as it is written, with its leading zeros.
func (c *comparand) idLiteral(t token) literal {
	if nfc, ok := c.scope.Texts.(composer); ok {
		t.text = nfc.Composed(t.text)
	}
	return literal{form: formText, text: t.text, pos: t.pos}
}
