package textio

import (
	"cmp"
	"errors"
	"strings"
)

var (
	errBareQuote  = errors.New("a quote inside a cell without quotes")
	errAfterQuote = errors.New("text after a closing quote")
)

// split appends the cells of a row, without the blanks around them. With inside, the text starts within a
// quoted cell; open reports that it ends within one. It continues after an error, so open is always valid.
func split(cells []string, text, delimiter string, inside bool) (_ []string, open bool, err error) {
	blanks := " \t"
	if strings.Contains(delimiter, "\t") {
		blanks = " "
	}
	for more := true; more; inside = false {
		if !inside {
			text, inside = strings.CutPrefix(strings.TrimLeft(text, blanks), `"`)
		}
		var quoted, plain string
		if inside {
			var closed bool
			if quoted, text, closed = cutQuoted(text); !closed {
				return cells, true, err
			}
		}
		plain, text, more = strings.Cut(text, delimiter)
		switch plain = trimBlanks(plain); {
		case inside && plain != "":
			err = errAfterQuote
		case inside:
			plain = quoted
		case strings.IndexByte(plain, '"') >= 0:
			err = cmp.Or(err, errBareQuote)
		}
		cells = append(cells, plain)
	}
	return cells, false, err
}

// splitPlain is split for a line without quotes.
func splitPlain(cells []string, line string, delimiter byte) []string {
	for cell := range strings.SplitSeq(line, string([]byte{delimiter})) {
		cells = append(cells, trimBlanks(cell))
	}
	return cells
}

func trimBlanks(s string) string {
	if s != "" && s[0] > ' ' && s[len(s)-1] > ' ' {
		return s
	}
	for s != "" && (s[0] == ' ' || s[0] == '\t') {
		s = s[1:]
	}
	for s != "" && (s[len(s)-1] == ' ' || s[len(s)-1] == '\t') {
		s = s[:len(s)-1]
	}
	return s
}

// cutQuoted cuts text, which follows an opening quote, at the closing quote.
func cutQuoted(text string) (cell, rest string, closed bool) {
	for i, escaped := 0, false; ; i, escaped = i+2, true {
		n := strings.IndexByte(text[i:], '"')
		if n < 0 {
			return "", "", false
		}
		if i += n; i+1 < len(text) && text[i+1] == '"' {
			continue
		}
		if cell = text[:i]; escaped {
			cell = strings.ReplaceAll(cell, `""`, `"`)
		}
		return cell, text[i+1:], true
	}
}

// filled returns the number of cells without the empty ones at the end.
func filled(cells []string) int {
	n := len(cells)
	for n > 0 && cells[n-1] == "" {
		n--
	}
	return n
}

// Numeric reports whether a row looks like a record: its first cell and most others start with a digit.
func Numeric(cells []string) bool {
	n := 0
	for i, cell := range cells {
		if cell != "" && hasDigit(cell[:1]) {
			n++
		} else if i == 0 {
			return false
		}
	}
	return n > 1 && n*2 > len(cells)
}

func hasDigit(s string) bool {
	for i := range len(s) {
		if s[i]-'0' <= 9 {
			return true
		}
	}
	return false
}
