package report

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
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
	var volumes []string // the second bust takes the last trade of a printed candle
	for _, row := range got.Rows {
		volumes = append(volumes, row[0]+":"+row[5])
	}
	if !errors.Is(err, io.EOF) || !slices.Equal(volumes, []string{"0:3", "0:", "1000000000:5"}) || got.Notes != nil {
		t.Errorf("%v, %q, %v", got.Rows, got.Notes, err)
	}
}

func TestFollowedCandlesWithLateAndFutureRecords(t *testing.T) {
	const second, future = int64(1e9), int64(7e18)
	feed := newTradeFeed(t,
		[]shapes.Trade{{Sym: 1, Qty: 10}, {Sym: 2, Qty: 20}, {TS: second, Sym: 1, Qty: 1}},
		[]shapes.Trade{{TS: future, Sym: 2, Qty: 99}},
		[]shapes.Trade{{TS: second, Sym: 1, Qty: 2}},
		[]shapes.Trade{{TS: 5, Sym: 2, Qty: 7}},
		[]shapes.Trade{{TS: 2 * second, Sym: 1, Qty: 4}})
	var got Table
	args := Args{"every": "1s", "follow": "1", "raw": "1", "by": "sym"}
	err := Run(t.Context(), feed, Request{"candles", args}, &got, Options{})
	var volumes []string
	for _, row := range got.Rows {
		volumes = append(volumes, row[0]+" "+row[1]+" "+row[6])
	}
	if want := []string{"0 1 10", "0 2 20", "0 2 27", "1000000000 1 3"}; !errors.Is(err, io.EOF) ||
		!slices.Equal(volumes, want) {
		t.Errorf("%q, %v; want %q", volumes, err, want)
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

// Every query applies a bust, whichever of its streams has it, or refuses a stream that does not define busts.
func TestEveryStreamAppliesBusts(t *testing.T) {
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
		want          string // the rows, or a part of the error
	}{
		{"clean", "query", Args{"asof": "t=clean", "select": "count(t.px)"}, "[[1]]"},
		{"clean", "query", Args{"asof": "t=busted", "select": "count(t.px)"}, "[[0]]"},
		{"busted", "query", Args{"asof": "t=clean", "where": "px >= t.px"}, "[[0]]"},
		{"busted", "query", Args{}, "[[0]]"},
		{"busted", "query", Args{"amendments": "ignore"}, "[[2]]"},
		{"busted", "query", Args{"where": "flags & 512 != 0"}, "[[1]]"},
		{"busted", "query", Args{"where": "flags & 1 == 0"}, "[[0]]"},
		{"clean", "reconcile", Args{"right": "clean", "key": "trade"}, "[]"},
		{"clean", "reconcile", Args{"right": "busted", "key": "trade"}, "[[missing 7"},
		{"busted", "reconcile", Args{"right": "clean", "key": "trade"}, "[[extra 7"},
		{"clean", "latest", Args{"by": "trade", "columns": "px"}, "[[100]]"},
		{"busted", "latest", Args{"by": "trade", "columns": "px"}, "[]"},
		{"narrow", "query", Args{}, unknown},
		{"clean", "lifecycle", Args{"fills": "narrow", "order": "1"}, unknown},
		{"narrow", "lifecycle", Args{"fills": "clean", "order": "1"}, unknown},
		{"narrow", "book", Args{}, unknown},
		{"narrow", "book", Args{"quotes": "1"}, unknown},
	} {
		var table Table
		err := Run(t.Context(), streams[c.stream], Request{c.query, c.args}, &table, o)
		got := fmt.Sprint(table.Rows)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s of %s with %v: got %q, want %q", c.query, c.stream, c.args, got, c.want)
		}
	}
}
