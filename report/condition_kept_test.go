package report

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/shapes"
)

// A namedFeed has a dictionary that the test changes.
type namedFeed struct {
	*tradeFeed
	names *dictionary.Dictionary
}

func (f namedFeed) Dictionary(context.Context) (*dictionary.Dictionary, error) { return f.names, nil }

func TestFollowingQueryKeepsItsCondition(t *testing.T) {
	feed := namedFeed{newTradeFeed(t), dictionary.New([16]byte{})}
	where := "sym != 9 && qty in [" + strings.Repeat("7,", longCondition) + "8]"
	x := &execution{source: feed, args: Args{"follow": "1"}, filterText: where, request: t.Context()}
	ctx, err := x.acquire()
	if err != nil {
		t.Fatal(err)
	}
	defer x.release()
	last, err := x.parseWhere(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, field := range []string{"other", "sym", "other"} {
		if _, err := feed.names.Assign(field, "A"); err != nil {
			t.Fatal(err)
		}
		x.where.isCurrent = false // as in the next round
		holds, err := x.parseWhere(ctx)
		if parsed := holds != last; err != nil || parsed != (field == "sym") {
			t.Errorf("after a string in %s: parsed again: %v, error: %v", field, parsed, err)
		}
		last = holds
	}
}

func TestFollowedCandlesWithLongList(t *testing.T) {
	feed := newTradeFeed(t,
		[]shapes.Trade{{Trade: 1, Qty: 10}, {Trade: 2, Qty: 3}},
		[]shapes.Trade{{TS: 1e9, Trade: 3, Qty: 5}, {TS: 1e9, Trade: 4, Qty: 6}},
		[]shapes.Trade{{TS: 2e9, Trade: 5, Qty: 1}})
	where := "trade in [" + strings.Repeat("1,", longCondition) + "4,5]"
	var got Table
	r := Request{"candles", Args{"every": "1s", "follow": "1", "raw": "1", "where": where}}
	err := Run(t.Context(), feed, r, &got, Options{})
	if !errors.Is(err, io.EOF) || len(got.Rows) != 2 || got.Rows[0][5] != "10" || got.Rows[1][5] != "6" {
		t.Errorf("%v, %v", got.Rows, err)
	}
}
