package report

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/query"
)

// ErrDictionary means that the stream's dictionary could not be read. The error also wraps the
// cause. Raw values and conditions on numbers need no dictionary.
var ErrDictionary = errors.New("cannot read the dictionary")

// ErrUnknownOption means that a request has an option or a parameter that the release which runs it does not know.
var ErrUnknownOption = errors.New("unknown option")

// An ArgumentError is a mistake in a request. It wraps query.ErrInvalid.
type ArgumentError struct {
	Message string `json:"message"`        // names parameters as flags: "--every"
	Text    string `json:"text,omitempty"` // the argument, for a syntax error
	Pos     int    `json:"pos,omitempty"`  // the error's byte offset in Text

	missing string // the field that the stream lacks, if that is the mistake
	unknown bool

	param, cause string // of a syntax error
}

// Is lets errors.Is find ErrUnknownOption.
func (e *ArgumentError) Is(target error) bool { return e.unknown && target == ErrUnknownOption }

// Error returns the message.
func (e *ArgumentError) Error() string { return e.Message }

// Unwrap returns query.ErrInvalid.
func (e *ArgumentError) Unwrap() error { return query.ErrInvalid }

func invalid(format string, args ...any) error {
	return &ArgumentError{Message: fmt.Sprintf(format, args...)}
}

// asInvalid makes the error of another package a mistake in the request.
func asInvalid(err error) error {
	return &ArgumentError{Message: err.Error(), missing: missingField(err)}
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
		message += "; for other aggregates and for SQL, use ledger-sql of the Python package"
	}
	return &ArgumentError{Message: message, Text: syntax.Text, Pos: syntax.Pos, param: name, cause: syntax.Msg}
}

// bare returns an error's message without the prefixes of package query.
func bare(err error) string {
	return wording.Replace(err, "query: ", "", "invalid: ", "")
}

// nameFieldFlag adds to an error about a missing field the flag that selected the field. Packages query and printing
// find such errors, and know no flags. An error that already names a flag is returned as it is.
func (x *execution) nameFieldFlag(params []Param, err error) error {
	bad, ok := errors.AsType[*ArgumentError](err)
	if !ok || bad.missing == "" {
		return err
	}
	for _, p := range params {
		if p.Type != Field && p.Type != Fields {
			continue
		}
		for name := range strings.FieldsFuncSeq(x.args[p.Name], func(r rune) bool { return r == ',' || r == '=' }) {
			if strings.TrimSpace(name) == bad.missing {
				return invalid("--%s: %s", cmp.Or(p.Flag, p.Name), bare(err))
			}
		}
	}
	return err
}

// missingField returns the field whose absence an error of those packages reports, or "".
func missingField(err error) string {
	var e interface{ MissingField() string }
	if errors.As(err, &e) {
		return e.MissingField()
	}
	return ""
}
