package query

import (
	"math"
	"slices"

	"example.com/ledger/schema"
)

// The condition of a query narrows both sides of its join. Only the records that it can select are matched, and
// only the right records that can have their keys are read.

// beforeJoin returns the part of t that can be tested without the joined fields. It holds wherever t does.
func (t *tree) beforeJoin() *tree {
	if !t.readsJoin() {
		return t
	}
	if t.op != opAnd {
		return always
	}
	return combine(opAnd, slices.DeleteFunc(slices.Clone(t.kids), (*tree).readsJoin))
}

// afterJoin returns what remains to be tested of t where beforeJoin holds.
func (t *tree) afterJoin() *tree {
	if !t.readsJoin() {
		return always
	}
	if t.op != opAnd {
		return t
	}
	return combine(opAnd, slices.DeleteFunc(slices.Clone(t.kids), func(k *tree) bool { return !k.readsJoin() }))
}

func (t *tree) readsJoin() bool {
	if t.op == opTest {
		return t.test.term.readsJoin()
	}
	return slices.ContainsFunc(t.branches(), (*tree).readsJoin)
}

func (t *term) readsJoin() bool {
	if t == nil {
		return false
	}
	return t.op == xJoined || t.op == xIf && t.cond.readsJoin() || t.a.readsJoin() || t.b.readsJoin()
}

// narrowKeys applies to the right keys what where demands of the left ones, which have the schema s.
func (j *joinPlan) narrowKeys(s *schema.Schema, where *tree) error {
	for i, key := range j.keys {
		left := columnAt(s, key.left)
		wanted, ok := where.values(left.id)
		if !ok || key.mixed || key.leftWords != nil || wanted.isMostOf(domain(left.kind)) {
			continue
		}
		right, err := lookupStored(j.right.s, j.fields[1+i])
		if err != nil {
			return err
		}
		wanted = key.codes.sourcesOf(wanted, right.kind.Signed())
		wanted = wanted.and(set{domain(right.kind)})
		j.right.Where(leaf(right.id, right.kind, wanted).pred())
	}
	return nil
}

// values is conjunct that also looks into lists of IDs, and into alternatives that all limit the column.
func (t *tree) values(col int) (set, bool) {
	if t.op == opIn {
		return t.set, t.col == col
	}
	if t.op == opOr {
		var union set
		for _, k := range t.kids {
			x, ok := k.values(col)
			if !ok {
				return nil, false
			}
			union = append(union, x...)
		}
		return union.or(nil), true
	}
	allHold := t.op == opAnd || t.op == opIDs && !t.ids.opposite
	if !allHold {
		return nil, false
	}
	for _, k := range t.branches() {
		if x, ok := k.values(col); ok {
			return x, true
		}
	}
	return nil, false
}

// isMostOf reports whether s has more than half of d, as "not in" has. Such a filter costs more than it saves.
func (s set) isMostOf(d span) bool {
	var size uint64
	for _, x := range s {
		size += x.hi - x.lo
	}
	return size > (d.hi-d.lo)/2
}

// sourcesOf returns the order numbers of the codes whose translation is in s.
func (t translation) sourcesOf(s set, signed bool) set {
	if t == nil {
		return s
	}
	listed := set{{order(0, signed), order(uint64(len(t)-1), signed)}}
	sources := s.and(listed.not(span{0, math.MaxUint64}))
	for code, translated := range t {
		if s.has(order(translated, signed)) {
			x := order(uint64(code), signed)
			sources = append(sources, span{x, x})
		}
	}
	return sources.or(nil)
}
