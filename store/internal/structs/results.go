package structs

import (
	"context"
	"encoding"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/text/codetext"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// results converts the cells of a query. They are exact text at every location, so no location needs more.
type results struct {
	stream     Stream
	schema     *schema.Schema
	listing    bool                   // see package codetext
	dictionary *dictionary.Dictionary // nil until a cell needs it
}

// Results sets zero values from as many rows of a query on a stream with that schema.
func (s *Struct) Results(ctx context.Context, to Values, table *report.Table, from Stream, own *schema.Schema) error {
	r := results{stream: from, schema: own}
	var names []string
	for _, c := range table.Columns {
		names = append(names, c.Name)
	}
	r.listing = len(names) > 0 && codetext.IsListing(names[0])
	for _, f := range s.fields {
		at := slices.Index(names, f.Name)
		if at < 0 {
			return fmt.Errorf("%w: the result has no column %s for %s; it has %s", stream.ErrSchemaMismatch,
				f.Name, f.label, strings.Join(names, ", "))
		}
		if err := r.check(&f, table.Columns[at]); err != nil {
			return fmt.Errorf("%w: %s: %w", stream.ErrSchemaMismatch, f.label, err)
		}
		for i, row := range table.Rows {
			value := reflect.NewAt(f.typ, to.shifted(f.offset).at(i)).Elem()
			if err := r.set(ctx, &f, value, table.Columns[at], row[at]); err != nil {
				return fmt.Errorf("row %d: %s: %w", i, f.label, err)
			}
		}
	}
	return nil
}

// parsesText reports whether a field of type t gets a cell through UnmarshalText. A named integer does so only
// for text or a decimal: for a plain number its method would expect a name.
func (f *field) parsesText(t reflect.Type, c report.Column) bool {
	if t == timeType || !reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) {
		return false
	}
	return integerKind(t) == 0 || f.scaled || f.dict || c.Kind == report.TextColumn
}

// check refuses a type that cannot hold a column, or would misread some of its values.
func (r *results) check(f *field, c report.Column) error {
	t := f.typ
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	m, isField := r.schema.Member(c.Name)
	isFloat := t.Kind() == reflect.Float64
	switch {
	case t.Kind() == reflect.String, isByteArray(t) && f.Kind.IsID(), f.parsesText(t, c):
	case t != timeType && !isFloat && integerKind(t) == 0:
		return fmt.Errorf("a result cannot be read into %v", f.typ)
	case c.Kind == report.TextColumn:
		return fmt.Errorf("the column %s has text, which %v cannot hold", c.Name, f.typ)
	case integerKind(t) != 0 && isField && m.Scale > 0 && !f.scaled:
		return fmt.Errorf("%s has %d decimals, so the tag needs a scale", c.Name, m.Scale)
	}
	return nil
}

func (r *results) set(ctx context.Context, f *field, v reflect.Value, c report.Column, cell string) (err error) {
	if f.dict || c.Kind == report.TextColumn {
		if cell, err = r.stringOf(ctx, f, cell); err != nil {
			return err
		}
	}
	switch {
	case cell == "" && (v.Kind() == reflect.Pointer || v.Kind() == reflect.String || v.Type() == timeType):
		return nil
	case cell == "" && (f.dict || c.Kind == report.TextColumn):
		return nil
	case cell == "":
		return fmt.Errorf("%w: the value is null, so the field must be a pointer", schema.ErrRange)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		v = v.Elem()
	}
	switch {
	case isByteArray(v.Type()) && f.Kind.IsID() && f.Kind.Size() == v.Len():
		return f.PutID(v.Bytes(), []byte(cell))
	case f.parsesText(v.Type(), c):
		return v.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(cell))
	case v.Kind() == reflect.String:
		v.SetString(cell)
		return nil
	}
	return r.setNumber(f, v, c, cell)
}

func (r *results) setNumber(f *field, v reflect.Value, c report.Column, cell string) error {
	if c.Kind == report.TimeColumn && cell != "0" {
		t, err := time.Parse(time.RFC3339Nano, cell)
		if err != nil {
			return err
		}
		if v.Type() == timeType {
			v.Set(reflect.ValueOf(t.UTC()))
			return nil
		}
		unit := r.schema.Unit()
		if f.unit != 0 {
			unit = f.unit
		}
		count, ok := countOf(t, unit)
		if !ok {
			return errTime(t, unit)
		}
		cell = strconv.FormatInt(count, 10)
	}
	switch kind := integerKind(v.Type()); {
	case kind != 0:
		n, err := parseNumber(cell, kind, f.Scale)
		if err != nil {
			return err
		}
		return setInteger(v.Type(), v.Addr().UnsafePointer(), n, kind)
	case v.Type() == timeType: // an aggregate of a field such as venue_ts is printed as a number
		n, err := parseNumber(cell, schema.I64, 0)
		v.Set(reflect.ValueOf(timeOf(n, r.schema.Unit(), true)))
		return err
	case v.Kind() == reflect.Float64:
		n, err := strconv.ParseFloat(cell, 64)
		v.SetFloat(n)
		return err
	}
	return fmt.Errorf("%w: %v does not have the size of %v", stream.ErrSchemaMismatch, v.Type(), f.Kind)
}

// stringOf undoes the spellings of package codetext, in which a code without a string looks like a string.
func (r *results) stringOf(ctx context.Context, f *field, cell string) (string, error) {
	m, isField := r.schema.Member(f.Name)
	isField = isField && !m.Kind.IsID()
	if !isField && !f.dict {
		return cell, nil
	}
	if inner, ok := codetext.Unescape(cell); ok && r.listing {
		return inner, nil
	}
	digits, isCode := codetext.CutCode(cell)
	if !isCode && !codetext.IsDigits(cell) {
		return cell, nil
	}
	if !isCode {
		digits = cell
	}
	if !isField {
		return "", fmt.Errorf("%w: %q may be a string or a code; name the column after its field",
			report.ErrDictionary, cell)
	}
	if r.dictionary == nil {
		var err error
		if r.dictionary, err = r.stream.DictionaryOnDemand(ctx); err != nil {
			return "", err
		}
	}
	_, isString := r.dictionary.Number(f.Name, cell)
	_, digitsTaken := r.dictionary.Number(f.Name, digits)
	if r.listing && (isCode || cell == "0") { // such a string would be escaped
		isString = false
	}
	switch {
	case r.dictionary.Err() != nil:
		return "", r.dictionary.Err()
	case isString && isCode && digitsTaken:
		return "", fmt.Errorf("%w: %q may be a string or a code", report.ErrDictionary, cell)
	case isString, !f.dict && !r.dictionary.Has(f.Name):
		return cell, nil
	case digits != "0":
		return "", fmt.Errorf("%w: the code %s of %s has no string", report.ErrDictionary, digits, f.Name)
	}
	return "", nil
}
