package syntax

import (
	"encoding/hex"
	"strconv"
	"strings"
	"time"
)

// A Kind is the kind of a Token.
type Kind uint8

// The kinds. End follows the last token of a text.
const (
	End    Kind = iota
	Word        // a name or a keyword
	Value       // a number, or a time without quotes
	String      // text in quotes; text is without them
	Sign        // an operator, a bracket, a comma
)

// A Token is a word, a value, a string or a sign.
type Token struct {
	Kind Kind
	Text string
	Pos  int // bytes
}

// signs are tried in order: longer ones first.
var signs = []string{"&&", "||", "==", "!=", "<>", "<=", ">=", "<", ">", "=", "!", "(", ")", "[", "]", ",",
	"*", "/", "%", "+", "-", "&", "|"}

// Lex cuts text into tokens; the last is End.
func Lex(text string) ([]Token, error) {
	out := make([]Token, 0, 2*strings.Count(text, ",")+8) // a list would grow it many times
	for i := 0; i < len(text); {
		c := text[i]
		switch {
		case c == ' ' || c == '\t' || c == '\n' || c == '\r':
			i++
		case strings.HasPrefix(text[i:], "x'"):
			digits, _, closed := strings.Cut(text[i+2:], "'")
			decoded, err := hex.DecodeString(digits)
			if err != nil || !closed {
				return nil, BadAt(i, "x'…' takes the bytes of a string as pairs of hexadecimal digits")
			}
			out = append(out, Token{String, string(decoded), i})
			i += len(digits) + len("x''")
		case c == '?':
			return nil, BadAt(i, `"?" has no meaning here without a parameter`)
		case IsLetter(c):
			j := i
			for j < len(text) && (IsLetter(text[j]) || IsDigit(text[j]) || text[j] == '.') {
				j++
			}
			out = append(out, Token{Word, text[i:j], i})
			i = j
		case IsDigit(c) || (c == '-' || c == '+') && i+1 < len(text) && IsDigit(text[i+1]):
			j, inside := i+1, ".:\xc2\xb5"
			if StartsWithDate(text[i:]) || StartsWithDate(text[j:]) && !IsDigit(c) {
				inside += "+-"
			}
			for j < len(text) && (IsLetter(text[j]) || IsDigit(text[j]) ||
				strings.IndexByte(inside, text[j]) >= 0 || j-i == len(time.DateOnly) && startsWithClock(text[i:])) {
				j++
			}
			out = append(out, Token{Value, text[i:j], i})
			i = j
		case c == '\'' || c == '"':
			n := strings.IndexByte(text[i+1:], c)
			if n < 0 {
				return nil, BadAt(i, "the quote is not closed")
			}
			out = append(out, Token{String, text[i+1 : i+1+n], i})
			i += n + 2
		default:
			s := sign(text[i:])
			if s == "" {
				return nil, BadAt(i, "%s has no meaning here", strconv.Quote(firstRune(text[i:])))
			}
			out = append(out, Token{Sign, s, i})
			i += len(s)
		}
	}
	return append(out, Token{End, "", len(text)}), nil
}

// StartsWithDate also accepts malformed dates, so that 2026-1-5 is an error and not a difference.
func StartsWithDate(s string) bool { return len(s) >= 6 && HasForm(s[:6], "0000-0") }

// startsWithClock reports whether a date is followed by a space and a time of day.
func startsWithClock(s string) bool {
	const form = "0000-00-00 00:"
	return HasForm(s[:min(len(s), len(form))], form)
}

func sign(s string) string {
	for _, x := range signs {
		if strings.HasPrefix(s, x) {
			return x
		}
	}
	return ""
}

func firstRune(s string) string {
	for i := range s {
		if i > 0 {
			return s[:i]
		}
	}
	return s
}

// IsLetter reports whether a name can begin with c.
func IsLetter(c byte) bool { return c == '_' || c|0x20 >= 'a' && c|0x20 <= 'z' }

// IsDigit reports whether c is a decimal digit.
func IsDigit(c byte) bool { return c >= '0' && c <= '9' }

// Is reports whether t is a sign.
func (t Token) Is(sign string) bool { return t.Kind == Sign && t.Text == sign }

// IsWord reports whether t is a keyword, in capitals or not.
func (t Token) IsWord(w string) bool { return t.Kind == Word && strings.EqualFold(t.Text, w) }

// String returns t for a message.
func (t Token) String() string {
	switch t.Kind {
	case End:
		return "the end"
	case String:
		return "'" + t.Text + "'"
	}
	return strconv.Quote(t.Text)
}

// HasForm reports whether s is form with any digits in place of the zeros.
func HasForm(s, form string) bool {
	if len(s) != len(form) {
		return false
	}
	for i := range len(s) {
		if IsDigit(s[i]) != (form[i] == '0') || !IsDigit(s[i]) && s[i] != form[i] {
			return false
		}
	}
	return true
}

// EndIn returns the position after a token of text.
func (t Token) EndIn(text string) int {
	switch {
	case t.Kind != String:
		return t.Pos + len(t.Text)
	case text[t.Pos] == 'x':
		return t.Pos + len("x''") + 2*len(t.Text)
	}
	return t.Pos + len("''") + len(t.Text)
}
