package textio

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestLines(t *testing.T) {
	const in = "\xef\xbb\xbf\n \t\r\na\r\n\nb c\nlast"
	for name, r := range map[string]io.Reader{"at once": strings.NewReader(in),
		"by bytes": iotest.OneByteReader(strings.NewReader(in))} {
		l := NewLines(r)
		if first, err := l.First(); first != 'a' || err != nil {
			t.Errorf("%s: the first byte is %q, %v", name, first, err)
		}
		for _, want := range []struct {
			text   string
			number int
		}{{"a", 3}, {"b c", 5}, {"last", 6}} {
			got, err := l.Next()
			if got != want.text || l.Number() != want.number || err != nil {
				t.Errorf("%s: line %d is %q, %v, want %v", name, l.Number(), got, err, want)
			}
		}
		if _, err := l.Next(); err != io.EOF {
			t.Errorf("%s: at the end: %v", name, err)
		}
	}
}

// TestNotText: what can't be read as lines is named for what it is.
func TestNotText(t *testing.T) {
	for in, want := range map[string]string{
		"\xff\xfe\x00\x00a\x00\x00\x00": "binary", // UTF-32
		"PAR1\x15\x04\x15\x00":          "binary",
	} {
		_, err := NewLines(strings.NewReader(in)).First()
		if !errors.Is(err, ErrNotText) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", in, err, want)
		}
	}
	l := NewLines(strings.NewReader("a\n" + strings.Repeat("b", LineMax+1)))
	if _, err := l.Next(); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Next(); !errors.Is(err, ErrTooLong) || l.Number() != 2 {
		t.Errorf("a line of %d bytes: line %d, %v", LineMax+1, l.Number(), err)
	}
}
