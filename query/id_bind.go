package query

import (
	"encoding/binary"
	"slices"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// id returns the field of that name if it is an ID.
func (s Scope) id(name string) (scopedField, bool) {
	if name == "" || s.Join == nil && !s.Schema.HasIDs() {
		return scopedField{}, false
	}
	f, err := s.field(name, 0)
	return f, err == nil && f.kind.IsID()
}

// wordTerms returns a term for each word of an ID, read as U64 or as I64, which fits a narrow vector.
func (b *binder) wordTerms(f scopedField, kind schema.Kind) []*term {
	s := b.scope.Schema
	if f.joined {
		s = b.scope.Join.Right.s
	}
	var terms []*term
	for _, word := range f.words(s) {
		word.kind = kind
		t := b.fieldTerm(scopedField{column: word, joined: f.joined}, word.name)
		t.null, t.nullable = nil, f.joined // a word has no null of its own, whatever was declared
		terms = append(terms, t)
	}
	return terms
}

// idWords returns the words of the ID that a literal spells.
func (l literal) idWords(c column) ([]uint64, error) {
	if l.form != formText {
		return nil, syntax.BadAt(l.pos, "%s is an ID (%v): compare it with a string", c.name, c.kind)
	}
	stored := make([]byte, c.kind.Size())
	if c.kind != schema.UUID && len(l.text) == len(stored) { // a program can store bytes that are not text
		copy(stored, l.text)
	} else if err := (schema.Field{Name: c.name, Kind: c.kind}).PutID(stored, []byte(l.text)); err != nil {
		return nil, syntax.BadAt(l.pos, "%s", wording.WithoutPrefix(err, "ledger: "))
	}
	words := make([]uint64, wordCount(c.kind))
	for i := range words {
		words[i] = binary.LittleEndian.Uint64(stored[wordSize*i:])
	}
	return words, nil
}

// idCondition binds a comparison of the ID f with literals or with another field.
func (b *binder) idCondition(n *node, f scopedField, opposite bool) (*tree, error) {
	if n.op != opEq && n.op != opNe && n.op != opIn && n.op != opNull {
		return nil, syntax.BadAt(n.pos, "%s is an ID (%v), and IDs have no order: compare them with ==, != or in",
			f.name, f.kind)
	}
	opposite = opposite != (n.op == opNe)
	if n.right != nil {
		return b.sameIDs(f, n.right.tok, opposite)
	}
	var ids [][]uint64
	for _, l := range n.vals {
		// A FIX import may have shortened it.
		if len(l.text) > f.kind.Size() && roles.HasExecutionFields(b.scope.Schema) {
			l.text = string(fixrecord.FitID([]byte(l.text), f.kind.Size()))
		}
		id, err := l.idWords(f.column)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	if n.op == opNull {
		ids = append(ids, make([]uint64, wordCount(f.kind)))
	}
	return b.idAmong(f, ids, opposite), b.checkWork(n.pos)
}

// idAmong returns the condition that f is one of the IDs.
func (b *binder) idAmong(f scopedField, ids [][]uint64, opposite bool) *tree {
	switch {
	case f.joined:
		return b.joinedIDIn(f, ids, opposite)
	case len(ids) == 1:
		return idEquals(f.id, ids[0], opposite)
	}
	return idIn(f.id, ids, opposite)
}

// idPresent returns the condition that f is not null.
func (b *binder) idPresent(f scopedField) *tree {
	return b.idAmong(f, [][]uint64{make([]uint64, wordCount(f.kind))}, true)
}

// allOf joins conditions with and or, if they are the opposites of what is meant, with or.
func allOf(kids []*tree, opposite bool) *tree {
	if opposite {
		return combine(opOr, kids)
	}
	return combine(opAnd, kids)
}

// wordIn returns the condition that a column has one of the values.
func wordIn(col int, values set, opposite bool) *tree {
	if opposite {
		values = values.not(domain(schema.U64))
	}
	return leaf(col, schema.U64, values)
}

// idEquals compares the columns from first on with an ID. IDs tend to share their beginning and their
// padding, so it tests the words backwards from the last one that is not padding.
func idEquals(first int, id []uint64, opposite bool) *tree {
	var text, padding []*tree
	for i, word := range slices.Backward(id) {
		t := wordIn(first+i, set{{word, word}}, opposite)
		if word == 0 {
			padding = append(padding, t)
		} else {
			text = append(text, t)
		}
	}
	if len(text) > 0 && !opposite {
		text[0].sieve = text[0]
	}
	return allOf(append(text, padding...), opposite)
}

// wordEquals returns the condition that a term is k. Neither it nor its opposite holds for null.
func (b *binder) wordEquals(t *term, k uint64, opposite bool) *tree {
	b.work += t.size
	return &tree{op: opTest, test: &test{term: t, k: exact.Int{k}, holds: [3]bool{opposite, !opposite, opposite}}}
}

// sameIDs compares the ID f with the field that a token names. Neither outcome holds for null.
func (b *binder) sameIDs(f scopedField, name syntax.Token, opposite bool) (*tree, error) {
	other, err := b.scope.field(name.Text, name.Pos)
	if err != nil {
		return nil, err
	}
	if err := checkSameKind(f.column, other.column, name.Pos); err != nil {
		return nil, err
	}
	var kids []*tree
	others := b.wordTerms(other, schema.U64)
	for i, word := range slices.Backward(b.wordTerms(f, schema.U64)) {
		kids = append(kids, b.wordEquals(newTerm('-', word, others[i]), 0, opposite))
	}
	t := combine(opAnd, []*tree{allOf(kids, opposite), b.idPresent(f), b.idPresent(other)})
	return t, b.checkWork(name.Pos)
}

// joinedIDIn compares an ID of the joined stream with a list. A record without a match has no ID.
func (b *binder) joinedIDIn(f scopedField, ids [][]uint64, opposite bool) *tree {
	var choices []*tree
	words := b.wordTerms(f, schema.U64)
	for _, id := range ids {
		var kids []*tree
		for i, word := range slices.Backward(words) {
			t := b.wordEquals(word, id[i], opposite)
			t.test.null = isZero(id) && !opposite
			kids = append(kids, t)
		}
		choices = append(choices, allOf(kids, opposite))
	}
	return allOf(choices, !opposite)
}

// nullUnless returns a word of an ID as a term that is null unless the ID is present. One word cannot
// tell, because it may also be 0 in an ID.
func nullUnless(present *tree, word *term) *term {
	absent := *word
	absent.null, absent.nullable = new(int64), true
	t := newTerm(xIf, word, &absent)
	t.cond, t.kind = present, word.kind
	return t
}

// bindIDAgg binds an aggregate of the ID f. The accumulators of its words all choose the same record.
func (p *plan) bindIDAgg(b *boundAgg, f scopedField) error {
	words := p.binder.wordTerms(f, schema.I64)
	present := p.binder.idPresent(f)
	switch b.fn {
	case fnCount:
		b.count = p.source(nullUnless(present, words[0]), nil).count
	case fnDistinct:
		b.term, b.words, b.count = words[0], words, p.source(words[0], nil).count
	case fnFirst, fnLast, fnEarliest, fnLatest:
		b.col.Kind = f.kind
		for _, word := range words {
			s := p.source(nullUnless(present, word), nil)
			b.id, b.count = append(b.id, p.accumulator(s.as(oneValue[b.fn], s.a))), s.count
		}
	default:
		return notNumber(b.a, f.kind, b.posA)
	}
	return nil
}
