package textio

import (
	"fmt"
	"strings"
	"testing"
)

// TestLinesOfSize: a known size changes nothing, also where the text grows in UTF-8.
func TestLinesOfSize(t *testing.T) {
	all := func(l *Lines) string {
		first, err := l.First()
		said := fmt.Sprintln(first, err, string(l.Peek()))
		for err == nil {
			var line string
			line, err = l.Next()
			said += fmt.Sprintln(l.Number(), line, err)
		}
		return said
	}
	for _, start := range []string{"", "\xff\xfe", "\xfe\xff", "\xef\xbb\xbf"} {
		for _, piece := range []string{"a", " ", "\r", "a\r\n", "\x71\x67", "\xd8", "\xff"} {
			for _, count := range []int{1, 5, 16, 101, LineMax / 3, LineMax - 1, LineMax + 1} {
				if count > 101 && piece == "a\r\n" {
					continue // many lines only take time
				}
				input := start + strings.Repeat(piece, count)
				got := all(NewLinesOfSize(strings.NewReader(input), int64(len(input))))
				if want := all(NewLines(strings.NewReader(input))); got != want {
					t.Errorf("%q and %d of %q: %.80q, want %.80q", start, count, piece, got, want)
				}
			}
		}
	}
}
