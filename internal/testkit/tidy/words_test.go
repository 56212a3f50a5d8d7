package tidy

import (
	"bytes"
	"regexp"
	"testing"
)

// TestWords: an old thing has its usual word. Each of these had crept into names and
// comments as a word of our own for what readers know by the other one.
func TestWords(t *testing.T) {
	instead := map[string]string{
		`tells whether`: "reports whether",
		`says whether`:  "reports whether",
		`anew`:          "again",
		`broom`:         "obsolete files",
		`complaint`:     "inconsistency",
	}
	for word, usual := range instead {
		unusual := regexp.MustCompile(`\b` + word + `\b`)
		sources(t, func(path string, content []byte) {
			if path == "internal/testkit/tidy/words_test.go" || !bytes.Contains(content, []byte(word)) {
				return
			}
			for _, at := range unusual.FindAllIndex(content, -1) {
				t.Errorf("%s:%d: %q: write %q", path, 1+countLines(content[:at[0]]), word, usual)
			}
		})
	}
}
