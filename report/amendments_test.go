package report

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/schema"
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
		len(got.Notes) != 1 || !strings.Contains(got.Notes[0], "1 too late") ||
		got.Stats.AmendmentsApplied != 1 {
		t.Errorf("%v, %q, %v", got.Rows, got.Notes, err)
	}
}

// fill returns a journal with the given fields, and a record for each row of values.
func fill(t *testing.T, fields string, rows ...[]int64) *journal {
	var timed [][]int64
	for _, row := range rows {
		timed = append(timed, append([]int64{0}, row...))
	}
	return fillTimed(t, fields, timed...)
}

// fillTimed is fill for rows that begin with a time.
func fillTimed(t *testing.T, fields string, rows ...[]int64) *journal {
	var list []schema.Field
	for text := range strings.FieldsSeq(fields) {
		f, err := schema.ParseField(text)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, f)
	}
	layout, err := schema.New(schema.Nanosecond, list...)
	if err != nil {
		t.Fatal(err)
	}
	s, err := stream.Create(t.TempDir(), stream.Options{Schema: layout, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	for _, row := range rows {
		record := make([]byte, layout.Width())
		schema.PutTime(record, row[0])
		for i, value := range row[1:] {
			copy(record[layout.Offset(i):], binary.LittleEndian.AppendUint64(nil, uint64(value))[:list[i].Kind.Size()])
		}
		if _, _, err := s.Append(record); err != nil {
			t.Fatal(err)
		}
	}
	return &journal{Stream: s}
}

// Every query that takes a bust as an ordinary record says so, whichever of its streams has the bust.
func TestEveryStreamWarnsOfBusts(t *testing.T) {
	const (
		fields  = " trade:u64 px:i32 qty:i32 order:u32 taker:u32 maker:u32 kind:u8 side:u8"
		unknown = "lacks flags:u32"
	)
	trade := []int64{0, 7, 100, 1, 1, 1, 2, int64(shapes.Execute), 0}
	bust := append([]int64{shapes.FlagBust}, trade[1:]...)
	streams := map[string]*journal{
		"clean":  fill(t, "flags:u32"+fields, trade),
		"busted": fill(t, "flags:u32"+fields, trade, bust),
		"narrow": fill(t, "flags:u16"+fields, trade, bust), // its schema does not define busts
	}
	o := Options{Open: func(_ context.Context, name string) (Source, error) { return streams[name], nil }}
	for _, c := range []struct {
		stream, query string
		args          Args
		want          []string // a part of each warning
	}{
		{"clean", "query", Args{"asof": "t=clean"}, nil},
		{"clean", "query", Args{"asof": "t=busted"}, []string{"the joined stream t has"}},
		{"clean", "query", Args{"asof": "t=busted", "asof_where": "flags == 0"}, []string{"the joined stream t has"}},
		{"busted", "query", Args{"asof": "t=clean", "where": "px >= t.px"}, []string{"the stream has"}},
		{"busted", "query", Args{"asof": "t=busted"}, []string{"the joined stream t has", "the stream has"}},
		{"clean", "reconcile", Args{"right": "clean", "key": "trade"}, nil},
		{"clean", "reconcile", Args{"right": "busted", "key": "trade"}, []string{"the right stream has"}},
		{"busted", "reconcile", Args{"right": "clean", "key": "trade"}, []string{"the left stream has"}},
		{"clean", "latest", Args{"by": "trade"}, nil},
		{"busted", "latest", Args{"by": "trade", "columns": "px"}, []string{"the stream has"}},
		{"clean", "lifecycle", Args{"fills": "narrow", "order": "1"}, []string{unknown}},
		{"narrow", "lifecycle", Args{"fills": "clean", "order": "1"}, []string{unknown}},
		{"narrow", "lifecycle", Args{"fills": "narrow", "order": "1"}, []string{unknown}},
		{"busted", "book", Args{}, nil},
		{"narrow", "book", Args{}, []string{unknown}},
		{"narrow", "book", Args{"quotes": "1"}, []string{unknown}},
		{"narrow", "book", Args{"amendments": "ignore"}, nil},
	} {
		notes := streams[c.stream].run(t, c.query, c.args, o).Notes
		notes = slices.DeleteFunc(notes, func(note string) bool { return !strings.Contains(note, "bust") })
		if !slices.EqualFunc(notes, c.want, strings.Contains) {
			t.Errorf("%s of %s with %v: notes %q, want %q", c.query, c.stream, c.args, notes, c.want)
		}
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
		x.noteAmendments(ctx, nil)
		if x.release(); len(x.events) != want {
			t.Errorf("%v, want %d notes", x.events, want)
		}
	}
}

// The bust leaves each of these results as it is. Among many groups, only a search for the largest values checks that.
func TestManyGroupsAreNotComparedWithAmendments(t *testing.T) {
	for _, groups := range []int{10, comparedGroupsMax + 1} {
		trades := []shapes.Trade{{Trade: 1, Qty: 1}, {Trade: 1, Qty: 1, Flags: shapes.FlagBust}}
		for i := range groups {
			trades = append(trades, shapes.Trade{Trade: uint64(2 + i), Qty: int64(10+i) * 1e8})
		}
		feed := newTradeFeed(t, trades)
		if err := feed.Wait(t.Context(), 0, 0); err != nil {
			t.Fatal(err)
		}
		isMany, last := groups > comparedGroupsMax, strconv.Itoa(1+groups)
		for _, c := range []struct {
			args  Args
			warns bool
		}{
			{Args{"select": "sum(qty)", "having": "sum(qty) >= " + strconv.Itoa(9+groups)}, isMany},
			{Args{"select": "sum(qty)", "top": "1"}, isMany},
			{Args{"select": "max(qty)", "top": "1"}, false},
		} {
			c.args["by"] = "trade"
			var got Table
			err := Run(t.Context(), feed, Request{"query", c.args}, &got, Options{})
			if err != nil || len(got.Rows) != 1 || got.Rows[0][0] != last || (len(got.Notes) > 0) != c.warns {
				t.Errorf("%v of %d groups: %v, %q, %v", c.args, groups, got.Rows, got.Notes, err)
			}
		}
	}
}
