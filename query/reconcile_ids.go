package query

import (
	"cmp"
	"slices"

	"example.com/ledger/schema"
)

// dropPadding removes from the tuples the words of IDs that are 0 on both sides. The first keys pairs are the key.
func (c *reconciler) dropPadding(keys int) error {
	if !slices.ContainsFunc(c.left.columns, column.mayBePadded) {
		return nil
	}
	if err := cmp.Or(c.left.q.bindOnce(), c.right.q.bindOnce()); err != nil {
		return err
	}
	left, right := c.left.q.survey(c.left.q.pred.node().bound), c.right.q.survey(c.right.q.pred.node().bound)
	word := 0
	for pair, compared := range c.left.columns {
		kind := compared.kind
		if compared.mayBePadded() {
			kind = max(c.left.usedKind(left, pair, word), c.right.usedKind(right, pair, word))
			c.left.narrow(pair, word, kind)
			c.right.narrow(pair, word, kind)
		}
		word += wordCount(kind)
		if pair < keys {
			c.keys = word
		}
	}
	return nil
}

// usedKind returns the narrowest kind for the ID of a pair, which begins at a word of the tuples.
func (s *reconcileSide) usedKind(x survey, pair, word int) schema.Kind {
	stored := s.columns[pair]
	if at := slices.IndexFunc(s.recodings, func(r recoding) bool { return r.first == word }); at >= 0 {
		stored.kind = s.recodings[at].from.Kind
	}
	if !isText(stored.kind) {
		return s.columns[pair].kind
	}
	return x.usedKind(stored)
}

// narrow compares that ID as one of the kind.
func (s *reconcileSide) narrow(pair, word int, kind schema.Kind) {
	from, to := word+wordCount(kind), word+wordCount(s.columns[pair].kind)
	s.columns[pair].kind = kind
	s.names = slices.Delete(s.names, from, to)
	s.fields = slices.Delete(s.fields, from, to)
	s.converters = slices.Delete(s.converters, from, to)
	s.converted = slices.Delete(s.converted, from, to)
	s.tuples = slices.Delete(s.tuples, from, to)
	for i := range s.recodings {
		if r := &s.recodings[i]; r.first == word {
			r.to.Kind = kind
		} else if r.first > word {
			r.first -= to - from
		}
	}
	s.recodings = slices.DeleteFunc(s.recodings, func(r recoding) bool {
		return isText(r.from.Kind) && r.from.Kind >= r.to.Kind
	})
}
