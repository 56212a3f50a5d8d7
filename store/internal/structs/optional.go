package structs

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"example.com/ledger/schema"
)

// A record has no null bitmap, so one stored value is reserved to mean "absent". For a number, the tag's null option
// gives that value. For a time or a text, it is all zeros. Encoding refuses a real value that equals the reserved one.

// A wrapper describes how a Go field represents an absent value: as a nil pointer, or with a Valid flag.
type wrapper struct {
	kind             wrapperKind
	valueAt, validAt uintptr // the offsets of the value and of Valid in a struct like sql.NullString
}

type wrapperKind uint8

const (
	nilPointer wrapperKind = iota + 1
	validFlag
)

// validFields returns the two fields of a struct like sql.NullString.
func validFields(t reflect.Type) (value, valid reflect.StructField, ok bool) {
	if t.Kind() != reflect.Struct || t.NumField() != 2 {
		return value, valid, false
	}
	value, valid = t.Field(0), t.Field(1)
	if value.Name == "Valid" {
		value, valid = valid, value
	}
	return value, valid, valid.Name == "Valid" && valid.Type.Kind() == reflect.Bool && value.IsExported()
}

// unwrapped returns f with its pointer or sql.Null wrapper removed from the type, and with any time type replaced by
// time.Time. A type that is stored through its own text methods is left as it is; empty text then means absent.
func (f field) unwrapped() field {
	if f.converter != nil || (hasText(f.typ) && f.tagsText()) {
		return f
	}
	if value, valid, ok := validFields(f.typ); ok {
		f.typ, f.wrapper = value.Type, wrapper{validFlag, value.Offset, valid.Offset}
	} else if f.typ.Kind() == reflect.Pointer {
		f.typ, f.wrapper = f.typ.Elem(), wrapper{kind: nilPointer}
	}
	if isTime(f.typ) && !f.tagsText() {
		f.typ = timeType
	}
	return f
}

// isOptional reports whether the Go field can represent an absent value, as distinct from a zero value.
func (f field) isOptional(form form) bool {
	if f.wrapper.kind != 0 {
		return true
	}
	hasNull := f.null != "" || (f.holdsTime() && f.Name != "ts")
	texts := f.newTexts(form)
	return form == decimal && hasNull && texts.zeroText() == ""
}

// present returns a pointer to the value inside the wrapper, or nil if the value is absent.
func (w wrapper) present(field unsafe.Pointer) unsafe.Pointer {
	switch {
	case w.kind == nilPointer:
		return *(*unsafe.Pointer)(field)
	case w.kind == validFlag && !*(*bool)(unsafe.Add(field, w.validAt)):
		return nil
	}
	return unsafe.Add(field, w.valueAt)
}

// makePresent marks a zeroed wrapper as present, with a zero value of type t, and returns a pointer to that value.
func (w wrapper) makePresent(field unsafe.Pointer, t reflect.Type) unsafe.Pointer {
	switch w.kind {
	case nilPointer:
		*(*unsafe.Pointer)(field) = reflect.New(t).UnsafePointer()
	case validFlag:
		*(*bool)(unsafe.Add(field, w.validAt)) = true
	}
	return w.present(field)
}

// errEmpty is returned by encodeValue for empty text in an optional column.
var errEmpty = fmt.Errorf("%w: it is present but empty, and would read back as absent", schema.ErrRange)

// putPointed encodes *int64 or *float64 values from index i on. It returns the first index that needs the slow path.
func (c *column) putPointed(to, from Values, i int) int {
	for ; i < from.n; i++ {
		pointer := *(*unsafe.Pointer)(from.at(i))
		if pointer == nil {
			*(*int64)(to.at(i)) = c.nullBits
			continue
		}
		v, isKnown := *(*int64)(pointer), true
		if c.form == floating {
			v, isKnown = c.stepsOf(*(*float64)(pointer))
		}
		if !isKnown || v == c.nullBits {
			break
		}
		*(*int64)(to.at(i)) = v
	}
	return i
}

