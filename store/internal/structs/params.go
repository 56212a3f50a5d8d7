package structs

import (
	"bytes"
	"encoding"
	"reflect"
	"strconv"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Param returns the parameter of query.Fill that matches the records in which a struct has stored value in the field
// f. s is the struct that the stream is bound to, or nil. hasStrings reports whether f holds dictionary codes.
func (s *Struct) Param(f schema.Field, value any, hasStrings func() bool) any {
	v := reflect.ValueOf(value)
	if !v.IsValid() || f.Name == "ts" {
		return value
	}
	if t, ok := value.(time.Time); ok && t.IsZero() && f.IsTime() {
		return 0
	}
	if s != nil {
		if own := s.field(f.Name); own != nil && own.typ == v.Type() {
			_, form, _ := own.stored() // binding has checked it
			if form <= integer {
				return storedParam(f, v)
			}
			return textParam(v)
		}
	}
	marshaler, marshals := value.(encoding.TextMarshaler)
	if !marshals {
		return storedParam(f, v)
	}
	plainInteger := f.Scale == 0 && !f.Kind.IsID()
	if integerKind(v.Type()) != 0 && plainInteger && !namesNumber(f, marshaler) && !hasStrings() {
		return storedParam(f, v)
	}
	return value
}

// namesNumber reports whether a condition understands a value's text without a dictionary.
func namesNumber(f schema.Field, value encoding.TextMarshaler) bool {
	text, _ := value.MarshalText() // an enum need not have a name for each number
	_, isCode := shapes.ParseCode(f.Name, string(text))
	_, err := strconv.ParseFloat(string(text), 64)
	return isCode || err == nil || f.IsTime() || bytes.HasPrefix(text, []byte("0x"))
}

// storedParam strips an integer or an array of its methods.
func storedParam(f schema.Field, v reflect.Value) any {
	switch {
	case f.IsTime(): // a duration stays one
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

// textParam also gives a value the text methods of its pointer.
func textParam(v reflect.Value) any {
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
