package report

import (
	"errors"
	"strings"

	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/query"
)

// WithTypedColumn makes the column of a syntax error count in the argument as it was given, which argument returns by
// its name. The parser gets a condition whose times are written in full, so this is for a caller that does not show
// ArgumentError.Text. Other errors are returned as they are.
func WithTypedColumn(err error, argument func(name string) string) error {
	bad, ok := errors.AsType[*ArgumentError](err)
	if !ok || bad.param == "" {
		return err
	}
	typed := argument(strings.ReplaceAll(bad.param, "-", "_")) // an error has the name of the flag
	if typed == "" || typed == bad.Text {
		return err
	}
	pos, ok := typedPosition(typed, bad.Text, bad.Pos)
	if !ok {
		return err
	}
	return inParam(bad.param, &query.SyntaxError{Text: typed, Pos: pos, Msg: bad.cause})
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
