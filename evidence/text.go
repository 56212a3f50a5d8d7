package evidence

import (
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// InputMax bounds a file of keys or checkpoints, and a proof, in bytes.
const InputMax = 4 << 20

// plainLines undoes what editors, mail and shells do to a text file: a byte order mark, UTF-16, CRLF, and
// space around lines and around the whole.
func plainLines(what string, b []byte) ([]string, error) {
	if len(b) > InputMax {
		return nil, malformed("the %s is larger than %d bytes", what, InputMax)
	}
	b, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), b)
	if err != nil {
		return nil, malformed("the %s is not text: %w", what, err)
	}
	text := strings.TrimSpace(string(b))
	if text == "" {
		return nil, malformed("the %s is empty", what)
	}
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return lines, nil
}
