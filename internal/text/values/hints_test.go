package values

import (
	"strings"
	"testing"
)

func TestHintsKeepTheMeaning(t *testing.T) {
	for _, text := range []string{"110'165", "110’165", "110 165", "110-165", "110'16+", "$110'165", "450'6", "-0'075",
		"110 16/32", "1 1/2", "5%", "1,5%", "1:30", "50¢", "$5M", "1,2,3", "5 MIO", "5 CR", "1,5k"} {
		if hint := (Numbers{}).hint(text); strings.Contains(hint, "--") {
			t.Errorf("%s: %s", text, hint)
		}
	}
	for text, want := range map[string]string{
		"1,234":     "--decimal , or --thousands ,",
		"1,5":       "give --decimal ,",
		"1,234.5":   "give --thousands ,",
		"1.234,5":   "give --decimal , --thousands .",
		"1'234.50":  `give --thousands "'"`,
		"1 234,50":  `give --decimal , --thousands " "`,
		"$1,234.50": "--currency allows a currency symbol",
		"5 USD":     "--currency allows a currency symbol",
		"1e401":     "400 in either direction",
	} {
		if hint := (Numbers{}).hint(text); !strings.HasSuffix(hint, want) {
			t.Errorf("%s: %q, want %q", text, hint, want)
		}
	}
}
