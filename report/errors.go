package report

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"example.com/ledger/query"
)

// ErrDictionary means that the stream's dictionary could not be read. The error also wraps the
// cause. Raw values and conditions on numbers need no dictionary.
var ErrDictionary = errors.New("cannot read the dictionary")

// An ArgumentError is a mistake in a request. It wraps query.ErrInvalid.
type ArgumentError struct {
	Message string `json:"message"`        // names parameters as flags: "--every"
	Text    string `json:"text,omitempty"` // the argument, for a syntax error
	Pos     int    `json:"pos,omitempty"`  // the error's byte offset in Text
}

// Error returns the message.
func (e *ArgumentError) Error() string { return e.Message }

// Unwrap returns query.ErrInvalid.
func (e *ArgumentError) Unwrap() error { return query.ErrInvalid }

func invalid(format string, args ...any) error {
	return &ArgumentError{Message: fmt.Sprintf(format, args...)}
}

// inParam attributes an error to a parameter.
func inParam(name string, err error) error {
	syntax, ok := errors.AsType[*query.SyntaxError](err)
	if !ok {
		return invalid("--%s: %s", name, bare(err))
	}
	column, rest := 1+utf8.RuneCountInString(syntax.Text[:syntax.Pos]), syntax.Text[syntax.Pos:]
	message := fmt.Sprintf("--%s: column %d: %s", name, column, syntax.Msg)
	if rest != "" && strings.HasPrefix(syntax.Msg, "expected one of") && !strings.Contains(syntax.Msg, "each record") {
		message += "; for other aggregates export to Parquet, which DuckDB reads"
	}
	return &ArgumentError{Message: message, Text: syntax.Text, Pos: syntax.Pos}
}

// bare returns an error's message without the prefixes of package query.
func bare(err error) string {
	return strings.Replace(strings.Replace(err.Error(), "query: ", "", 1), "invalid: ", "", 1)
}
