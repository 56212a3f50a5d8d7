package abi

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/ledger/internal/base/timemath"
)

// options has a function for each name that a call takes, which sets the value.
type options map[string]func(value string) error

// Only these options may be repeated.
const (
	param    = "param"
	intParam = "int_param"
)

func (o options) parse(list []string) error {
	given := map[string]bool{}
	for i, item := range list {
		name, value, ok := strings.Cut(item, "=")
		switch {
		case !ok: // it is not quoted, because it may be a token
			return fmt.Errorf("%w: option %d is not name=value", ErrArgument, i+1)
		case o[name] == nil:
			return fmt.Errorf("%w: there is no option %.40q; this call takes %s", ErrArgument, name,
				strings.Join(slices.Sorted(maps.Keys(o)), ", "))
		case given[name] && name != param && name != intParam:
			return fmt.Errorf("%w: the option %s is given twice", ErrArgument, name)
		}
		given[name] = true
		if err := o[name](value); err != nil {
			return fmt.Errorf("%w: %.80s: %v", ErrArgument, item, err)
		}
	}
	return nil
}

// into returns the function of an option that is stored in a variable.
func into[T any](variable *T, parse func(string) (T, error)) func(string) error {
	return func(text string) (err error) {
		*variable, err = parse(text)
		return err
	}
}

// optional is parse for a variable that is nil by default.
func optional[T any](parse func(string) (T, error)) func(string) (*T, error) {
	return func(text string) (*T, error) {
		value, err := parse(text)
		return &value, err
	}
}

// either returns the parser of an option with two values. The first is false.
func either(off, on string) func(string) (bool, error) {
	return func(text string) (bool, error) {
		if text != off && text != on {
			return false, fmt.Errorf("want %s or %s", on, off)
		}
		return text == on, nil
	}
}

var flag = either("false", "true")

func verbatim(text string) (string, error) { return text, nil }

func count[T ~uint64 | ~int](text string) (T, error) {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || T(n) < 0 || uint64(T(n)) != n {
		return 0, fmt.Errorf("want a whole number from 0")
	}
	return T(n), nil
}

func timestamp(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("want a whole number in the stream's unit")
	}
	return n, nil
}

func duration(text string) (time.Duration, error) {
	d, err := time.ParseDuration(timemath.ShortUnits(text))
	if err != nil || d < 0 {
		return 0, fmt.Errorf("want a duration such as 250ms")
	}
	return d, nil
}
