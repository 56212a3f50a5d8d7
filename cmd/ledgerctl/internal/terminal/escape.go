package terminal

import (
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Escaping returns a writer that spells out what a terminal would act on, except line feeds and tabs:
// control characters and marks that reorder text as \u001b, invalid bytes as \xff. Each write must end
// with a whole character.
func Escaping(w io.Writer) io.Writer { return escaping{w} }

// Direct returns the writer below a result of Escaping, for the program's own escape sequences.
func Direct(w io.Writer) io.Writer {
	if e, ok := w.(escaping); ok {
		return e.w
	}
	return w
}

// OneLine spells out line feeds and tabs, which Escaping passes on.
func OneLine(s string) string { return lineEscapes.Replace(s) }

var lineEscapes = strings.NewReplacer("\n", `\u000a`, "\t", `\u0009`)

type escaping struct{ w io.Writer }

func (e escaping) Write(p []byte) (int, error) {
	out := make([]byte, 0, len(p))
	for rest := p; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		switch {
		case r == utf8.RuneError && size == 1:
			out = fmt.Appendf(out, `\x%02x`, rest[0])
		case unicode.IsControl(r) && r != '\n' && r != '\t', unicode.Is(unicode.Bidi_Control, r):
			out = fmt.Appendf(out, `\u%04x`, r)
		default:
			out = append(out, rest[:size]...)
		}
		rest = rest[size:]
	}
	if _, err := e.w.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}