// setPointed decodes values into *int64 or *float64 fields. The values share small allocations, as decoded IDs do.
func (c *column) setPointed(to, from Values) {
	const together = sharedIDBytes / wordSize
	null := c.nullBits
	for i := 0; i < from.n; {
		if *(*int64)(from.at(i)) == null {
			i++
			continue
		}
		words := make([]int64, min(together, from.n-i))
		for k := range words {
			if v := *(*int64)(from.at(i + k)); v != null {
				words[k] = v
				*(**int64)(to.at(i + k)) = &words[k]
			}
		}
		if c.form == floating {
			c.setFloats(ValuesOf(words), ValuesOf(words))
		}
		i += len(words)
	}
}

func (c *Codec) encodeOptional(column *column, stored []byte, field unsafe.Pointer, unknown *unknownStrings) error {
	value := column.wrapper.present(field)
	if value == nil {
		return c.putAbsent(column, stored)
	}
	err := c.encodeValue(column, stored, value, unknown)
	switch {
	case err != nil && column.wrapper.kind == 0 && errors.Is(err, errEmpty):
		return c.putAbsent(column, stored)
	case err != nil && column.omitEmpty && errors.Is(err, errEmpty):
		return c.putAbsent(column, stored)
	case err != nil || column.form == dictText || !column.isAbsent(stored):
		return err
	case column.omitEmpty && column.form != decimal:
		return nil
	case column.Kind.IsID() || column.holdsTime():
		return fmt.Errorf("%w: it is present but zero, and would read back as absent", schema.ErrRange)
	}
	remedy := "choose another"
	if usual := suggestedNull(column.Kind); usual != column.null {
		remedy += ", such as null=" + usual
	}
	return fmt.Errorf("%w: %s is the field's null, and would read back as absent; %s",
		schema.ErrRange, column.AppendValue(nil, column.nullBits), remedy)
}

func (c *Codec) putAbsent(column *column, stored []byte) error {
	if column.Name == "ts" {
		return c.putTime(column, stored, time.Time{})
	}
	if !column.Kind.IsID() {
		putInteger(stored, column.nullBits)
	}
	return nil
}

func (c *column) isAbsent(stored []byte) bool {
	if c.Kind.IsID() {
		return !slices.ContainsFunc(stored, func(b byte) bool { return b != 0 })
	}
	return c.Name != "ts" && c.Kind.Int(stored) == c.nullBits
}

// decodeOptional is like decode, for a column whose values may be absent.
func (c *Codec) decodeOptional(column *column, to, from Values) (int, error) {
	if column.pointsToWord {
		column.setPointed(to, from)
		return 0, nil
	}
	for i := range from.n {
		if column.isAbsent(from.bytes(i, column.size)) {
			continue
		}
		value := column.wrapper.makePresent(to.at(i), column.typ)
		if _, err := c.decode(column, Values{first: value, n: 1}, Values{first: from.at(i), n: 1}); err != nil {
			return i, err
		}
	}
	return 0, nil
}

// decodeBesideNulls is like decode, for a stored field that may be null although its Go field cannot hold a null.
//
// A plain string gets "". Other types get zero if the null is stored as 0. Otherwise a float gets NaN, and a decimal
// type causes an error.
func (c *Codec) decodeBesideNulls(column *column, to, from Values) (int, error) {
	if failed, err := c.decode(column, to, from); err != nil {
		return failed, err
	}
	for i := range from.n {
		if !column.isAbsent(from.bytes(i, column.size)) {
			continue
		}
		switch value := reflect.NewAt(column.typ, to.at(i)).Elem(); {
		case column.form == decimal && !column.texts.methods:
			value.SetZero()
		case column.nullBits == 0:
		case column.form == floating:
			value.SetFloat(math.NaN())
		default:
			return i, errNull(string(column.AppendValue(nil, column.nullBits)))
		}
	}
	return 0, nil
}

func errNull(null string) error {
	return fmt.Errorf("%w: the value is null, so the field must be a pointer with the tag null=%s", schema.ErrRange, null)
}
