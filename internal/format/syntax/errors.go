package syntax

import (
	"errors"
	"fmt"
)

// ErrInvalid is query.ErrInvalid.
var ErrInvalid = errors.New("query: invalid")

// An Error is a problem with a part of a query; Pos is its place in the
// text if there is one.
type Error struct {
	Pos     int
	Msg     string
	Missing string // the field that the stream lacks, if that is the problem
}

// MissingField lets package report find the parameter that has named the field.
func (e *Error) MissingField() string { return e.Missing }

func (e *Error) Error() string { return "query: " + e.Msg }

// Unwrap returns ErrInvalid.
func (e *Error) Unwrap() error { return ErrInvalid }

// BadAt returns an Error.
func BadAt(pos int, format string, args ...any) error {
	return &Error{Pos: pos, Msg: fmt.Sprintf(format, args...)}
}
