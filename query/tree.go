package query

import (
	"slices"
	"sync"

	"example.com/ledger/schema"
)

// A tree is a condition bound to a schema, in its normal form: nothing is
// negated, a leaf is a set of values of one column, and the branches under an
// operator have other operators, and leaves of different columns. Trees are
// never changed once they are made.
type tree struct {
	op   op // opAnd, opOr; opIn for a leaf
	kids []*tree
	col  int
	kind schema.Kind
	set  set
	rest set // of the domain, if it has fewer spans than set; else nil

	members func() *members // of a set with more than spansMax spans
	test    *test           // of opTest
	ids     *idList         // of opIDs
	sieve   *tree           // a leaf on a word of an ID, which holds wherever t does and rarely elsewhere; may be nil
}

// always and never are the trees of what needs no read of a record.
var (
	always = &tree{op: opAnd}
	never  = &tree{op: opOr}
)

// leaf returns the tree of a set.
func leaf(col int, kind schema.Kind, x set) *tree {
	switch x.against(domain(kind)) {
	case all:
		return always
	case none:
		return never
	}
	t := &tree{op: opIn, col: col, kind: kind, set: x}
	if len(x) > spansMax {
		t.members = sync.OnceValue(func() *members { return newMembers(x, kind) })
	}
	if len(x) > 1 && x.hull().lo <= domain(kind).lo {
		if rest := x.not(domain(kind)); len(rest) < len(x) {
			t.rest = rest
		}
	}
	return t
}

// combine joins trees by an operator into normal form.
func combine(o op, kids []*tree) *tree {
	unit, zero := always, never // of and: what changes nothing, what decides all
	if o == opOr {
		unit, zero = never, always
	}
	var out []*tree
	var add func(k *tree) bool
	add = func(k *tree) bool {
		switch {
		case k == unit:
			return true
		case k == zero:
			return false
		case k.op == o:
			for _, kk := range k.kids {
				if !add(kk) {
					return false
				}
			}
			return true
		case k.op == opIn:
			for i, t := range out {
				if t.op == opIn && t.col == k.col {
					x := t.set.and(k.set)
					if o == opOr {
						x = t.set.or(k.set)
					}
					switch m := leaf(t.col, t.kind, x); m {
					case zero:
						return false
					case unit: // and of leaves is never all of the domain
						out = append(out[:i], out[i+1:]...)
					default:
						out[i] = m
					}
					return true
				}
			}
		}
		out = append(out, k)
		return true
	}
	for _, k := range kids {
		if !add(k) {
			return zero
		}
	}
	switch len(out) {
	case 0:
		return unit
	case 1:
		return out[0]
	}
	slices.SortStableFunc(out, func(a, b *tree) int { return a.cost() - b.cost() })
	return &tree{op: o, kids: out}
}

// cost orders conditions that are joined: narrow columns are read first.
func (t *tree) cost() int {
	if t.op == opIn {
		return t.kind.Size()
	}
	return 100
}

// branches returns the conditions that t is made of.
func (t *tree) branches() []*tree {
	if t.op == opIDs {
		return t.ids.words
	}
	return t.kids
}

// columns adds the columns that t reads to cols.
func (t *tree) columns(cols []int) []int {
	if t.op == opIn {
		return addColumn(cols, t.col)
	}
	if t.op == opTest {
		return t.test.term.columns(cols)
	}
	for _, k := range t.branches() {
		cols = k.columns(cols)
	}
	return cols
}

// window returns how many records to evaluate t for at a time.
func (t *tree) window() int {
	if t.op == opTest && !t.test.isDifference() || t.members != nil && t.col != colSeq {
		return windowComputed
	}
	n := blockColumns
	for _, k := range t.kids {
		n = min(n, k.window())
	}
	return n
}

func addColumn(cols []int, c int) []int {
	if slices.Contains(cols, c) {
		return cols
	}
	return append(cols, c)
}

// under returns what is left of t for records whose columns have the bounds
// that known returns; ok is false where a column's are not known.
func (t *tree) under(known func(col int) (span, bool)) *tree {
	if t.op == opIn {
		b, ok := known(t.col)
		if !ok {
			return t
		}
		rest := t.set.from(b.lo)
		switch rest[:min(1, len(rest))].against(b) {
		case all:
			return always
		case none:
			return never
		}
		if len(t.set) > spansMax && t.col != colSeq { // only a few of many spans are of this part's values
			if x := rest.and(set{b}); len(x) <= spansMax || len(x) < len(t.set) && t.members() == nil {
				return leaf(t.col, t.kind, x)
			}
		}
		return t
	}
	if t.op == opIDs {
		return t.ids.under(t, known)
	}
	var kids []*tree
	changed := false
	for i, k := range t.kids {
		r := k.under(known)
		if r != k && !changed {
			changed = true
			kids = append(kids, t.kids[:i]...)
		}
		if changed {
			kids = append(kids, r)
		}
	}
	if !changed {
		return t
	}
	return combine(t.op, kids)
}

// conjunct returns the set that must hold of a column wherever t does; ok is
// false where t demands none.
func (t *tree) conjunct(col int) (set, bool) {
	if t.op == opIn && t.col == col {
		return t.set, true
	}
	if t.op == opAnd {
		for _, k := range t.kids {
			if k.op == opIn && k.col == col {
				return k.set, true
			}
		}
	}
	return nil, false
}

// without returns t without the leaf that conjunct found.
func (t *tree) without(col int) *tree {
	if t.op == opIn {
		return always
	}
	var kids []*tree
	for _, k := range t.kids {
		if k.op != opIn || k.col != col {
			kids = append(kids, k)
		}
	}
	return combine(opAnd, kids)
}

// relaxed returns a condition that holds wherever t does. It has only the comparisons that keep accepts.
func (t *tree) relaxed(keep func(*tree) bool) *tree {
	if keep(t) {
		return t
	}
	if t.op != opAnd && t.op != opOr {
		return always
	}
	kids := make([]*tree, len(t.kids))
	for i, k := range t.kids {
		kids[i] = k.relaxed(keep)
	}
	return combine(t.op, kids)
}

// on is relaxed for the comparisons that read no other columns than these.
func (t *tree) on(cols []int) *tree {
	return t.relaxed(func(k *tree) bool {
		return !slices.ContainsFunc(k.columns(nil), func(id int) bool { return !slices.Contains(cols, id) })
	})
}

// pred returns t as the condition of another query of the same schema.
func (t *tree) pred() Pred { return Pred{&node{op: opTest, bound: t}} }
