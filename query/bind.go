package query

import "example.com/ledger/schema"

// bindPred binds a condition to a schema.
func bindPred(s *schema.Schema, p Pred) (*tree, error) {
	return p.node().bind(&binder{scope: Scope{Schema: s}}, false)
}

// bind returns the tree of n, or of its opposite.
func (n *node) bind(b *binder, opposite bool) (*tree, error) {
	if n.bound != nil {
		return n.bound, nil
	}
	switch n.op {
	case opNot:
		return n.kids[0].bind(b, !opposite)
	case opAnd, opOr:
		o := n.op
		if opposite {
			o = opAnd + opOr - o
		}
		var kids []*tree
		for _, k := range n.kids {
			t, err := k.bind(b, opposite)
			if err != nil {
				return nil, err
			}
			kids = append(kids, t)
		}
		return combine(o, kids), nil
	}
	name := n.field
	if n.left != nil {
		name = n.left.source()
	}
	if f, isID := b.scope.id(name); isID {
		return b.idCondition(n, f, opposite)
	}
	if n.left != nil {
		return b.comparison(n, opposite)
	}
	c, err := lookup(b.scope.Schema, n.field, n.pos)
	if err == nil {
		n, err = b.withStatedValues(n)
	}
	if err != nil {
		return nil, err
	}
	if n.op == opNot {
		n, opposite = n.kids[0], !opposite
	}
	x, err := n.set(c)
	if err != nil {
		return nil, err
	}
	if opposite {
		x = x.not(domain(c.kind))
	}
	return leaf(c.id, c.kind, x), nil
}

// set returns the values of column c for which a comparison holds.
func (n *node) set(c column) (set, error) {
	d := domain(c.kind)
	vals := make([]number, len(n.vals))
	for i, l := range n.vals {
		v, err := l.bind(c)
		if err != nil {
			return nil, err
		}
		vals[i] = v
	}
	switch n.op {
	case opIn:
		var x set
		for _, v := range vals {
			x = append(x, v.equal()...)
		}
		return set(nil).or(x), nil
	case opEq:
		return vals[0].equal(), nil
	case opNe:
		return vals[0].equal().not(d), nil
	case opBetween:
		return vals[0].to(vals[1], d), nil
	case opLt:
		return vals[0].below(d, false), nil
	case opLe:
		return vals[0].below(d, true), nil
	case opGt:
		return vals[0].below(d, true).not(d), nil
	default: // opGe
		return vals[0].below(d, false).not(d), nil
	}
}

// equal returns the set of v alone.
func (n number) equal() set {
	if n.out != 0 {
		return nil
	}
	return set{{n.order, n.order}}
}

// to returns the values from n to last, both included.
func (n number) to(last number, d span) set {
	if n.out < 0 {
		n.order = d.lo
	}
	if last.out > 0 {
		last.order = d.hi
	}
	if n.out > 0 || last.out < 0 || n.order > last.order {
		return nil
	}
	return set{{n.order, last.order}}
}

// below returns the values less than v, or v as well.
func (n number) below(d span, orEqual bool) set {
	switch {
	case n.out < 0:
		return nil
	case n.out > 0:
		return set{d}
	case orEqual:
		return set{{d.lo, n.order}}
	case n.order == d.lo:
		return nil
	}
	return set{{d.lo, n.order - 1}}
}
