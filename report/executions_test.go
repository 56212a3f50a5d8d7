package report

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const oneDay = 86400e9

func textID(text string) (id [40]byte) {
	copy(id[:], text)
	return id
}

func reported(ts int64, kind shapes.Kind, exec, order string, qty int64) shapes.Execution {
	return shapes.Execution{TS: ts, Day: uint32(ts / oneDay), Kind: kind, Exec: textID(exec), Order: textID(order),
		Px: 1e8, Qty: qty * 1e8}
}

func busting(ts int64, exec, ref, order string) shapes.Execution {
	e := reported(ts, shapes.Execute, exec, order, 0)
	e.Ref, e.Flags = textID(ref), shapes.FlagBust
	return e
}

// An executionFeed appends its next record whenever a following query waits.
type executionFeed struct {
	journal
	next []shapes.Execution
}

func newExecutionFeed(t *testing.T, stored ...shapes.Execution) *executionFeed {
	s, err := stream.Create(t.TempDir(), stream.Options{Schema: shapes.ExecutionSchema(), Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	f := &executionFeed{journal{Stream: s}, stored}
	for len(f.next) > 0 {
		if err := f.Wait(t.Context(), 0, 0); err != nil {
			t.Fatal(err)
		}
	}
	return f
}

func (f *executionFeed) Wait(context.Context, int, stream.Seq) error {
	if len(f.next) == 0 {
		return io.EOF
	}
	typed, err := stream.Bind[shapes.Execution](f.Stream)
	if err != nil {
		return err
	}
	_, _, err = typed.Append(f.next[:1])
	f.next = f.next[1:]
	return err
}

func TestFollowedCandlesOfExecutions(t *testing.T) {
	feed := newExecutionFeed(t)
	feed.next = []shapes.Execution{
		reported(0, shapes.New, "1", "A", 100), reported(0, shapes.Execute, "2", "A", 10),
		reported(0, shapes.Execute, "3", "A", 3), reported(1e9, shapes.Memo, "4", "A", 100),
		busting(1e9, "5", "2", "A"),
		reported(1e9, shapes.Execute, "6", "A", 5), busting(1e9, "7", "3", "A"),
		reported(2e9, shapes.Execute, "8", "A", 1),
	}
	var got Table
	err := Run(t.Context(), feed, Request{"candles", Args{"every": "1s", "follow": "1", "raw": "1"}}, &got, Options{})
	if !errors.Is(err, io.EOF) || len(got.Rows) != 3 || got.Rows[0][5] != "300000000" || got.Rows[1][5] != "" ||
		got.Rows[2][5] != "500000000" || got.Notes != nil || got.Stats.AmendmentsApplied != 2 {
		t.Errorf("%v, %q, %v", got.Rows, got.Notes, err)
	}
}

func TestFollowedRunningTotalsOfTradingDays(t *testing.T) {
	feed := newExecutionFeed(t)
	for i, day := range []uint32{20261012, 20261012, 20261013, 20261013, 20261013} {
		fill := reported(int64(i)*1e9, shapes.Execute, fmt.Sprint(i), "A", 1)
		fill.Day = day
		feed.next = append(feed.next, fill)
	}
	var got Table
	err := Run(t.Context(), feed, Request{"candles", Args{"every": "1s", "follow": "1", "running": "1"}}, &got, Options{})
	volumes := ""
	for _, row := range got.Rows {
		volumes += row[len(row)-2][:1]
	}
	if !errors.Is(err, io.EOF) || volumes != "1212" {
		t.Errorf("%v, %v", got.Rows, err)
	}
}

func TestFollowedRunningTotals(t *testing.T) {
	feed := newExecutionFeed(t, reported(0, shapes.Execute, "1", "A", 10))
	dear := reported(1e9, shapes.Execute, "2", "A", 30)
	dear.Px *= 5
	feed.next = []shapes.Execution{dear, reported(2e9, shapes.Execute, "3", "A", 10), busting(2e9, "4", "2", "A"),
		reported(oneDay, shapes.Execute, "5", "A", 7), reported(oneDay+1e9, shapes.Execute, "6", "A", 1)}
	var got Table
	args := Args{"every": "1s", "follow": "1", "running": "1"}
	err := Run(t.Context(), feed, Request{"candles", args}, &got, Options{})
	var totals []string
	for _, row := range got.Rows {
		for _, cell := range row[len(row)-2:] {
			totals = append(totals, strings.TrimSuffix(strings.TrimRight(cell, "0"), "."))
		}
	}
	if want := "10 1 40 4 10 1 20 1 7 1"; !errors.Is(err, io.EOF) || strings.Join(totals, " ") != want {
		t.Errorf("%v, %v; want the volumes and averages %s", got.Rows, err, want)
	}
}

func TestWarningsAndRefusalsOfExecutions(t *testing.T) {
	monday, tuesday := reported(1, shapes.Execute, "7", "A", 5), reported(oneDay+1, shapes.Execute, "7", "A", 5)
	leg := reported(2, shapes.Execute, "8", "A", 5)
	leg.Sym, leg.Side = 1, 2
	streams := map[string]Source{
		"legs":    newExecutionFeed(t, monday, leg),
		"monday":  newExecutionFeed(t, reported(0, shapes.New, "6", "A", 9), monday),
		"tuesday": newExecutionFeed(t, tuesday),
		"both":    newExecutionFeed(t, monday, reported(oneDay, shapes.New, "6", "A", 9), tuesday),
		"busted": newExecutionFeed(t, monday, tuesday, busting(2*oneDay, "8", "7", "A"),
			busting(2*oneDay, "9", "1", "A")),
		"numbers": fill(t, "exec:u32 qty:i32", []int64{7, 5}),
		"text":    fill(t, "exec:char8 qty:i32", []int64{'7', 6}),
		"trades":  fill(t, "trade:u64 qty:i32", []int64{7, 5}),
	}
	renamed := newExecutionFeed(t, reported(0, shapes.New, "6", "A", 9), monday, busting(2, "8", "7", "A"), tuesday)
	change := schema.Change{Rename: []schema.Rename{{From: "ref", To: "target"}, {From: "kind", To: "type"}},
		Retire: []string{"prior"}}
	info, err := renamed.Alter(stream.Change{Schema: &change})
	if err != nil {
		t.Fatal(err)
	}
	newest, err := renamed.WithSchema(info.Schema)
	if err != nil {
		t.Fatal(err)
	}
	streams["renamed"] = &journal{Stream: newest}
	o := Options{Open: func(_ context.Context, name string) (Source, error) { return streams[name], nil }}
	for _, c := range []struct {
		stream, query string
		args          Args
		rows          int
		said          string // a part of the notes or the error; with a leading !, it must be absent
	}{
		{"monday", "bars", Args{"ticks": "1"}, 1, "!kind"},
		{"monday", "positions", nil, 1, "!account"},
		{"monday", "query", Args{"select": "sum(qty)"}, 1, "!order events"},
		{"monday", "query", Args{"select": "sum(qty)", "where": `kind == "execute"`}, 1, "!order events"},
		{"monday", "book", nil, 0, "only our own orders"},
		{"monday", "lifecycle", Args{"order": "A", "fills": "trades"}, 0, "its own fills"},
		{"monday", "lifecycle", Args{"order": "NONE"}, 0, "no ID"},
		{"both", "lifecycle", Args{"order": "A"}, 3, "2 orders"},
		{"both", "lifecycle", Args{"order": "A", "where": "day == 1"}, 2, "!orders"},
		{"busted", "levels", nil, 1, "fits several trades"},
		{"busted", "levels", nil, 1, "finds no trade"},
		{"legs", "lifecycle", Args{"order": "A"}, 2, "several symbols"},
		{"legs", "positions", nil, 2, "neither buy nor sell"},
		{"legs", "positions", Args{"where": "sym == 0"}, 1, "!neither"},
		{"legs", "positions", Args{"maker": "other"}, 0, "--maker names another field"},
		{"trades", "positions", nil, 0, "--role price=FIELD"},
		{"trades", "levels", nil, 0, "--price names another field"},
		{"monday", "reconcile", Args{"right": "tuesday"}, 2, "1 missing, 1 extra"},
		{"both", "reconcile", Args{"right": "tuesday", "ignore": "day"}, 0, "different days"},
		{"monday", "reconcile", Args{"right": "numbers"}, 0, "!different"},
		{"numbers", "reconcile", Args{"right": "both"}, 0, "different days"},
		{"text", "reconcile", Args{"right": "monday"}, 1, "1 differing"},
		{"monday", "reconcile", Args{"right": "trades"}, 0, "--key exec=FIELD"},
		{"monday", "reconcile", Args{"right": "trades", "key": "exec=trade"}, 0, "1 equal"},
		{"trades", "reconcile", Args{"right": "trades"}, 0, "--key is required"},
		{"renamed", "bars", Args{"ticks": "1"}, 1, "{AmendmentsApplied:1}"},
		{"renamed", "lifecycle", Args{"order": "A"}, 0, "prior, which was retired"},
	} {
		var got Table
		err := Run(t.Context(), streams[c.stream], Request{c.query, c.args}, &got, o)
		said := fmt.Sprintf("%s %+v", strings.Join(got.Notes, "\n"), got.Stats)
		if err != nil {
			said = err.Error()
		}
		want, absent := strings.CutPrefix(c.said, "!")
		if len(got.Rows) != c.rows || strings.Contains(said, want) == absent || absent && err != nil {
			t.Errorf("%s of %s with %v: %v, %q", c.query, c.stream, c.args, got.Rows, said)
		}
	}
}
