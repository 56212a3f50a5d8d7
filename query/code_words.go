package query

import (
	"slices"
	"strconv"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/syntax"
)

// A condition may name sides, kinds and statuses by their words, as in side == buy. This file replaces a word with
// the values that mean it.

// meaningful is implemented by the Texts of package report, which know the stream.
type meaningful interface {
	// CodesOf is roles.Resolver.CodesOf.
	CodesOf(field string) (roles.Codes, bool)
}

func (f scopedField) codes() (roles.Codes, bool) {
	if m, ok := f.texts.(meaningful); ok && f.id >= 0 && f.scale == 0 {
		return m.CodesOf(f.name)
	}
	return roles.Codes{}, false
}

// isBareWord reports whether a token without quotes is a word for some values of f. The word wins over a field
// of its name, as in status == filled, unless that field has such values too.
func (c *comparand) isBareWord(f scopedField, t syntax.Token) bool {
	if t.Kind != syntax.Word || c.peekSecond().Is("(") {
		return false
	}
	codes, isCoded := f.codes()
	_, isWord := codes.Lookup(t.Text)
	if isCoded && isWord && c.isName(t) {
		other, _ := c.scope.field(t.Text, t.Pos)
		theirs, _ := other.codes()
		return theirs.Role != codes.Role
	}
	return isCoded && isWord
}

// checkSameWords refuses to compare the stored values of two fields in which they mean different things.
func checkSameWords(left, right *roles.Codes, pos int) error {
	if !left.Contradicts(right) {
		return nil
	}
	return syntax.BadAt(pos, "%s cannot be matched with %s, because their values mean different things: "+
		"select each by a word", left.Field.Name, right.Field.Name)
}

// checkWordsOf is checkSameWords for one operand on the right side.
func (c *comparand) checkWordsOf(e *expr) error {
	theirs, isField := c.sourceOf(e)
	if !isField {
		return nil
	}
	ours, _ := c.sourceOf(c.left)
	left, _ := ours.codes()
	right, _ := theirs.codes()
	return checkSameWords(&left, &right, e.tok.Pos)
}

// standsForValues reports whether a literal is a word. A quoted string that the field holds stands for itself, and
// roles.Codes.Quoted decides what any other quoted word selects.
func standsForValues(codes *roles.Codes, t syntax.Token) bool {
	code, isWord := codes.Lookup(t.Text)
	isExact := isWord && t.Text == codes.Word(code)
	isHeld := slices.ContainsFunc(codes.Values, func(v roles.Value) bool { return v.Text == t.Text })
	switch {
	case !isWord || t.Kind == syntax.Value:
		return false
	case t.Kind == syntax.Word:
		return true
	case codes.IsStandard && !codes.AreStrings:
		_, isNamed := standardCode(codes.Field.Name, t.Text) // the literal finds its code by itself then
		return !isNamed
	case codes.IsStated:
		return isExact || !codes.AreStrings
	case codes.Field.Kind.IsID():
		return isExact && codes.Role != roles.Status
	}
	return isExact && !isHeld && len(codes.With(code)) > 0
}

// replaceWords gives the right side stored values in place of words. It reports whether the comparison has become its
// opposite.
func (c *comparand) replaceWords() (negate bool, _ error) {
	mayBeWord := func(e *expr) bool { return e.unresolved() && e.tok.Kind != syntax.Value }
	f, isField := c.sourceOf(c.left)
	if !isField || !slices.ContainsFunc(c.right, mayBeWord) {
		return false, nil
	}
	codes, isCoded := f.codes()
	if !isCoded {
		return false, nil
	}
	var right []*expr
	for _, e := range c.right {
		isText := e.tok.Kind == syntax.String && codes.AreStrings && codes.AreLiteral
		if _, isKnown := codes.Lookup(e.tok.Text); isKnown && mayBeWord(e) && !isText {
			c.words = append(c.words, Word{c.left.source(), e.tok.Text, e.tok.Kind == syntax.String})
		}
		isWord := e.unresolved() && !isText && standsForValues(&codes, e.tok)
		awaitWord(f, &codes, e.tok, isWord)
		if !isWord {
			right = append(right, e)
			continue
		}
		values, err := valuesOfWord(&codes, e.tok, c.op)
		if err != nil {
			return false, err
		}
		for _, t := range values {
			right = append(right, &expr{op: xNumber, tok: t})
		}
	}
	if len(right) != len(c.right) {
		negate, c.op = c.op == opNe, opIn
	}
	c.right = right
	return negate, nil
}

// awaitWord tells a following scan that any new string of a field may be another value of a word. Len does that.
func awaitWord(f scopedField, codes *roles.Codes, t syntax.Token, isWord bool) {
	d, isListed := f.texts.(Dictionary)
	code, isKnown := codes.Lookup(t.Text)
	isUnused := isKnown && len(codes.With(code)) == 0
	if isListed && codes.AreStrings && !f.kind.IsID() && (isWord || isUnused) {
		d.Len(f.name)
	}
}

// valuesOfWord returns the literals for a word in a comparison.
func valuesOfWord(codes *roles.Codes, word syntax.Token, o op) (values []syntax.Token, _ error) {
	code, _ := codes.Lookup(word.Text)
	isOrdered := o != opEq && o != opNe && o != opIn
	switch {
	case codes.IsStandard:
		return []syntax.Token{{Kind: syntax.Value, Text: strconv.Itoa(int(code)), Pos: word.Pos}}, nil
	case isOrdered:
		return nil, syntax.BadAt(word.Pos, "the words of %s have no order: compare them with ==, != or in",
			codes.Field.Name)
	case !codes.IsStated && !codes.AreStrings:
		return nil, syntax.BadAt(word.Pos, "the values of %s have no words; %s", codes.Field.Name,
			codes.Remedy("VALUE"))
	}
	if err := codes.Check(); err != nil && word.Kind == syntax.Word {
		return nil, syntax.BadAt(word.Pos, "%v", err)
	}
	selected := codes.With(code)
	if word.Kind != syntax.Word {
		selected = codes.Quoted(code)
	}
	for _, v := range selected {
		t := syntax.Token{Kind: syntax.Value, Text: v.Text, Pos: word.Pos}
		if codes.AreStrings {
			t.Kind = syntax.String
		}
		values = append(values, t)
	}
	return values, nil
}

// withStatedValues is replaceWords for a comparison that was parsed without the stream, or was built by Eq or In.
func (b *binder) withStatedValues(n *node) (*node, error) {
	isText := func(l literal) bool { return l.form == formText }
	if b.meanings == nil || !slices.ContainsFunc(n.vals, isText) {
		return n, nil
	}
	codes, isCoded := b.meanings.CodesOf(n.field)
	if !isCoded || !codes.IsStated || codes.AreStrings {
		return n, nil
	}
	stored := *n
	stored.vals = nil
	for _, l := range n.vals {
		if _, isWord := codes.Lookup(l.text); !isWord || !isText(l) {
			stored.vals = append(stored.vals, l)
			continue
		}
		values, err := valuesOfWord(&codes, syntax.Token{Kind: syntax.String, Text: l.text, Pos: l.pos}, n.op)
		if err != nil {
			return nil, err
		}
		for _, t := range values {
			stored.vals = append(stored.vals, literal{form: formText, text: t.Text, pos: t.Pos})
		}
	}
	if len(stored.vals) == len(n.vals) {
		return &stored, nil
	}
	stored.op = opIn
	if n.op == opNe {
		return &node{op: opNot, kids: []*node{&stored}}, nil
	}
	return &stored, nil
}
