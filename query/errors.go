package query

import (
	"errors"
	"fmt"
	"strconv"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/syntax"
)

var (
	// ErrInvalid: the query asks for what can't be: an unknown field, a value that
	// is none, a text that can't be read. Running it again won't help.
	ErrInvalid = syntax.ErrInvalid
	// ErrTooMany: there are more groups, or intervals, than Query.MaxGroups allows.
	ErrTooMany = budget.ErrTooMany
)

// A SyntaxError is the place and the kind of a mistake in a query.s text. It is ErrInvalid.
type SyntaxError struct {
	Text string
	Pos  int // in Text, bytes from 0; len(Text) where something is missing at the end
	Msg  string
}

// Error returns the message with the position, counted from 1 as editors do.
func (e *SyntaxError) Error() string {
	return fmt.Sprintf("query: column %d of %s: %s", e.Pos+1, strconv.Quote(e.Text), e.Msg)
}

// Unwrap returns ErrInvalid.
func (e *SyntaxError) Unwrap() error { return ErrInvalid }

// inText gives an error of a part its text.
func inText(err error, text string) error {
	if p, ok := errors.AsType[*syntax.Error](err); ok {
		return &SyntaxError{Text: text, Pos: p.Pos, Msg: p.Msg}
	}
	return err
}
