package query

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/fieldname"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// An ID field is stored as several U64 columns, its words. Binding replaces the ID with them, so scans
// see only integers, and results put the words together again.

const (
	wordSize  = 8
	idSizeMax = wordSize * fieldname.WordsMax
)

// wordCount returns the number of columns that store a field of the kind.
func wordCount(k schema.Kind) int { return max(1, k.Size()/wordSize) }

// words returns the stored columns of c: those of an ID, or c itself.
func (c column) words(s *schema.Schema) []column {
	if !c.kind.IsID() {
		return []column{c}
	}
	words := make([]column, wordCount(c.kind))
	for i := range words {
		words[i] = columnAt(s, c.id+i)
	}
	return words
}

// storedNames replaces the name of each ID with those of its words. It also returns the named columns.
func storedNames(s *schema.Schema, names []string) (stored []string, columns []column, _ error) {
	for _, name := range names {
		c, err := lookupAny(s, name, 0)
		if err != nil {
			return nil, nil, err
		}
		columns = append(columns, c)
		for _, word := range c.words(s) {
			stored = append(stored, word.name)
		}
	}
	return stored, columns, nil
}

func hasID(columns []column) bool {
	return slices.ContainsFunc(columns, func(c column) bool { return c.kind.IsID() })
}

// hasField reports whether s has a field of that name, which may be an ID.
func hasField(s *schema.Schema, name string) bool {
	_, ok := s.Member(name)
	return ok
}

// notNumber refuses an ID where a number is needed.
func notNumber(name string, kind schema.Kind, pos int) error {
	return syntax.BadAt(pos, "%s is an ID (%v), not a number: IDs work only with ==, != and in, as keys, "+
		"and in count, first, last, earliest, latest and distinct", name, kind)
}

// refuseIDs returns ErrInvalid if one of the fields, which a trading query uses, is an ID or a word of one.
func (q *Query) refuseIDs(fields ...string) error {
	for _, name := range fields {
		m, declared := q.s.Member(name)
		if _, stored := q.s.Index(name); stored && !declared {
			return noField(q.s, name, 0)
		}
		if m.Kind.IsID() {
			return fmt.Errorf("%w: %s is an ID (%v), but this query needs it to be a number or a dictionary field",
				ErrInvalid, name, m.Kind)
		}
	}
	return nil
}

// checkSameKind refuses to match an ID with anything but an ID of its kind.
func checkSameKind(a, b column, pos int) error {
	if a.kind != b.kind && (a.kind.IsID() || b.kind.IsID()) {
		return syntax.BadAt(pos, "%s (%v) cannot be matched with %s (%v): an ID matches only an ID of the same kind",
			a.name, a.kind, b.name, b.kind)
	}
	return nil
}

// appendID appends the text of an ID, given a function that returns its words.
func appendID(b []byte, kind schema.Kind, word func(i int) uint64) []byte {
	var stored [idSizeMax]byte
	for i := range wordCount(kind) {
		binary.LittleEndian.PutUint64(stored[wordSize*i:], word(i))
	}
	return schema.Field{Kind: kind}.AppendID(b, stored[:kind.Size()])
}

// valuesOf returns the values of columns, given all their words. ids has the text of each column that is
// an ID, whose value is null. It is nil if there is no such column.
func valuesOf(columns []column, words []uint64) (values []Value, ids []string) {
	values = make([]Value, len(columns))
	for i, c := range columns {
		if c.kind.IsID() {
			ids = slices.Grow(ids, len(columns)-len(ids))[:len(columns)]
			ids[i] = string(appendID(nil, c.kind, func(w int) uint64 { return words[w] }))
		} else {
			values[i] = fieldValue(words[0], c.kind, c.scale)
		}
		words = words[wordCount(c.kind):]
	}
	return values, ids
}

// idWordsOf returns the places of the words of IDs among all words of the columns.
func idWordsOf(columns []column) (places []int) {
	at := 0
	for _, c := range columns {
		for range wordCount(c.kind) {
			if c.kind.IsID() {
				places = append(places, at)
			}
			at++
		}
	}
	return places
}

// swapIDs reverses the bytes of each word of the IDs in a table's keys, which have these columns. The keys
// then sort like the IDs' bytes, and cannot be looked up. It returns which words are signed.
func swapIDs(t *keytable.Table, columns []column) (signed []bool) {
	for _, c := range columns {
		signed = append(signed, slices.Repeat([]bool{c.kind.Signed()}, wordCount(c.kind))...)
	}
	swapped := idWordsOf(columns)
	if swapped == nil {
		return signed
	}
	for row := range slices.Chunk(t.Rows(), t.Stride()) {
		for _, i := range swapped {
			row[i] = bits.ReverseBytes64(row[i])
		}
	}
	return signed
}

func fitsID(m schema.Member, id string) bool {
	var stored [idSizeMax]byte
	return m.Name != "" && m.PutID(stored[:m.Kind.Size()], []byte(id)) == nil
}

// composer is implemented by the Texts of package report. This package links no Unicode tables.
type composer interface {
	// Composed returns text in NFC, in which front ends store IDs.
	Composed(text string) string
}

// idNode returns the comparison if one of its sides is an ID, and otherwise nil.
func (c *comparand) idNode() (*node, error) {
	f, isID := c.scope.id(c.left.source())
	pos := c.left.tok.Pos
	switch {
	case !isID:
		return nil, c.checkNoID()
	case c.grouped:
		return nil, syntax.BadAt(pos, "%s is an ID (%v), which only a condition on records can compare", c.name, f.kind)
	}
	literals := &node{op: c.op, field: c.left.source(), pos: pos, vals: make([]literal, 0, len(c.right))}
	var fields []*node
	for _, e := range c.right {
		switch {
		case e.unresolved():
			literals.vals = append(literals.vals, c.idLiteral(e.tok))
		case e.op != xField:
			return nil, syntax.BadAt(e.tok.Pos, "%s is an ID (%v): compare it with a string in quotes", c.name, f.kind)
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
			return syntax.BadAt(e.tok.Pos,
				"%s cannot be matched with %s (%v): an ID matches only an ID of the same kind",
				c.name, e.source(), f.kind)
		}
	}
	return nil
}

// idLiteral takes an unquoted number as it is written, with its leading zeros.
func (c *comparand) idLiteral(t syntax.Token) literal {
	if nfc, ok := c.scope.Texts.(composer); ok {
		t.Text = nfc.Composed(t.Text)
	}
	return literal{form: formText, text: t.Text, pos: t.Pos}
}
