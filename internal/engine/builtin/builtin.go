// Package builtin keeps the strings of the fields side and kind from contradicting their built-in codes.
//
// Stored records and older releases know a fill by the number 12 in kind. A first string would get the code 1, so
// "execute" would look like a limit order to them. Every location asks this package before it learns a first
// string.
package builtin

import (
	"fmt"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Applies reports whether the numbers of a field mean sides or the kinds of orders. A stream of payments may have a
// kind of its own. The field has its original name.
func Applies(h *schema.History, field string) bool {
	if field != "kind" {
		return shapes.NamesOf(field) != nil
	}
	_, hasSide := h.Index(h.Newest().Stored, "side")
	return hasSide || Only(h, field)
}

// Only reports whether a field is the kind of executions, where a string of its own would hide a fill.
func Only(h *schema.History, field string) bool {
	return field == "kind" && query.HoldsExecutions(h, h.Newest().Schema)
}

// Before returns the entries that a field must get before those of a request, so that each built-in name has its
// code. holdsCodes reports whether a stored record has a built-in code in the field. Such a field gets no built-in
// name as a string, because that would give the stored records another spelling: the error is stream.ErrOption.
func Before(h *schema.History, d *dictionary.Dictionary, field string, entries []dictionary.Entry,
	holdsCodes func() (bool, error)) ([]dictionary.Entry, error) {
	original := h.Original(field)
	if len(entries) == 0 || d.Len(field) > 0 || !Applies(h, original) {
		return nil, nil
	}
	named := slices.IndexFunc(entries, func(e dictionary.Entry) bool {
		_, ok := shapes.ParseCode(original, e.Text)
		return ok
	})
	if named < 0 && !Only(h, original) {
		return nil, nil
	}
	held, err := holdsCodes()
	switch {
	case err != nil:
		return nil, err
	case held && !d.Has(field):
		return nil, refusal(field, original, entries[max(named, 0)].Text)
	case held, named < 0, !Only(h, original):
		return nil, nil
	}
	isBuiltIn := func(e dictionary.Entry) bool { return slices.Contains(shapes.NamesOf(original)[1:], e.Text) }
	if !slices.ContainsFunc(entries, isBuiltIn) { // the program has kinds of its own, such as NEW: see Warning
		return nil, nil
	}
	var first []dictionary.Entry
	for _, name := range shapes.NamesOf(original)[1:] {
		first = append(first, dictionary.Entry{Text: name})
	}
	return first, nil
}

// Warning says that the kinds of executions have got strings whose meaning is unknown, or is "".
func Warning(h *schema.History, field string, entries []dictionary.Entry) string {
	if !Only(h, h.Original(field)) || roles.Resolve(h, h.Newest().Schema, nil, nil).Codes(roles.Kind).IsStated {
		return ""
	}
	for _, e := range entries {
		if _, isPlain := shapes.ParseCode("kind", e.Text); !isPlain && e.Text != "" {
			return field + " has strings of its own, by which queries cannot recognize fills, busts or corrections; " +
				"use Ledger's names, such as new and execute, or state what they mean with ledgerctl alter --values"
		}
	}
	return ""
}

func refusal(field, original, text string) error {
	if code, ok := shapes.ParseCode(original, text); ok {
		return fmt.Errorf("%w: %s holds built-in codes and takes no strings: %.40q is the number %d there",
			stream.ErrOption, field, text, code)
	}
	return fmt.Errorf("%w: %s holds built-in codes and takes no strings, such as %.40q", stream.ErrOption, field, text)
}
