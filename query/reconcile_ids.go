package query

import (
	"cmp"
	"slices"

	"example.com/ledger/schema"
)

// fitIDs removes from the tuples the words that all IDs on both sides share: their padding and their prefix. The first
// keys pairs are the key.
func (c *reconciler) fitIDs(keys int) error {
	c.prefixes = make([][]uint64, len(c.left.columns))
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
			prefix := c.left.prefix(left, pair, word)
			if slices.Equal(prefix, c.right.prefix(right, pair, word)) {
				c.prefixes[pair] = prefix
				c.left.dropWords(word, word+len(prefix))
				c.right.dropWords(word, word+len(prefix))
			}
		}
		word += wordCount(kind) - len(c.prefixes[pair])
		if pair < keys {
			c.keys = word
		}
	}
	return nil
}

// recodingAt returns the recoding of the field that begins at a word of the tuples, or nil.
func (s *reconcileSide) recodingAt(word int) *recoding {
	at := slices.IndexFunc(s.recodings, func(r recoding) bool { return r.first == word })
	if at < 0 {
		return nil
	}
	return &s.recodings[at]
}

// usedKind returns the narrowest kind for the ID of a pair, which begins at a word of the tuples.
func (s *reconcileSide) usedKind(x survey, pair, word int) schema.Kind {
	stored := s.columns[pair]
	if r := s.recodingAt(word); r != nil {
		stored.kind = r.from.Kind
	}
	if !isText(stored.kind) {
		return s.columns[pair].kind
	}
	return x.usedKind(stored)
}

// prefix returns the first words that all values of that ID share. An ID that rows may edit keeps all its words.
func (s *reconcileSide) prefix(x survey, pair, word int) []uint64 {
	if s.recodingAt(word) != nil || s.isRef(s.columns[pair]) {
		return nil
	}
	return x.prefix(s.columns[pair])
}

// narrow compares that ID as one of the kind.
func (s *reconcileSide) narrow(pair, word int, kind schema.Kind) {
	s.dropWords(word+wordCount(kind), word+wordCount(s.columns[pair].kind))
	s.columns[pair].kind = kind
	if r := s.recodingAt(word); r != nil {
		r.to.Kind = kind
	}
	s.recodings = slices.DeleteFunc(s.recodings, func(r recoding) bool {
		return isText(r.from.Kind) && r.from.Kind >= r.to.Kind
	})
}

// dropWords removes the words [from, to) of the tuples, at none of which a recoding begins.
func (s *reconcileSide) dropWords(from, to int) {
	s.names = slices.Delete(s.names, from, to)
	s.fields = slices.Delete(s.fields, from, to)
	s.converters = slices.Delete(s.converters, from, to)
	s.converted = slices.Delete(s.converted, from, to)
	s.tuples = slices.Delete(s.tuples, from, to)
	for i := range s.recodings {
		if r := &s.recodings[i]; r.first >= to {
			r.first -= to - from
		}
	}
}

// nullableKeyWords returns the places of the words of the IDs in the key, or nil if no record can lack them all.
func (c *reconciler) nullableKeyWords(keys int) (places []int) {
	word := 0
	for pair, compared := range c.right.columns[:keys] {
		if !isZero(c.prefixes[pair]) {
			return nil
		}
		for range wordCount(compared.kind) - len(c.prefixes[pair]) {
			if compared.kind.IsID() {
				places = append(places, word)
			}
			word++
		}
	}
	return places
}
