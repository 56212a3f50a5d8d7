package structs

import (
	"reflect"
	"strconv"
	"unsafe"

	"example.com/ledger/report"
	"example.com/ledger/schema"
)

// A struct for query results may use the same types and tags as a struct for records, so that the result of a query
// such as "latest" can be read into the record's own struct.

// needsAdapter reports whether the field needs setAdapted, because results.set cannot handle its type or tag.
func (f field) needsAdapter() bool {
	inner := f.unwrapped()
	countsOtherwise := f.unit == second || (f.unit != 0 && integerKind(inner.typ) == 0 && inner.typ != timeType)
	if f.converter != nil || f.null != "" || countsOtherwise {
		return true
	}
	declared := f.typ
	if declared.Kind() == reflect.Pointer {
		declared = declared.Elem()
	}
	isWrapped := inner.typ != declared && inner.typ != f.typ
	return !unmarshals(declared) && (isWrapped || hasJSON(declared) || declared.Kind() == reflect.Float32)
}

// setAdapted is like results.set, for a field whose needsAdapter is true.
func (r *results) setAdapted(f *field, at unsafe.Pointer, c report.Column, cell string) error {
	inner := f.unwrapped()
	if cell == "" {
		isNumber := integerKind(inner.typ) != 0 || isFloat(inner.typ) || f.scaled
		stored, form, _ := f.stored()
		if f.null == "" || !isNumber || stored.isOptional(form) {
			return nil
		}
		null, _ := stored.nullValue(nil)
		cell = string(stored.AppendValue(nil, null))
		if null != 0 && form == floating {
			cell = "NaN"
		} else if null != 0 && form == decimal {
			return errNull(cell)
		}
	}
	if f.unit != 0 && inner.typ != timeType {
		t, err := r.parseTime(c, cell)
		if err != nil || t.IsZero() {
			return err
		}
		nanoseconds, ok := countOf(t, schema.Nanosecond)
		if !ok {
			return errTime(t, schema.Nanosecond)
		}
		cell = trimDecimals(schema.FormatDecimal(nanoseconds, uint8(digitsOf(schema.Nanosecond)-digitsOf(f.unit))))
		inner.unit, c.Kind = 0, report.NumberColumn
	}
	value := inner.wrapper.makePresent(at, inner.typ)
	switch {
	case f.converter != nil || hasJSON(inner.typ):
		texts := inner.newTexts(dictText)
		texts.number = c.Kind != report.TextColumn
		return texts.set(value, cell)
	case inner.typ.Kind() == reflect.Float32 && !unmarshals(inner.typ):
		n, err := strconv.ParseFloat(cell, 32)
		*(*float32)(value) = float32(n)
		return err
	}
	if err := r.check(&inner, c); err != nil {
		return err
	}
	return r.set(&inner, reflect.NewAt(inner.typ, value).Elem(), c, cell)
}
