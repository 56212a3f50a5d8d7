package report

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A droppingFeed drops all its records before it appends its last batch.
type droppingFeed struct{ *tradeFeed }

func (f droppingFeed) Wait(ctx context.Context, partition int, seq stream.Seq) error {
	if len(f.batches) == 1 {
		if err := f.Seal(); err != nil {
			return err
		}
		if _, err := f.Retain(retention.Policy{BeforeSeq: math.MaxInt64}, false); err != nil {
			return err
		}
	}
	return f.tradeFeed.Wait(ctx, partition, seq)
}

func TestFollowedCandlesAfterTheirRecordsAreDropped(t *testing.T) {
	const second = int64(1e9)
	trade := func(ts, qty int64) shapes.Trade { return shapes.Trade{TS: ts, Sym: 1, Px: 1, Qty: qty} }
	follow := func(last ...shapes.Trade) (totals []string, _ error) {
		feed := newTradeFeed(t, []shapes.Trade{trade(1, 1), trade(second, 2)}, []shapes.Trade{trade(second+1, 4)}, last)
		var got Table
		args := Args{"every": "1s", "follow": "1", "running": "1"}
		err := Run(t.Context(), droppingFeed{feed}, Request{"candles", args}, &got, Options{})
		for _, row := range got.Rows {
			totals = append(totals, strings.TrimLeft(row[5], "0.")+" of "+strings.TrimLeft(row[8], "0."))
		}
		return totals, err
	}
	got, err := follow(trade(3*oneDay, 8), trade(3*oneDay+second, 16))
	if want := []string{"1 of 1", "6 of 7", "8 of 8"}; !errors.Is(err, io.EOF) || !slices.Equal(got, want) {
		t.Errorf("after a quiet spell: %q, %v; want %q", got, err, want)
	}
	got, err = follow(trade(second+2, 8), trade(3*oneDay, 16))
	if want := []string{"1 of 1"}; !errors.Is(err, stream.ErrDropped) || !slices.Equal(got, want) {
		t.Errorf("with a new trade in the cut interval: %q, %v; want %q and the gap", got, err, want)
	}
}

func TestFollowedTotalsLeaveOutTheDayThatIsCut(t *testing.T) {
	const second = int64(1e9)
	trade := func(ts, qty int64) []shapes.Trade { return []shapes.Trade{{TS: ts, Sym: 1, Px: 1, Qty: qty}} }
	feed := newTradeFeed(t, trade(1, 1), trade(2*second, 1), trade(3*second, 1), trade(oneDay, 2),
		trade(oneDay+second, 4), trade(4*second, 1), trade(oneDay+2*second, 8))
	err := errors.Join(feed.Wait(t.Context(), 0, 0), feed.Seal(), feed.Wait(t.Context(), 0, 0))
	if _, failure := feed.Retain(retention.Policy{BeforeSeq: 1}, false); err != nil || failure != nil {
		t.Fatal(err, failure)
	}
	var got Table
	args := Args{"every": "1s", "follow": "1", "running": "1"}
	err = Run(t.Context(), feed, Request{"candles", args}, &got, Options{})
	var totals []string
	for _, row := range got.Rows {
		totals = append(totals, strings.TrimLeft(row[8], "0."))
	}
	if want := []string{"2", "6"}; !errors.Is(err, io.EOF) || !slices.Equal(slices.Compact(totals), want) {
		t.Errorf("%q, %v; want %q", totals, err, want)
	}
}
