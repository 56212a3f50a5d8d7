package structs

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// UseOwnSides converts the side column of an order listing from Ledger's codes (0 buy, 1 sell) to the values that the
// struct expects. Those values come from the field's tag or type, or else from the stream.
//
// A plain integer field is refused if the stream uses other codes, because the program may expect either.
func (s *Struct) UseOwnSides(ctx context.Context, table *report.Table, from Stream, of report.Request) error {
	listsStates, _ := strconv.ParseBool(of.Args["state"])
	at := slices.IndexFunc(table.Columns, func(c report.Column) bool { return c.Name == roles.Side })
	own := slices.IndexFunc(s.fields, func(f field) bool { return f.Name == roles.Side })
	isList := of.Name == "orders" || (of.Name == "lifecycle" && listsStates)
	if !isList || at < 0 || own < 0 {
		return nil
	}
	d, err := from.DictionaryOnDemand(ctx)
	if err != nil {
		return err
	}
	stated, _ := roles.Parse(of.Args["role"]) // nil if the query has no role argument
	stored := roles.Resolve(from.Versions(), from.Schema(), d, stated).Codes(roles.Side)
	f := &s.fields[own]
	words := f.sideWords(&stored)
	if len(words) == 0 {
		return d.Err()
	}
	if f.isPlainInteger() {
		return fmt.Errorf("%w: %s may expect Ledger's codes for sides or the values of the stream; to choose, add "+
			"buy=VALUE,sell=VALUE to its tag", stream.ErrSchemaMismatch, f.label)
	}
	values := map[string]string{}
	for _, value := range slices.Backward(slices.Sorted(maps.Keys(words))) { // backward, so that the first value wins
		values[words[value]] = value
	}
	for i, row := range table.Rows {
		word := roles.PlainWord(roles.Side, row[at])
		if code, err := strconv.ParseUint(row[at], 10, 8); err == nil {
			word = shapes.Side(min(code, uint64(shapes.NoSide))).String()
		}
		value, found := values[word]
		if _, isTaken := words[row[at]]; !found && isTaken {
			return fmt.Errorf("row %d: %s: %w: it has no value for the side %s", i, f.label, schema.ErrRange, word)
		}
		if found {
			row[at] = value
		}
	}
	return d.Err()
}

// isPlainInteger reports whether a field has a predeclared integer type, and no tag that gives its values a meaning.
func (f *field) isPlainInteger() bool {
	t := f.valueType()
	return f.words == nil && !f.dict && integerKind(t) != 0 && t.Kind() != reflect.Bool && t.PkgPath() == ""
}

// valueType returns the field's type, or its element type if the field is a pointer.
func (f *field) valueType() reflect.Type {
	if f.typ.Kind() == reflect.Pointer {
		return f.typ.Elem()
	}
	return f.typ
}

// sideWords maps each value that the side field expects to its word, such as "1" to "buy". The map is empty if the
// result's cells need no conversion.
func (f *field) sideWords(stored *roles.Codes) map[string]string {
	t := f.valueType()
	isNumber := integerKind(t) != 0 && !f.dict
	switch {
	case f.words != nil && isNumber:
		words := map[string]string{}
		for value, word := range f.words {
			if truth, err := strconv.ParseBool(value); err == nil && t.Kind() == reflect.Bool {
				value = map[bool]string{false: "0", true: "1"}[truth]
			}
			words[value] = word
		}
		return words
	case f.words != nil:
		return f.words
	case isNumber && askSides(t) != nil:
		return askSides(t)
	case stored.IsStandard, isNumber && stored.AreStrings:
		return nil
	case stored.Field.Kind.IsID() && !stored.IsStated: // sides are free text, such as B or Buy
		return map[string]string{"buy": "buy", "sell": "sell"}
	}
	return stored.Words()
}
