package store

import (
	"cmp"
	"context"
	"encoding"
	"fmt"
	"reflect"
	"slices"

	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/schema"
)

// Fill replaces each ? in a condition with a parameter, as query.Fill does. Scans call it for ScanRequest.Params. A
// parameter that is compared with one field is converted as an append would convert it for that field. This conversion
// lets a parameter also be an enum, a time.Duration or the bytes of an ID.
//
// An integer other than 0 is refused beside a decimal field, unless the stream's struct has a decimal type there:
// 101 may mean 101.00 or 1.01. Pass a query.Scaled, or a type whose MarshalText prints the number.
func (s *Stream) Fill(ctx context.Context, condition string, params ...any) (string, error) {
	params = slices.Clone(params)
	compared := syntax.ParamFields(condition, s.Schema())
	for i := range min(len(params), len(compared)) {
		var err error
		params[i], err = s.paramFor(ctx, compared[i], params[i])
		if err != nil {
			return "", err
		}
	}
	return query.Fill(condition, params...)
}

// paramFor converts a parameter, which is a value or a list, to suit the fields that it is compared with.
func (s *Stream) paramFor(ctx context.Context, fields []schema.Member, param any) (_ any, err error) {
	var known *bool // caches the result of hasStrings, so that the dictionary is loaded only once
	hasStrings := func() bool {
		if known == nil {
			d, failure := s.DictionaryOnDemand(ctx)
			known, err = new(failure == nil && d.Has(fields[0].Name)), cmp.Or(err, failure)
		}
		return *known
	}
	convert := func(value any) any {
		if len(fields) == 1 {
			value = s.fields.Param(fields[0].Field, s.Schema().Unit(), value, hasStrings)
		}
		if err == nil {
			err = s.checkBareInteger(fields, value)
		}
		return value
	}
	list := reflect.ValueOf(param)
	if list.Kind() != reflect.Slice || list.Type().Elem() == reflect.TypeFor[byte]() {
		param = convert(param)
		return param, err
	}
	values := make([]any, list.Len())
	for i := range values {
		values[i] = convert(list.Index(i).Interface())
	}
	return values, err
}

// checkBareInteger refuses an integer that may be a count of whole units, or a stored value with its decimals.
func (s *Stream) checkBareInteger(fields []schema.Member, value any) error {
	isScaledInteger := func(m schema.Member) bool { return m.Scale > 0 && !s.fields.HasDecimalType(m.Name) }
	at := slices.IndexFunc(fields, isScaledInteger)
	if at < 0 {
		return nil
	}
	v := reflect.ValueOf(value)
	_, hasText := value.(encoding.TextMarshaler)
	isInteger := v.CanInt() || v.CanUint()
	if !isInteger || hasText || v.IsZero() {
		return nil
	}
	return &report.ArgumentError{Message: fmt.Sprintf("%s has %d decimals, so the parameter %v has two readings; pass "+
		"query.Scaled{Steps: n, Scale: %[2]d} for a record's value, or Scale: 0 for whole units",
		fields[at].Name, fields[at].Scale, value)}
}
