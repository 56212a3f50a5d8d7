package report

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A tradeFeed appends its next batch whenever a following query waits.
type tradeFeed struct {
	journal
	batches [][]shapes.Trade
}

func newTradeFeed(t *testing.T, batches ...[]shapes.Trade) *tradeFeed {
	s, err := stream.Create(t.TempDir(), stream.Options{Schema: shapes.TradeSchema(), Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return &tradeFeed{journal{Stream: s}, batches}
}

func (f *tradeFeed) Wait(context.Context, int, stream.Seq) error {
	typed, err := stream.Bind[shapes.Trade](f.Stream)
	if err != nil || len(f.batches) == 0 {
		return cmp.Or(err, io.EOF)
	}
	_, _, err = typed.Append(f.batches[0])
	f.batches = f.batches[1:]
	return err
}

func TestFollowedCandlesWithBusts(t *testing.T) {
	feed := newTradeFeed(t,
		[]shapes.Trade{{Trade: 1, Qty: 10}, {Trade: 2, Qty: 3}},
		[]shapes.Trade{{TS: 1e9, Trade: 1, Flags: shapes.FlagBust}},
		[]shapes.Trade{{TS: 1e9, Trade: 3, Qty: 5}},
		[]shapes.Trade{{TS: 1e9, Trade: 2, Qty: 3, Flags: shapes.FlagBust}},
		[]shapes.Trade{{TS: 2e9, Trade: 4, Qty: 1}})
	var got Table
	err := Run(t.Context(), feed, Request{"candles", Args{"every": "1s", "follow": "1", "raw": "1"}}, &got, Options{})
	if !errors.Is(err, io.EOF) || len(got.Rows) != 2 || got.Rows[0][5] != "3" || got.Rows[1][5] != "5" ||
		len(got.Notes) != 2 || !strings.Contains(got.Notes[1], "1 too late") {
		t.Errorf("%v, %q, %v", got.Rows, got.Notes, err)
	}
}

func TestNoteAmendments(t *testing.T) {
	feed := newTradeFeed(t, []shapes.Trade{{Flags: shapes.FlagOddLot}}, []shapes.Trade{{Flags: shapes.FlagCorrect}})
	for want := range 2 {
		x := &execution{source: feed, request: t.Context(), memory: newBudget(nil, Options{})}
		if err := feed.Wait(t.Context(), 0, 0); err != nil {
			t.Fatal(err)
		}
		ctx, err := x.acquire()
		if err != nil {
			t.Fatal(err)
		}
		x.noteAmendments(ctx)
		if x.release(); len(x.events) != want {
			t.Errorf("%v, want %d notes", x.events, want)
		}
	}
}
