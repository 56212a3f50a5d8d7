package digits

import (
	"strconv"
	"strings"
	"testing"
)

func FuzzParse(f *testing.F) {
	for _, text := range []string{"", "0", "12345678", "99999999999999999", "1234567:9", "1234567/9", "12345678.9"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text = text[:min(len(text), 17)]
		digits := text[:len(text)-len(strings.TrimLeft(text, "0123456789"))]
		if v, count := Parse(7, text); count != len(digits) || strconv.FormatInt(v, 10) != "7"+digits {
			t.Errorf("%q gives %d and %d digits", text, v, count)
		}
	})
}
