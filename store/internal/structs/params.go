package structs

import (
	"bytes"
	"encoding"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Param converts a Go value to a filter parameter for query.Fill, as an append would convert the value for the field f.
// The receiver describes the stream's Go struct, and may be nil. The callback hasStrings reports whether f holds
// dictionary codes, and unit is the stream's time unit.
func (s *Struct) Param(f schema.Field, unit schema.Unit, value any, hasStrings func() bool) any {
	if value == nil {
		return nil
	}
	if s != nil {
		value = s.adaptParam(f, unit, value)
	}
	v := reflect.ValueOf(value)
	if isTime(v.Type()) && (f.Name == "ts" || f.IsTime()) {
		value = *(*time.Time)(pointerTo(v).UnsafePointer())
	}
	if f.Name == "ts" {
		return value
	}
	if t, ok := value.(time.Time); ok && t.IsZero() && f.IsTime() {
		return 0
	}
	marshaler, marshals := value.(encoding.TextMarshaler)
	if s != nil {
		if own := s.field(f.Name); own != nil && own.typ == v.Type() {
			_, form, _ := own.stored() // cannot fail: the field was validated when the struct was bound
			if form > integer && form != floating {
				return textParam(v)
			}
			if marshals && f.Scale > 0 {
				return priceParam(f, v, marshaler)
			}
			return storedParam(f, v)
		}
	}
	if !marshals {
		return storedParam(f, v)
	}
	plainInteger := f.Scale == 0 && !f.Kind.IsID()
	if integerKind(v.Type()) != 0 && plainInteger && !namesNumber(f, marshaler) && !hasStrings() {
		return storedParam(f, v)
	}
	return value
}

// HasDecimalType reports whether the struct has a field whose values are not the stored integers. s may be nil.
func (s *Struct) HasDecimalType(name string) bool {
	if s == nil || s.field(name) == nil {
		return false
	}
	_, form, _ := s.field(name).stored() // cannot fail: the field was validated when the struct was bound
	return form > integer
}

// adaptParam converts a value of the struct field's own type to a form that query.Fill understands: it removes a
// wrapper, applies a Converter or JSON methods, and converts time units. Other values are returned unchanged.
func (s *Struct) adaptParam(f schema.Field, unit schema.Unit, value any) any {
	columns, _ := s.columns() // cannot fail: the columns were validated when the struct was bound
	at := slices.IndexFunc(columns, func(c column) bool { return c.Name == f.Name })
	if at < 0 {
		return value
	}
	c, v := columns[at], reflect.ValueOf(value)
	c.prepare(unit)
	inner := pointerTo(v).UnsafePointer()
	switch {
	case v.Type() == s.fields[at].typ:
		inner = c.wrapper.present(inner)
	case v.Type() != c.typ:
		return value
	}
	isAdaptedText := c.converter != nil || c.texts.json || (c.optional && c.isText())
	countsOtherwise := c.unit != 0 && c.form > instant
	switch {
	case inner == nil:
		return c.absentParam(f)
	case countsOtherwise:
		var stored [wordSize]byte
		if (&Codec{}).encodeValue(&c, stored[:], inner, nil) != nil {
			return value
		}
		return timeOf(schema.I64.Int(stored[:]), unit, c.Name != "ts")
	case isAdaptedText:
		text, err := c.texts.textOf(reflect.NewAt(c.typ, inner))
		if err != nil {
			return value
		}
		if text == "" {
			return c.absentParam(f)
		}
		return text
	}
	return reflect.NewAt(c.typ, inner).Elem().Interface()
}

// absentParam returns the parameter that matches an absent value in the field f.
func (c *column) absentParam(f schema.Field) any {
	switch {
	case c.form == dictText || c.Kind.IsID():
		return ""
	case c.holdsTime():
		return time.Time{}
	}
	return string(f.AppendValue(nil, c.nullBits))
}

// priceParam converts a fixed-point integer that has MarshalText to a filter parameter. The raw integer would be wrong:
// at scale 2, a filter would read 1050 as 1050.00 rather than 10.50.
func priceParam(f schema.Field, v reflect.Value, price encoding.TextMarshaler) any {
	count := storedParam(f, v)
	text, err := price.MarshalText()
	if string(text) == fmt.Sprint(count) {
		return count // the type prints no decimals; return an integer, so that Stream.Fill warns about its scale
	}
	_, notNumber := strconv.ParseFloat(string(text), 64)
	if err != nil || notNumber == nil {
		return price
	}
	// A filter cannot parse text such as $101.25, so format the stored integer instead.
	switch steps := count.(type) {
	case int64:
		return string(schema.AppendDecimal(nil, steps, f.Scale))
	case uint64:
		if steps <= math.MaxInt64 {
			return string(schema.AppendDecimal(nil, int64(steps), f.Scale))
		}
	}
	return price
}

// namesNumber reports whether a filter can parse the value's text, such as 12 or "buy", without the dictionary.
func namesNumber(f schema.Field, value encoding.TextMarshaler) bool {
	text, _ := value.MarshalText() // ignore the error: an enum may have no name for this number
	_, isCode := shapes.ParseCode(f.Name, string(text))
	_, err := strconv.ParseFloat(string(text), 64)
	return isCode || err == nil || f.IsTime() || bytes.HasPrefix(text, []byte("0x"))
}

// storedParam converts a named integer, bool or byte array to a plain value, so that its text methods are not used.
func storedParam(f schema.Field, v reflect.Value) any {
	switch {
	case f.IsTime(): // leave the value as it is, so that query.Fill can recognize a time.Duration
		return v.Interface()
	case v.CanInt():
		return v.Int()
	case v.CanUint():
		return v.Uint()
	case v.Kind() == reflect.Bool:
		return v.Bool()
	case isByteArray(v.Type()) && f.Kind.IsID():
		stored := pointerTo(v).Elem().Bytes()
		if f.Kind == schema.UUID {
			return string(f.AppendID(nil, stored))
		}
		return string(bytes.TrimRight(stored, "\x00"))
	}
	return v.Interface()
}

// textParam returns a parameter with the text that a struct would store for v. Like the encoder, it uses MarshalText
// only if the type or its pointer also has UnmarshalText.
func textParam(v reflect.Value) any {
	if v.Kind() == reflect.String && !hasText(v.Type()) {
		return v.String()
	}
	if v.Kind() != reflect.Pointer && hasText(v.Type()) {
		return pointerTo(v).Interface()
	}
	return v.Interface()
}

func pointerTo(v reflect.Value) reflect.Value {
	pointer := reflect.New(v.Type())
	pointer.Elem().Set(v)
	return pointer
}
