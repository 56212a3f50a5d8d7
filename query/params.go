package query

import (
	"encoding"
	"encoding/hex"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"example.com/ledger/schema"
)

// Parameters are filled in where the condition is written, so a server of any release can run the result.

// Fill returns a condition in which each ? outside quotes is replaced by the next parameter:
//
//	Fill("client == ? && qty > ?", id, 100)
//	Fill("client in ?", ids)
//
// A parameter is always one value or one list, whatever it contains. It may be a string, a number, a Scaled, a bool,
// a duration, the [16]byte of a UUID, an encoding.TextMarshaler such as a time, or a slice of those. Numbers are in the
// field's own terms, as in the text of a condition. The error is ErrInvalid.
//
// Prefer Stream.Fill of package store, which knows the fields, and so takes every type that a struct can store.
func Fill(condition string, params ...any) (string, error) {
	var out []byte
	var open byte // the quote of the string that is being copied
	used := 0
	for _, c := range []byte(condition) {
		switch {
		case open != 0:
			if c == open {
				open = 0
			}
		case c == '"' || c == '\'':
			open = c
		case c == '?':
			used++
			if used > len(params) {
				continue
			}
			text, err := paramText(params[used-1])
			if err != nil {
				return "", fmt.Errorf("%w: parameter %d: %v", ErrInvalid, used, err)
			}
			out = append(append(out, ' '), text...) // the blanks keep it from joining its neighbours
			c = ' '
		}
		out = append(out, c)
	}
	if used != len(params) {
		return "", fmt.Errorf("%w: the condition takes %d parameters, one for each ? outside quotes, but has got %d",
			ErrInvalid, used, len(params))
	}
	return string(out), nil
}

func paramText(param any) (string, error) {
	list := reflect.ValueOf(param)
	if list.Kind() != reflect.Slice || list.Type().Elem() == reflect.TypeFor[byte]() {
		return valueText(param)
	}
	items := make([]string, list.Len())
	for i := range items {
		var err error
		if items[i], err = valueText(list.Index(i).Interface()); err != nil {
			return "", err
		}
	}
	return "[" + strings.Join(items, ",") + "]", nil
}

func valueText(param any) (string, error) {
	v := reflect.ValueOf(param)
	marshaler, hasText := param.(encoding.TextMarshaler)
	switch {
	case param == nil || v.Kind() == reflect.Pointer && v.IsNil():
	case hasText:
		text, err := marshaler.MarshalText()
		return quoted(string(text)), err
	case v.Kind() == reflect.String:
		return quoted(v.String()), nil
	case v.Type() == reflect.TypeFor[time.Duration]():
		return strconv.FormatInt(v.Int(), 10) + "ns", nil
	case v.Type() == reflect.TypeFor[Scaled]():
		return param.(Scaled).literal()
	case v.Kind() == reflect.Bool && v.Bool():
		return "1", nil
	case v.Kind() == reflect.Bool:
		return "0", nil
	case v.Type() == reflect.TypeFor[[16]byte]():
		id := param.([16]byte)
		return quoted(string(schema.Field{Kind: schema.UUID}.AppendID(nil, id[:]))), nil
	case v.CanInt():
		return strconv.FormatInt(v.Int(), 10), nil
	case v.CanUint():
		return strconv.FormatUint(v.Uint(), 10), nil
	case v.CanFloat() && !math.IsNaN(v.Float()) && !math.IsInf(v.Float(), 0):
		return strconv.FormatFloat(v.Float(), 'f', -1, v.Type().Bits()), nil
	}
	return "", fmt.Errorf("%.40v (%T) is neither a string nor a number", fmt.Sprint(param), param)
}

// quoted returns the literal of a string. Literals have no escapes, so one that fits in no quotes is in hexadecimal.
func quoted(text string) string {
	for _, mark := range []string{`'`, `"`} {
		if !strings.Contains(text, mark) && utf8.ValidString(text) {
			return mark + text + mark
		}
	}
	return "x'" + hex.EncodeToString([]byte(text)) + "'"
}

// Scaled is a parameter that counts steps of 10^-Scale, as a struct's field with that scale does. So
// Scaled{Steps: 10100, Scale: 2} is 101.00, whereas the integer 10100 is 10100.00.
type Scaled struct {
	Steps int64
	Scale uint8 // 0 to schema.ScaleMax
}

// literal has no trailing zeros, so that it suits each field that can hold the value.
func (s Scaled) literal() (string, error) {
	if s.Scale > schema.ScaleMax {
		return "", fmt.Errorf("the scale is %d, and the limit is %d", s.Scale, schema.ScaleMax)
	}
	for s.Scale > 0 && s.Steps%10 == 0 {
		s.Steps /= 10
		s.Scale--
	}
	return string(schema.AppendDecimal(nil, s.Steps, s.Scale)), nil
}
