package structs

import (
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"
	"unsafe"

	"example.com/ledger/schema"
)

// texts converts values of one type to and from text. It prefers a Converter, then the type's text methods, and then
// the type's JSON methods. A type with none of these must be a string.
type texts struct {
	typ       reflect.Type
	methods   bool // conversion calls a Converter or methods; false for a plain string
	converter *Converter
	json      bool
	number    bool    // the text is a decimal
	needed    bool    // a nil pointer is an error, because the field has no null
	mixed     bool    // the type may inherit only some text methods from an embedded field: see embedded.go
	scratch   *[]byte // the buffer into which texts.get formats text; used only if texts.methods is true
}

func (f field) newTexts(form form) texts {
	t := texts{typ: f.typ, converter: f.converter, json: hasJSON(f.typ), number: form == decimal}
	t.methods = t.converter != nil || t.json || hasText(f.typ)
	t.mixed = hasText(f.typ) && embedsAppender(f.typ)
	t.needed = t.number && f.null == "" && !f.holdsTime()
	return t
}

type jsonValue interface {
	json.Marshaler
	json.Unmarshaler
}

// hasJSON reports whether t is a struct that has JSON methods but no text methods. Only structs qualify, because the
// JSON methods of an integer type may convert through a float and lose digits.
func hasJSON(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && !hasText(t) && reflect.PointerTo(t).Implements(reflect.TypeFor[jsonValue]())
}

// get returns the text of a value, which is valid until the next call.
func (t *texts) get(value unsafe.Pointer) (string, error) {
	if !t.methods {
		return *(*string)(value), nil
	}
	return t.marshal(value)
}

func (t *texts) marshal(value unsafe.Pointer) (string, error) {
	if t.converter != nil {
		return t.converter.format(value), nil
	}
	v := reflect.NewAt(t.typ, value)
	if t.typ.Kind() == reflect.Pointer {
		v = v.Elem()
	}
	switch {
	case v.IsNil() && t.needed:
		return "", fmt.Errorf("%w: it is nil, so the tag needs the value to store for that, such as null=min",
			schema.ErrRange)
	case v.IsNil():
		return "", nil
	case t.json:
		return textOfJSON(v.Interface().(jsonValue))
	case t.mixed:
		return readableText(v)
	}
	var text []byte
	var err error
	if appender, ok := v.Interface().(encoding.TextAppender); ok {
		text, err = appender.AppendText((*t.scratch)[:0])
		*t.scratch = text
	} else {
		text, err = v.Interface().(textual).MarshalText()
	}
	return unsafe.String(unsafe.SliceData(text), len(text)), err
}

// textOfJSON returns the content of a string, the digits of a number, or "" for null.
func textOfJSON(v jsonValue) (string, error) {
	data, err := v.MarshalJSON()
	text := strings.TrimSpace(string(data))
	switch {
	case err != nil || text == "null":
		return "", err
	case strings.HasPrefix(text, `"`):
		err = json.Unmarshal(data, &text)
		return text, err
	case strings.HasPrefix(text, "{") || strings.HasPrefix(text, "["):
		return "", fmt.Errorf("%w: its JSON, %.40s, is neither a string nor a number; store its fields, or use "+
			"store.Convert", schema.ErrRange, text)
	}
	return text, nil
}

// set parses text into the zeroed value. Empty text leaves the value zero, because few types can parse empty text.
func (t *texts) set(value unsafe.Pointer, text string) error {
	if !t.methods {
		*(*string)(value) = text
		return nil
	}
	if text == "" {
		return nil
	}
	v := reflect.NewAt(t.typ, value)
	if t.typ.Kind() == reflect.Pointer && t.converter == nil {
		v = v.Elem()
		v.Set(reflect.New(t.typ.Elem()))
	}
	err := t.unmarshal(v, text)
	// A type may fail to parse the text of its own zero value, such as the date 0000-00-00, so accept that text too.
	if err == nil || t.setPaddedTime(v, text) || t.isTextOfZero(v, text) {
		return nil
	}
	return err
}

// setPaddedTime retries parsing a time with trailing zeros added to its fraction, for types whose layout, such as
// 15:04:05.000, requires them. It reports whether parsing succeeded.
func (t *texts) setPaddedTime(pointer reflect.Value, text string) bool {
	read, err := time.Parse(time.RFC3339, text)
	for digits := 1; err == nil && digits <= 9; digits++ {
		layout := "2006-01-02T15:04:05." + strings.Repeat("0", digits) + "Z07:00"
		isExact := int64(read.Nanosecond())%powerOfTen(uint8(9-digits)) == 0
		pointer.Elem().SetZero()
		if isExact && t.unmarshal(pointer, read.Format(layout)) == nil {
			return true
		}
	}
	return false
}

func (t *texts) unmarshal(pointer reflect.Value, text string) error {
	switch {
	case t.converter != nil:
		return t.converter.parse(pointer.UnsafePointer(), text)
	case !t.json:
		return pointer.Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(text))
	}
	// The record does not say whether the type's JSON was quoted, so try the likelier form first.
	quoted, _ := json.Marshal(text) // marshalling a string cannot fail
	forms := [2][]byte{quoted, []byte(text)}
	if t.number {
		forms = [2][]byte{[]byte(text), quoted}
	}
	err := pointer.Interface().(jsonValue).UnmarshalJSON(forms[0])
	if err == nil || !json.Valid(forms[1]) {
		return err
	}
	pointer.Elem().SetZero()
	if pointer.Interface().(jsonValue).UnmarshalJSON(forms[1]) == nil {
		return nil
	}
	return err
}

// isTextOfZero zeroes the value at pointer, and reports whether text is the text of that zero value.
func (t *texts) isTextOfZero(pointer reflect.Value, text string) bool {
	pointer.Elem().SetZero()
	inner := *t
	inner.typ = pointer.Type().Elem()
	return inner.zeroText() == text
}

// zeroText returns the text of the zero value, or "" if it has none.
func (t *texts) zeroText() string {
	text, _ := t.textOf(reflect.New(t.typ))
	return text
}

// textOf is like texts.get, but turns a panic into an error. It is for synthetic values, such as the zero value, that
// the type's methods may not expect.
func (t *texts) textOf(pointer reflect.Value) (text string, err error) {
	defer func() {
		if p := recover(); p != nil {
			text, err = "", fmt.Errorf("%w: %v", schema.ErrRange, p)
		}
	}()
	own := *t
	own.scratch = new([]byte)
	return own.get(pointer.UnsafePointer())
}

// readBack parses text as a scan would, and returns the text of the resulting value.
func (t *texts) readBack(text string) (again string, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
		}
	}()
	read := reflect.New(t.typ)
	if err := t.set(read.UnsafePointer(), text); err != nil {
		return "", err
	}
	return t.textOf(read)
}

// checkReadable refuses a new dictionary string that the type cannot parse, because every later scan would fail on it.
func (t *texts) checkReadable(text string) error {
	if !t.methods {
		return nil
	}
	if _, err := t.readBack(text); err != nil && !errors.Is(err, errUnreadable) {
		return fmt.Errorf("%w: %v cannot read its own text %.60q back: %w", schema.ErrRange, t.typ, text, err)
	}
	return nil
}
