package everywhere

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type numberedFill struct {
	TS    int64
	Price int64 `ledger:"price,scale=2"`
	Qty   int32
	Side  uint8
}

func TestUnstatedSidesAreRefused(t *testing.T) {
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		s := createAndOpen(t, db, "s", store.Config{Schema: sidedSchema, Capacity: 16})
		fills := must(store.BindByName[numberedFill](s))
		must(fills.Append(t.Context(), []numberedFill{{1, 1000, 100, 1}, {2, 1200, 30, 0}}))
		position := func(where string) (string, []string) {
			table := must(s.Query(t.Context(), "positions", report.Args{"where": where}))
			return table.Rows[0][1], table.Notes
		}
		for _, name := range []string{"query", "positions"} {
			_, err := s.Query(t.Context(), name, report.Args{"where": "side == buy"})
			if err == nil || !strings.Contains(err.Error(), "alter DIR --values") {
				t.Errorf("%s of unstated sides: %v", name, err)
			}
		}
		must(s.Alter(t.Context(), stream.Change{Meanings: sides("1", "0")}))
		if got, notes := position(""); got != "70" || len(notes) != 0 {
			t.Errorf("stated: the position is %s, with the notes %q", got, notes)
		}
	})
}

func TestFollowerNoticesNewMeanings(t *testing.T) {
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		s := createAndOpen(t, db, "s", store.Config{Schema: sidedSchema, Capacity: 16, Meanings: sides("0", "1")})
		fills := must(store.BindByName[numberedFill](s))
		must(fills.Append(t.Context(), []numberedFill{{1, 1000, 1, 0}}))
		ctx, cancel := context.WithTimeout(t.Context(), poll.Patience)
		defer cancel()
		var got []int32
		for batch, err := range fills.Scan(ctx, store.ScanRequest{Where: "side == buy", Follow: true}) {
			check(t, err)
			got = append(got, batch[0].Qty)
			if len(got) == 2 {
				break
			}
			must(s.Alter(ctx, stream.Change{Meanings: sides("1", "0")}))
			must(fills.Append(ctx, []numberedFill{{2, 1000, 2, 0}, {3, 1000, 3, 1}}))
		}
		if !slices.Equal(got, []int32{1, 3}) {
			t.Errorf("the purchases have the quantities %v", got)
		}
	})
}

// A sideWord is a side that knows only its words.
type sideWord struct{ word string }

func (s sideWord) MarshalText() ([]byte, error) { return []byte(s.word), nil }

func (s *sideWord) UnmarshalText(text []byte) error {
	s.word = string(text)
	if s.word != "buy" && s.word != "sell" {
		return fmt.Errorf("%q is no side", text)
	}
	return nil
}

func TestWordOfAStructGetsTheStreamsCode(t *testing.T) {
	type worded struct {
		TS    int64
		Price int64 `ledger:"price,scale=2"`
		Qty   int32
		Side  sideWord `ledger:"side,u8,scale=0"`
	}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		s := createAndOpen(t, db, "s", store.Config{Schema: sidedSchema, Capacity: 16, Meanings: sides("1", "0")})
		fills := must(store.BindByName[worded](s))
		purchase := worded{1, 1000, 100, sideWord{"buy"}}
		must(fills.Append(t.Context(), []worded{purchase}))
		for batch, err := range fills.Scan(t.Context(), store.ScanRequest{}) {
			check(t, err)
			if batch[0] != purchase {
				t.Errorf("the purchase reads back as %v", batch)
			}
		}
		if got := must(s.Query(t.Context(), "positions", nil)).Rows[0][1]; got != "100" {
			t.Errorf("the position is %s", got)
		}
	})
}

// A dealerSide has two constants for a sale.
type dealerSide uint8

var dealerWords = []string{"BOT", "SHORT", "SLD"}

const bought, soldShort, sold dealerSide = 0, 1, 2

func (s dealerSide) MarshalText() ([]byte, error) { return []byte(dealerWords[s]), nil }

func (s *dealerSide) UnmarshalText(text []byte) error {
	at := slices.Index(dealerWords, string(text))
	if at < 0 {
		return fmt.Errorf("%q is no side", text)
	}
	*s = dealerSide(at)
	return nil
}

func TestWordThatWouldReadBackAsAnotherIsRefused(t *testing.T) {
	type dealt struct {
		TS    int64
		Price int64 `ledger:"price,scale=2"`
		Qty   int32
		Side  dealerSide `ledger:"side,u8,scale=0"`
	}
	for _, meanings := range []*schema.Meanings{sides("0", "1"), sides("1", "2")} {
		db, notes := notingStore(t)
		s := createAndOpen(t, db, "s", store.Config{Schema: sidedSchema, Capacity: 16, Meanings: meanings})
		fills := must(store.BindByName[dealt](s))
		_, err := fills.Append(t.Context(), []dealt{{1, 1000, 5, soldShort}})
		wantText(t, err, schema.ErrRange, `read back as "SLD"`)
		sent := []dealt{{1, 1000, 100, bought}, {2, 1000, 30, sold}}
		if got := roundTrip(t, fills, sent...); !slices.Equal(got, sent) || len(*notes) > 0 {
			t.Errorf("%v reads back as %v, with the warnings %q", sent, got, *notes)
		}
	}
}

func TestTagWithSeveralWordsForASideKeepsEach(t *testing.T) {
	type dealt struct {
		TS      int64
		Px, Qty int64
		Side    dealerSide `ledger:"side,dict,buy=BOT,sell=SLD|SHORT"`
	}
	db, notes := notingStore(t)
	fills := must(store.Ensure[dealt](t.Context(), db, "s", store.Config{Capacity: 16}))
	sent := []dealt{{1, 10, 100, bought}, {2, 10, 20, sold}, {3, 10, 10, soldShort}}
	if got := roundTrip(t, fills, sent...); !slices.Equal(got, sent) || len(*notes) > 0 {
		t.Errorf("%v reads back as %v, with the warnings %q", sent, got, *notes)
	}
	if got := must(fills.Stream().Query(t.Context(), "positions", nil)).Rows[0][1]; got != "70" {
		t.Errorf("the position is %s", got)
	}
}
