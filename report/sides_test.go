package report

import (
	"context"
	"strings"
	"testing"
)

func TestOwnSideCodesAreRefused(t *testing.T) {
	// 1 buys and 2 sells. The last record is a cancel whose side was never set.
	j := newNamedJournal(t, "kind order taker_acct px qty side", "1 1 7 10 100 1", "1 2 7 11 30 2", "3 1 7 0 0 0")
	for _, r := range []Request{
		{"positions", Args{"role": "kind="}},
		{"positions", Args{"where": "kind == 1 && side in [1, 2]"}},
		{"levels", Args{"sides": "true", "role": "kind="}},
		{"book", nil},
		{"book", Args{"quotes": "true"}},
	} {
		err := Run(t.Context(), j, r, new(Table), Options{})
		if err == nil || !strings.Contains(err.Error(), "1 may not mean sell") {
			t.Errorf("%v: %v", r, err)
		}
	}
	wantCells(t, j.run(t, "positions", Args{"where": "side in [0, 1]", "role": "kind="}, Options{}), 1, 2, "[[-100]]")
}

func TestUnknownSideEmptiesItsPosition(t *testing.T) {
	j := newNamedJournal(t, "taker_acct px qty side", "7 10 100 1", "7 10 30 2", "8 10 5 0")
	wantCells(t, j.run(t, "positions", Args{"partial": "true"}, Options{}), 0, 2, "[[7 ] [8 5]]")
}

func TestFillsNameOrdersByIDOrSequenceNumber(t *testing.T) {
	// Each order's ID is its sequence number plus one.
	orders := newNamedJournal(t, "order px qty side sym", "1 9 9 0 1", "2 9 9 1 1", "3 9 9 0 1", "4 9 9 1 2", "5 9 9 0 2")
	for _, rows := range [][]string{{"3 2 9 4 0 1", "5 4 9 6 0 2"}, {"2 1 9 4 0 1", "4 3 9 6 0 2"}} {
		fills := newNamedJournal(t, "taker maker px qty side sym", rows...)
		o := Options{Open: func(context.Context, string) (Source, error) { return fills, nil }}
		for id, want := range map[string]string{"1": "0", "2": "4", "3": "4", "4": "6", "5": "6"} {
			table := orders.run(t, "lifecycle", Args{"order": id, "fills": "fills"}, o)
			table.Rows = table.Rows[len(table.Rows)-1:]
			wantCells(t, table, 5, 6, "[["+want+"]]")
		}
	}
}
