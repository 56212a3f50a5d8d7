package dictfile

import "testing"

func TestGrowsWithRecords(t *testing.T) {
	for _, c := range []struct {
		what, field      string
		strings, records uint64
		want             bool
	}{
		{"an ID for each record", "id", 9_000, 9_000, true},
		{"too few to tell", "id", 1_000, 1_000, false},
		{"accounts", "id", 40_000, 100_000, false},
		{"accounts that were loaded first", "id", 80_000, 0, false},
		{"several events for each order", "id", 80_000, 400_000, true},
		{"a field that was added to a long stream", "id", 159_000, 1e9, true},
		{"symbols", "sym", 1e6, 1e6, false},
	} {
		if got := GrowsWithRecords(c.field, c.strings, c.records); got != c.want {
			t.Errorf("%s: %t", c.what, got)
		}
	}
}
