package abi

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// An integer is a parameter that has such a type in the host, so it may be a member of a row.
type integer struct {
	digits string
	size   int // of its type, or 0 if the host has not said
}

func (c *condition) addInteger(value string) error {
	digits, size, hasSize := strings.Cut(value, ":")
	if !codetext.IsDigits(strings.TrimPrefix(digits, "-")) {
		return errors.New("want a whole number")
	}
	bytes, err := strconv.ParseUint(size, 10, 8)
	if hasSize && err != nil {
		return errors.New("want the size of the number's type after the colon")
	}
	c.params = append(c.params, integer{digits, int(bytes)})
	return nil
}

// fill puts parameters into a condition. An integer selects the rows that hold it, or is refused.
func (s *openStream) fill(where string, params []any) (_ string, err error) {
	compared := syntax.ParamFields(where, s.stream.Schema())
	for i := range params {
		n, isInteger := params[i].(integer)
		if !isInteger {
			continue
		}
		params[i] = n.digits
		if i >= len(compared) || len(compared[i]) == 0 {
			continue
		}
		f := s.symbolField(compared[i][0].Name)
		if f == nil {
			if err := s.checkUnits(compared[i], n.digits); err != nil {
				return "", err
			}
			continue
		}
		params[i], err = s.symbolParam(f, n)
		if err != nil {
			return "", err
		}
	}
	return query.Fill(where, params...)
}

// symbolParam returns the string of a symbol. Programs also pass the number 700 for the string "700", so in a field
// with such strings the digits keep that meaning. A symbol of the field's own size could then be either.
func (s *openStream) symbolParam(f *symbolField, n integer) (any, error) {
	digits := n.digits
	symbol, notSymbol := strconv.ParseUint(digits, 10, 64)
	text, unknown := f.text(symbol)
	if notSymbol != nil || unknown != nil || text == digits {
		return digits, nil
	}
	ctx, cancel := s.call()
	defer cancel()
	d, err := s.stream.DictionaryOnDemand(ctx)
	if err != nil {
		return nil, err
	}
	_, isString := d.Number(f.Name, digits)
	isAmbiguous := isString || codetext.IsDigits(text)
	switch {
	case d.Err() != nil:
		return nil, d.Err()
	case isAmbiguous && n.size == f.size:
		return nil, fmt.Errorf("%w: %s has strings of digits, so the parameter %s may be the symbol of %q or "+
			"the string %[3]q: pass the string", ErrArgument, f.Name, digits, text)
	case isAmbiguous:
		s.warnOnce(f.Name + " has strings of digits, so an integer parameter stands for its digits, " +
			"and not for a symbol: pass the string")
		return digits, nil
	case symbol == 0:
		return 0, nil
	}
	return text, nil
}

// checkUnits refuses an integer that a condition would read in another unit than the one that a row's member counts.
func (s *openStream) checkUnits(fields []schema.Member, digits string) error {
	at := slices.IndexFunc(fields, func(m schema.Member) bool { return m.Scale > 0 })
	if at >= 0 && digits != "0" {
		return fmt.Errorf("%w: %s has %d decimals, so the parameter %s has two readings; pass ledger::Scaled with the "+
			"scale %[3]d for a row's value, or 0 for whole units", ErrArgument, fields[at].Name, fields[at].Scale, digits)
	}
	if fields[0].Name != "ts" && !fields[0].IsTime() {
		return nil
	}
	unit := s.stream.Schema().Unit()
	ts, err := query.ParseBound(unit, digits)
	if err == nil && strconv.FormatInt(ts, 10) != digits {
		return fmt.Errorf("%w: %s counts %v, but the parameter %s looks like a Unix time in another unit; pass text "+
			"with the unit, such as 5%[3]v", ErrArgument, fields[0].Name, unit, digits)
	}
	return nil
}

func (s *openStream) warnOnce(text string) {
	if _, warned := s.warned.LoadOrStore(text, true); !warned {
		s.notes.store.add(s.stream.Name() + ": " + text)
	}
}
