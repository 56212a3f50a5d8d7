package query

import (
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// Every condition is bound through this file, so that all commands give it the same words and nulls.
// TestFiltersAreBoundInOnePlace keeps it so.

// newBinder returns the binder of a stream. nulls are the stream's, and any that a query adds.
func newBinder(r roles.Resolver, nulls map[string]int64, join *Join) binder {
	b := binder{scope: Scope{Schema: r.Schema, Join: join}, nulls: nulls}
	if r.History.Meanings() != nil {
		b.meanings = new(r)
	}
	return b
}

// checker returns a binder that only finds the mistakes in a text while it is parsed.
func (s Scope) checker() binder { return binder{scope: s, parsing: true} }

// newFilter binds a condition on the records of a stream.
func newFilter(r roles.Resolver, nulls map[string]int64, p Pred) (*Filter, error) {
	t, err := p.node().bind(new(newBinder(r, nulls, nil)), false)
	if err != nil {
		return nil, err
	}
	return &Filter{s: r.Schema, t: t}, nil
}

// filter binds a condition as that of q would be.
func (q *Query) filter(p Pred) (*Filter, error) { return newFilter(q.resolver(), q.nulls, p) }

// filter binds a condition on the amounts of an order. They are of no stream, and the smallest value is their null.
func (n *stateNames) filter(p Pred) (*Filter, error) {
	nulls := map[string]int64{}
	for name := range n.roleOf {
		nulls[name] = math.MinInt64
	}
	return newFilter(roles.Resolve(nil, n.amounts, nil, nil), nulls, p)
}

// bindOnce fixes the relative times and the nulls of the condition, so that every pass selects the same records.
func (q *Query) bindOnce() error {
	f, err := q.filter(q.pred)
	if err == nil {
		q.pred = f.t.pred()
	}
	return err
}

// bindStored binds a condition on stored values, which knows no nulls. It is for the searches that this package
// composes itself, and never for the condition of a caller.
func bindStored(s *schema.Schema, p Pred) (*tree, error) {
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
	if t := b.nullOfField(n, opposite); t != nil {
		return t, nil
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
	// A comparison of a time with 0 itself, as in venue_ts <= 0, asks for the absent times.
	null, hasNull := b.nulls[c.name]
	namesZeroTime := c.unit != 0 && null == 0 && n.names(c.placeStored(0), c)
	if hasNull && !namesZeroTime {
		x = n.withoutNull(x, c, null)
	}
	return leaf(c.id, c.kind, x), nil
}

// nullOfField binds "field is null" as a comparison with the stored value, which can use the segments' bounds.
// It returns nil for any other node.
func (b *binder) nullOfField(n *node, opposite bool) *tree {
	if n.op != opNull || n.left.op != xField {
		return nil
	}
	null, hasNull := b.nulls[n.left.source()]
	c, err := lookup(b.scope.Schema, n.left.source(), n.pos)
	if !hasNull || err != nil {
		return nil
	}
	x := c.placeStored(null).equal()
	if opposite {
		x = x.not(domain(c.kind))
	}
	return leaf(c.id, c.kind, x)
}

// placeStored returns the place of a value as it is stored, where the largest unsigned ones are negative.
func (c column) placeStored(v int64) number {
	if v < 0 && c.kind != schema.U64 {
		return place(true, -uint64(v), c.kind)
	}
	return place(false, uint64(v), c.kind)
}

// withoutNull removes a column's null from the values x that n selects. As in SQL, neither a comparison nor its
// opposite holds for it. Only a test for equality with the null's own number takes it for a number.
func (n *node) withoutNull(x set, c column, null int64) set {
	absent := c.placeStored(null)
	isEquality := n.op == opEq || n.op == opNe || n.op == opIn
	if isEquality && n.names(absent, c) {
		return x
	}
	return x.and(absent.equal().not(domain(c.kind)))
}

// names reports whether a value is among the literals of a comparison.
func (n *node) names(value number, c column) bool {
	return slices.ContainsFunc(n.vals, func(l literal) bool {
		v, _ := l.bind(c) // set has reported any error
		return v == value
	})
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
