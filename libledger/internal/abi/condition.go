package abi

import (
	"fmt"
	"strings"

	"example.com/ledger/query"
)

// A condition is the options where, param and int_param.
type condition struct {
	where  string
	params []any
}

func (c *condition) addParam(value string) error {
	c.params = append(c.params, value)
	return nil
}

func (c *condition) filled(s *openStream) (where string, err error) {
	where = c.where
	if c.params != nil {
		where, err = s.fill(where, c.params)
	}
	if err != nil {
		return "", err
	}
	return where, s.refuseSymbols(where, "", "")
}

// refuseSymbols fails if a field with symbols is compared with a number. The host has only symbols to put there, and
// the stream would take one for the code of another string. Other faults are left to the read.
func (s *openStream) refuseSymbols(where, selected, having string) error {
	if s.symbols == nil {
		return nil
	}
	search := &numberSearch{stream: s}
	scope := query.Scope{Schema: s.stream.Schema(), Texts: search}
	_, _ = scope.ParseWhere(where)
	aggregates, _ := scope.ParseSelect(selected)
	_, _ = scope.ParseHaving(having, aggregates...)
	return search.err
}

// A numberSearch is a query.Dictionary that accepts every string. The parser asks Stored about each number that such a
// field is compared with.
type numberSearch struct {
	stream *openStream
	err    error
}

func (n *numberSearch) Has(field string) bool            { return n.stream.symbolField(field) != nil }
func (*numberSearch) Number(_, _ string) (uint64, bool)  { return 1, true }
func (*numberSearch) Len(string) int                     { return 1 }
func (*numberSearch) Text(string, uint64) (string, bool) { return "", false }

func (n *numberSearch) Stored(field, text string) (uint64, bool) {
	isNumber := strings.Trim(text, "0123456789") == ""
	if n.err == nil && n.Has(field) && isNumber && text != "0" {
		n.err = fmt.Errorf("%w: %s is compared with %s, but a symbol is not a stored code: give its string",
			ErrArgument, field, text)
	}
	return 0, false
}
