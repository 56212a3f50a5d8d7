package report

import (
	"errors"
	"testing"

	"example.com/ledger/query"
)

// Only the second record lacks a price. The last one traded at 0, as a spread may.
func TestUnpricedExecutions(t *testing.T) {
	j := newNamedJournal(t, "order kind px qty flags", "1 12 100 10", "2 12 0 5 16384", "3 12 90 1 16384", "4 12 0 2")
	for _, c := range []struct {
		name     string
		args     Args
		from, to int
		want     string
	}{
		{"candles", Args{"every": "1h", "to": "3", "partial": "1"}, 1, 6, "[[    ]]"},
		{"candles", Args{"every": "1h", "to": "3", "where": "px != 0"}, 1, 6, "[[100 100 90 90 11]]"},
		{"candles", Args{"every": "1h", "from": "2"}, 1, 6, "[[90 90 0 0 3]]"},
		{"bars", Args{"ticks": "2", "to": "3", "partial": "1"}, 1, 6, "[[    ]]"},
		{"levels", Args{"to": "3", "partial": "1"}, 0, 2, "[[0 ] [90 ] [100 ]]"},
		{"query", Args{"select": "min(px), sum(qty)", "to": "3"}, 0, 2, "[[90 16]]"},
		{"query", Args{"select": "min(px)", "from": "2"}, 0, 1, "[[0]]"},
		{"query", Args{"select": "sum(qty)"}, 0, 1, "[[18]]"},
	} {
		wantCells(t, j.run(t, c.name, c.args, Options{}), c.from, c.to, c.want)
	}
	err := Run(t.Context(), j, Request{"query", Args{"select": "min(px)"}}, new(Table), Options{})
	if !errors.Is(err, query.ErrInvalid) {
		t.Errorf("a 0 that is both a price and none: %v", err)
	}
}
