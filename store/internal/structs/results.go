package structs

import (
	"cmp"
	"context"
	"encoding"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// results converts the cells of a query's result to Go values. Local and remote queries both return their cells as
// exact text, so one conversion serves both.
type results struct {
	stream     Stream
	schema     *schema.Schema
	request    report.Request
	listing    bool                   // the result lists records, whose strings are escaped: see package codetext
	dictionary *dictionary.Dictionary // nil until a cell needs it
}

// checkAddedKey refuses a struct without the symbol, if the query has added that to its keys. The struct would get
// rows that nothing tells apart.
func (s *Struct) checkAddedKey(columns []string, from Stream, of report.Request) error {
	stated, _ := roles.Parse(of.Args["role"]) // nil if the query has no role argument
	symbol := roles.Resolve(from.Versions(), from.Schema(), nil, stated).Field(roles.Symbol)
	addsKeys := slices.Contains([]string{"query", "candles", "bars", "levels"}, of.Name)
	isAsked := slices.ContainsFunc(strings.Split(of.Args["by"], ","), func(key string) bool {
		return strings.TrimSpace(key) == symbol
	})
	if !addsKeys || isAsked || !slices.Contains(columns, symbol) || s.field(symbol) != nil {
		return nil
	}
	return fmt.Errorf("%w: the prices are of several symbols, and %v has no field for %s; add one, or select one symbol",
		stream.ErrSchemaMismatch, s.typ, symbol)
}

// Results converts the first to.n rows of a query's result into the destination structs, which must be zeroed.
func (s *Struct) Results(ctx context.Context, to Values, table *report.Table, from Stream, of report.Request) error {
	r := results{stream: from, schema: from.Schema(), request: of}
	s.used.Store(true)
	var names []string
	for _, c := range table.Columns {
		names = append(names, c.Name)
	}
	if err := s.checkAddedKey(names, from, of); err != nil {
		return err
	}
	r.listing = of.Name == "latest" && len(names) > 0 && codetext.IsListing(names[0])
	for _, f := range s.fields {
		if f.copiesTime {
			continue
		}
		at := slices.Index(names, f.Name)
		if at < 0 {
			return fmt.Errorf("%w: the result has no column %s for %s; it has %s%s", stream.ErrSchemaMismatch,
				f.Name, f.label, strings.Join(names, ", "), f.hint)
		}
		isAdapted := f.needsAdapter()
		if err := r.check(&f, table.Columns[at]); err != nil && !isAdapted {
			return fmt.Errorf("%w: %s: %w", stream.ErrSchemaMismatch, f.label, err)
		}
		c, source := table.Columns[at], r.sourceOf(f.Name)
		for i, row := range table.Rows {
			var err error
			cell := row[at]
			if f.dict || c.Kind == report.TextColumn {
				other := strings.Contains(source, ".") || of.Name == "reconcile" && row[0] == "extra"
				cell, err = r.stringOf(ctx, &f, source, other, cell)
			}
			if err == nil && isAdapted {
				err = r.setAdapted(&f, to.shifted(f.offset).at(i), c, cell)
			} else if err == nil {
				err = r.set(&f, reflect.NewAt(f.typ, to.shifted(f.offset).at(i)).Elem(), c, cell)
			}
			if err != nil {
				return fmt.Errorf("row %d: %s: %w", i, f.label, err)
			}
		}
	}
	return nil
}

// sourceOf returns the stream field from which a text column takes its strings, such as sym for last(sym), or q.sym for
// "last(q.sym) as name".
func (r *results) sourceOf(column string) string {
	if column == roles.Symbol && (r.request.Name == "positions" || r.request.Name == "book") {
		stated, _ := roles.Parse(r.request.Args["role"]) // nil if the query has no role argument
		return roles.Resolve(r.stream.Versions(), r.schema, nil, stated).Field(column)
	}
	if r.request.Name == "positions" && column == "account" { // no single source: the column merges two fields
		return ""
	}
	_, source := r.callOf(column)
	return source
}

const callPattern = `(\w*)\s*\(\s*([\pL\w.]+)[\s)]+`

// Compiling one of these takes longer than a small query.
var (
	anyCall   = lazyregexp.New(callPattern)
	namedCall = lazyregexp.New(callPattern + `(?i:as)\s*`)
)

// callOf returns the function and the field of a column such as last(sym). Other columns give "" and their name.
func (r *results) callOf(column string) (function, source string) {
	selected := r.request.Args["select"]
	mayHaveAlias := strings.Contains(strings.ToUpper(selected), "AS") // most lists are spared the slow namedCall
	if mayHaveAlias && strings.Contains(selected, column) {
		for _, at := range namedCall.FindAllStringSubmatchIndex(selected, -1) {
			if beginsWithName(selected[at[1]:], column) {
				return strings.ToLower(selected[at[2]:at[3]]), selected[at[4]:at[5]]
			}
		}
	}
	if match := anyCall.FindStringSubmatch(column); match != nil {
		return strings.ToLower(match[1]), match[2]
	}
	return "", column
}

// beginsWithName reports whether the first item of a list is the name, with or without quotes.
func beginsWithName(list, name string) bool {
	withoutQuote := func(text string) string {
		if strings.HasPrefix(text, `"`) || strings.HasPrefix(text, "'") {
			return text[1:]
		}
		return text
	}
	rest, found := strings.CutPrefix(withoutQuote(list), name)
	rest = strings.TrimSpace(withoutQuote(rest))
	return found && (rest == "" || rest[0] == ',')
}

// parsesText reports whether a cell of column c is read into type t with UnmarshalText. For an integer type, that needs
// a text column or the tag option scale or dict, because the type could be an enum that cannot parse digits.
func (f *field) parsesText(t reflect.Type, c report.Column) bool {
	return unmarshals(t) && (integerKind(t) == 0 || f.scaled || f.dict || c.Kind == report.TextColumn)
}

func unmarshals(t reflect.Type) bool {
	return t != timeType && reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// check refuses a type that cannot hold a column, or would misread some of its values.
func (r *results) check(f *field, c report.Column) error {
	t := f.valueType()
	m, isField := r.schema.Member(c.Name)
	source, hasSource := r.schema.Member(r.sourceOf(c.Name))
	isFloat := t.Kind() == reflect.Float64
	switch {
	case t.Kind() == reflect.String, isByteArray(t) && f.Kind.IsID(), f.parsesText(t, c):
	case t != timeType && !isFloat && integerKind(t) == 0:
		return fmt.Errorf("a result cannot be read into %v", f.typ)
	case c.Kind == report.TextColumn:
		return fmt.Errorf("the column %s has text, which %v cannot hold", c.Name, f.typ)
	case integerKind(t) != 0 && isField && m.Scale > 0 && !f.scaled:
		return fmt.Errorf("%s has %d decimals, so the tag needs a scale", c.Name, m.Scale)
	case unmarshals(t) && !isFloat && (!hasSource || source.Scale > 0):
		return fmt.Errorf("%v may be a decimal type, so the tag needs a scale", t)
	}
	return nil
}

func (r *results) set(f *field, v reflect.Value, c report.Column, cell string) error {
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
		var plain texts
		if err := plain.unmarshal(v.Addr(), cell); err != nil && !plain.setPaddedTime(v.Addr(), cell) {
			return err
		}
		return nil
	case v.Kind() == reflect.String:
		v.SetString(cell)
		return nil
	}
	return r.setNumber(f, v, c, cell)
}

func (r *results) setNumber(f *field, v reflect.Value, c report.Column, cell string) error {
	if c.Kind == report.TimeColumn || v.Type() == timeType || f.unit != 0 {
		t, err := r.parseTime(c, cell)
		if err != nil {
			return err
		}
		if v.Type() == timeType {
			v.Set(reflect.ValueOf(t))
			return nil
		}
		unit := cmp.Or(f.unit, r.schema.Unit())
		count, ok := countOf(t, unit)
		if !ok && !t.IsZero() {
			return errTime(t, unit)
		}
		cell = strconv.FormatInt(count, 10)
	}
	switch kind := integerKind(v.Type()); {
	case kind != 0:
		n, err := values.ParseExact(cell, kind, f.Scale)
		if err != nil {
			return err
		}
		return setInteger(v.Type(), integerKind(v.Type()), v.Addr().UnsafePointer(), n, kind)
	case v.Kind() == reflect.Float64:
		n, err := strconv.ParseFloat(cell, 64)
		v.SetFloat(n)
		return err
	}
	return fmt.Errorf("%w: %v does not have the size of %v", stream.ErrSchemaMismatch, v.Type(), f.Kind)
}

// parseTime parses a time cell. It also accepts an integer, because queries print integers for unset times, and for
// aggregates of time fields such as venue_ts.
func (r *results) parseTime(c report.Column, cell string) (time.Time, error) {
	if c.Kind == report.TimeColumn && cell != "0" {
		t, err := time.Parse(time.RFC3339Nano, cell)
		return t.UTC(), err
	}
	n, err := values.ParseExact(cell, schema.I64, 0)
	return timeOf(n, r.schema.Unit(), true), err
}

// stringOf returns the dictionary string that a result cell shows. A cell may instead show a bare code that has no
// string: code 0 gives "", and other codes give an error. The argument source names the stream field that the cell
// comes from. If the argument other is true, that field belongs to the query's second stream.
func (r *results) stringOf(ctx context.Context, f *field, source string, other bool, cell string) (string, error) {
	m, isField := r.schema.Member(source)
	if m.Kind.IsID() || !isField && !strings.Contains(source, ".") {
		return cell, nil
	}
	if inner, ok := codetext.Unescape(cell); ok && r.listing {
		return inner, nil
	}
	digits, isCode := codetext.CutCode(cell)
	if !isCode {
		digits = cell
	}
	switch {
	case other && (isCode || cell == "0"):
		return "", fmt.Errorf("%w: %q of the other stream may be a string or a code; use Stream.Query",
			report.ErrDictionary, cell)
	case other, !isCode && !codetext.IsDigits(cell):
		return cell, nil
	}
	if r.dictionary == nil {
		var err error
		if r.dictionary, err = r.stream.DictionaryOnDemand(ctx); err != nil {
			return "", err
		}
	}
	_, isString := r.dictionary.Number(source, cell)
	_, digitsTaken := r.dictionary.Number(source, digits)
	if r.listing && (isCode || cell == "0") { // must be a code: a listing would have escaped such a string
		isString = false
	}
	switch {
	case r.dictionary.Err() != nil:
		return "", r.dictionary.Err()
	case isString && isCode && digitsTaken:
		return "", fmt.Errorf("%w: %q may be a string or a code", report.ErrDictionary, cell)
	case isString, !f.dict && !r.dictionary.Has(source):
		return cell, nil
	case digits != "0":
		return "", fmt.Errorf("%w: the code %s of %s has no string", report.ErrDictionary, digits, source)
	}
	return "", nil
}
