package fills

import (
	"bytes"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
)

// A Selection is what a request selects, before its fills are chosen.
type Selection struct {
	// Filter is the request's own, as it was parsed.
	Filter query.Pred
	// Records holds for all records that the result depends on: the filter and the period, or a wider condition. It
	// names no field of a joined stream.
	Records query.Pred
}

// A choice is a Selection that can be asked what it lets pass.
type choice struct {
	Selection
	stream *Stream
	named  []string      // the fields that the filter names
	bound  *query.Filter // of Records
}

func (s *Stream) choose(sel Selection) (*choice, error) {
	bound, err := s.Filter(sel.Records)
	return &choice{Selection: sel, stream: s, named: sel.Filter.Fields(), bound: bound}, err
}

func (c *choice) names(fields ...string) bool { return containsAny(c.named, fields...) }

// lists reports whether the filter lists the values that it wants in one of some fields. status == filled chooses the
// fills on purpose. status != cancelled lets all pass that its author has not thought of.
func (c *choice) lists(fields ...string) bool {
	unheardOf := bytes.Repeat([]byte{'~'}, c.stream.Schema.Width())
	return slices.ContainsFunc(fields, func(field string) bool {
		return c.names(field) && (c.isJoined() || !c.bound.MayHold(unheardOf, c.stream.wordsOf(field)...))
	})
}

// isJoined reports whether the filter names a field of another stream, and so cannot be tested alone.
func (c *choice) isJoined() bool { return NamesJoined(c.Filter) }

// NamesJoined reports whether a filter names a field of a joined stream.
func NamesJoined(filter query.Pred) bool {
	return slices.ContainsFunc(filter.Fields(), func(name string) bool { return strings.Contains(name, ".") })
}

// passing returns those of some values that the filter lets pass.
func (c *choice) passing(codes roles.Codes, values []roles.Value) []roles.Value {
	rec := make([]byte, c.stream.Schema.Width())
	return slices.DeleteFunc(slices.Clone(values), func(v roles.Value) bool {
		codes.Put(rec, v)
		return !c.bound.MayHold(rec, c.stream.wordsOf(codes.Field.Name)...)
	})
}

// wordsOf returns the stored fields of a field, of which an ID has several.
func (s *Stream) wordsOf(field string) (names []string) {
	m, _ := s.Schema.Member(field)
	for word := range m.Words {
		names = append(names, s.Schema.Field(m.Index+word).Name)
	}
	return names
}

func containsAny(list []string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(list, name) })
}
