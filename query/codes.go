package query

import (
	"fmt"
	"slices"

	"example.com/ledger/internal/format/roles"
)

// Trading queries compute with the codes of package shapes. This file translates a stream's own sides and kinds.

// withNames returns q, or a copy that has the stream's strings. d may be nil.
func (q *Query) withNames(d Dictionary) *Query {
	if d == nil {
		return q
	}
	named := *q
	named.env.Names = d
	return &named
}

func (q *Query) codes(role string) roles.Codes { return q.resolver().Codes(role) }

// checkCodes refuses strings whose meaning is unknown.
func checkCodes(c roles.Codes) error {
	if err := c.Check(); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return nil
}

// oneOf returns the condition that a side, a kind or a status has one of some standard codes.
func oneOf(c roles.Codes, codes ...uint8) Pred { return In(c.Field.Name, c.Literals(codes...)...) }

// A codeColumn reads a side or a kind from Rows.
type codeColumn struct {
	roles.Codes
	at      int   // among the columns
	further []int // the other words of a char field
	scratch []int64
}

// codeColumn binds the field at a place among fields. It replaces a char field by its first word, and appends the
// others.
func (q *Query) codeColumn(role string, fields *[]string, at int) codeColumn {
	c := codeColumn{Codes: q.resolver().CodesIn((*fields)[at], role), at: at}
	if !isText(c.Field.Kind) {
		return c
	}
	words := column{id: c.Field.Index, kind: c.Field.Kind}.words(q.s)
	(*fields)[at] = words[0].name
	for _, word := range words[1:] {
		c.further, *fields = append(c.further, len(*fields)), append(*fields, word.name)
	}
	return c
}

// refuseIDsBeside is refuseIDs that lets the fields at some places be char fields.
func (q *Query) refuseIDsBeside(fields []string, coded ...int) error {
	var others []string
	for i, name := range fields {
		if m, _ := q.s.Member(name); !isText(m.Kind) || !slices.Contains(coded, i) {
			others = append(others, name)
		}
	}
	return q.refuseIDs(others...)
}

// read returns the standard code of each row. The result is valid until the next call.
func (c *codeColumn) read(r *Rows) []int64 {
	if c.IsStandard {
		return r.Bits(c.at)
	}
	keys := c.keys(r)
	c.scratch = sized(&c.scratch, r.n)
	c.Translate(c.scratch, keys)
	return c.scratch
}

// keys returns what roles.Codes knows each row's value by. The result is valid until the next call.
func (c *codeColumn) keys(r *Rows) []int64 {
	if c.further == nil {
		return r.Bits(c.at)
	}
	keys := sized(&c.scratch, r.n)
	clear(keys)
	for _, at := range slices.Backward(c.further) {
		foldKeys(keys, r.Bits(at))
	}
	foldKeys(keys, r.Bits(c.at))
	return keys
}

func foldKeys(keys, words []int64) {
	for i, word := range words {
		keys[i] = roles.FoldKey(keys[i], word)
	}
}

// putValue stores in a record the value at a place that Codes.Place has returned, or for 0 a value without a word.
func putValue(rec []byte, c *roles.Codes, place uint16) {
	var v roles.Value
	if place > 0 {
		v = c.Values[place-1]
	}
	for place == 0 && c.Place(v.Key) != 0 {
		v.Key++
	}
	c.Put(rec, v)
}
