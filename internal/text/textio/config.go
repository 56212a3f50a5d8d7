package textio

import (
	"fmt"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"example.com/ledger/internal/base/lazyregexp"
)

// Decode returns the text of a small file. A byte order mark selects UTF-8 or UTF-16 and is
// removed; without one the bytes are unchanged. A NUL is ErrNotText.
func Decode(content []byte) (string, error) {
	text, _, err := transform.String(unicode.BOMOverride(transform.Nop), string(content))
	if err != nil || strings.ContainsRune(text, 0) {
		return "", fmt.Errorf("%w: save the file as UTF-8", ErrNotText)
	}
	return text, nil
}

var (
	lineEnd = lazyregexp.New(`\r\n|[\n\r\v\f\x{85}\x{2028}\x{2029}]`)
	comment = lazyregexp.New(`(^|[\s\p{Z}])#.*`)
)

// ConfigLines returns the lines of a configuration file without comments and surrounding white
// space. Line n is at index n-1, so some are empty. A comment starts with a # at the start of a line
// or after white space. Every kind of line end is accepted. See Decode for encodings and errors.
func ConfigLines(content []byte) ([]string, error) {
	text, err := Decode(content)
	if err != nil {
		return nil, err
	}
	lines := lineEnd.Split(text, -1)
	for i, line := range lines {
		lines[i] = strings.TrimSpace(comment.ReplaceAllString(line, ""))
	}
	return lines, nil
}
