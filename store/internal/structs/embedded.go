package structs

import (
	"encoding"
	"errors"
	"fmt"
	"reflect"

	"example.com/ledger/schema"
)

// This file handles types that embed another type with text methods. For example, a date type may embed time.Time and
// override MarshalText and UnmarshalText, but inherit an AppendText that writes a different format. Reflection cannot
// tell which methods are inherited, so the text is checked by parsing it back.

// embedsAppender reports whether a type has an embedded field with AppendText.
func embedsAppender(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return false
	}
	appender := reflect.TypeFor[encoding.TextAppender]()
	for f := range t.Fields() {
		if f.Anonymous && (f.Type.Implements(appender) || reflect.PointerTo(f.Type).Implements(appender)) {
			return true
		}
	}
	return false
}

// readableText returns the text from MarshalText or else AppendText, whichever UnmarshalText can parse back. pointer
// must not be nil.
func readableText(pointer reflect.Value) (string, error) {
	text, err := roundTrip(pointer, func(v any) ([]byte, error) { return v.(textual).MarshalText() })
	if _, appends := pointer.Interface().(encoding.TextAppender); !appends || !errors.Is(err, errUnreadable) {
		return text, err
	}
	text, other := roundTrip(pointer, func(v any) ([]byte, error) { return v.(encoding.TextAppender).AppendText(nil) })
	if other != nil {
		return "", err
	}
	return text, nil
}

var errUnreadable = fmt.Errorf("%w: UnmarshalText does not read back the text of MarshalText", schema.ErrRange)

func roundTrip(pointer reflect.Value, write func(v any) ([]byte, error)) (_ string, err error) {
	written, err := write(pointer.Interface())
	text := string(written)
	if err != nil || text == "" {
		return "", err
	}
	defer func() {
		if p := recover(); p != nil { // a method promoted from an embedded nil pointer panics
			err = fmt.Errorf("%w, %.60q: %v", errUnreadable, text, p)
		}
	}()
	read := reflect.New(pointer.Type().Elem()).Interface()
	if err := read.(textual).UnmarshalText(written); err != nil {
		return "", fmt.Errorf("%w, %.60q: %w", errUnreadable, text, err)
	}
	again, err := write(read)
	if err != nil || string(again) != text {
		return "", fmt.Errorf("%w, %.60q", errUnreadable, text)
	}
	return text, nil
}
