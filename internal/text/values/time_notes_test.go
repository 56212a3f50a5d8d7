package values

import (
	"strings"
	"testing"

	"example.com/ledger/schema"
)

func TestDistantDateInTheStreamsUnitIsNoted(t *testing.T) {
	for _, c := range []struct {
		field, column string
		want          int
	}{
		{"ts", "4102444800000", 1},
		{"ts", "5 34200000000", 0},
		{"end_ts", "4102444800000 4102444800001", 1},
		{"end_ts", "5 4102444800", 1},
		{"end_ts", "1791815400000 253402300799000", 1},
		{"end_ts", "1791815400000 4102444800000", 0},
		{"end_ts", "0 253402300799000ms 4102444800000000", 0},
	} {
		var notes []string
		rules := Rules{Note: func(text string) { notes = append(notes, text) }}
		clock, err := NewLiveClock(c.field, schema.Microsecond, rules)
		if err != nil {
			t.Fatal(err)
		}
		for text := range strings.FieldsSeq(c.column) {
			if _, err := clock.Parse(text, ""); err != nil {
				t.Errorf("%s %s: %v", c.field, text, err)
			}
		}
		if len(notes) != c.want {
			t.Errorf("%s %s: got %q, want %d notes", c.field, c.column, notes, c.want)
		}
	}
}
