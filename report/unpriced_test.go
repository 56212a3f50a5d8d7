package report

import (
	"fmt"
	"strings"
	"testing"
)

// Only the second record lacks a price. The last one traded at 0, as a spread may.
func TestUnpricedExecutions(t *testing.T) {
	j := newNamedJournal(t, "order kind px qty flags", "1 12 100 10", "2 12 0 5 16384", "3 12 90 1 16384", "4 12 0 2")
	for _, c := range []struct {
		name     string
		args     Args
		from, to int
		want     string
		note     string
	}{
		{"candles", Args{"every": "1h", "to": "3"}, 1, 6, "[[100 100 90 90 11]]", "1; " + unpricedLeftOut},
		{"candles", Args{"every": "1h", "from": "2"}, 1, 6, "[[90 90 0 0 3]]", ""},
		{"bars", Args{"ticks": "2", "to": "3"}, 1, 6, "[[100 100 90 90 11]]", "1; " + unpricedLeftOut},
		{"levels", Args{"to": "3"}, 0, 2, "[[0 5] [90 1] [100 10]]", "1; " + unpricedAtZero},
		{"query", Args{"select": "min(px)", "to": "3"}, 0, 1, "[[0]]", "1; " + unpricedAsZero},
		{"query", Args{"select": "min(px)", "where": "px > 0"}, 0, 1, "[[90]]", ""},
		{"query", Args{"select": "sum(qty)"}, 0, 1, "[[18]]", ""},
		{"latest", Args{"by": "kind", "to": "2", "columns": "px"}, 0, 1, "[[0]]", "1; " + unpricedAtZero},
		{"lifecycle", Args{"order": "2"}, 3, 4, "[[0]]", "1; " + unpricedAtZero},
		{"lifecycle", Args{"order": "4"}, 3, 4, "[[0]]", ""},
	} {
		table := j.run(t, c.name, c.args, Options{})
		wantCells(t, table, c.from, c.to, c.want)
		notes := fmt.Sprint(table.Notes)
		if !strings.Contains(notes, c.note) || strings.Contains(notes, "without a price") != (c.note != "") {
			t.Errorf("%s %v: notes %s", c.name, c.args, notes)
		}
	}
}
