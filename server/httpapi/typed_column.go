package httpapi

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"unicode/utf8"

	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/report"
)

// withTypedColumn makes the column of a syntax error count in the parameter that the client has sent. The parser gets
// a condition whose times are written in full, and a client never sees that text.
func withTypedColumn(err error, params url.Values) error {
	bad, ok := errors.AsType[*report.ArgumentError](err)
	if !ok || bad.Text == "" {
		return err
	}
	flag, rest, hasColumn := strings.Cut(bad.Message, ": column ")
	typed := params.Get(strings.ReplaceAll(strings.TrimPrefix(flag, "--"), "-", "_"))
	if !hasColumn || typed == "" || typed == bad.Text {
		return err
	}
	pos, ok := typedPosition(typed, bad.Text, bad.Pos)
	if !ok {
		return err
	}
	_, cause, _ := strings.Cut(rest, ": ")
	message := fmt.Sprintf("%s: column %d: %s", flag, 1+utf8.RuneCountInString(typed[:pos]), cause)
	return &report.ArgumentError{Message: message, Text: typed, Pos: pos}
}

// typedPosition returns where in typed the token begins that parsed has at pos. The texts have the same tokens, except
// that one token of parsed may stand for several, as a time does for now - 1h.
func typedPosition(typed, parsed string, pos int) (int, bool) {
	done := syntax.TakeTurn(parsed)
	defer done()
	own, ownErr := syntax.Lex(typed)
	full, fullErr := syntax.Lex(parsed)
	if ownErr != nil || fullErr != nil {
		return 0, false
	}
	isSame := func(a, b syntax.Token) bool { return a.Kind == b.Kind && a.Text == b.Text }
	for ; len(own) > 0; full = full[1:] {
		if len(full) == 1 || full[1].Pos > pos {
			return own[0].Pos, true
		}
		isReplaced := !isSame(own[0], full[0])
		own = own[1:]
		for isReplaced && len(own) > 0 && !isSame(own[0], full[1]) {
			own = own[1:]
		}
	}
	return 0, false
}
