package report

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// timedJournal has a record with a venue's time and one without, which are one and two ticks after a second.
func timedJournal(t *testing.T, unit schema.Unit, second time.Time) *journal {
	fields, err := schema.New(unit, schema.Field{Name: "venue_ts", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	s, err := stream.Create(t.TempDir(), stream.Options{Schema: fields, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	start, rows := second.Unix()*unit.PerSecond(), make([]byte, 2*fields.Width())
	schema.PutTime(rows, start+1)
	schema.PutTime(rows[fields.Width():], start+2)
	if err := fields.PutBits(rows, 0, start); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.Append(rows); err != nil {
		t.Fatal(err)
	}
	return &journal{Stream: s}
}

func TestJoinedTimesPrintAsTimes(t *testing.T) {
	open := time.Date(2026, 10, 12, 9, 30, 0, 0, time.UTC)
	for _, c := range []struct {
		left, right schema.Unit
		ts, raw     string
	}{
		{schema.Millisecond, schema.Millisecond, ".002", "002"},
		{schema.Millisecond, schema.Microsecond, ".000002", "000002"},
		{schema.Millisecond, schema.Nanosecond, ".000000002", "000000002"},
		{schema.Microsecond, schema.Nanosecond, ".000000002", "000000002"},
		{schema.Nanosecond, schema.Millisecond, ".002000000", "002000000"},
	} {
		left, right := timedJournal(t, c.left, open.Add(time.Second)), timedJournal(t, c.right, open)
		o := Options{Open: func(context.Context, string) (Source, error) { return right, nil }}
		zeros := strings.Repeat("0", len(c.raw))
		for _, join := range []struct {
			args Args
			want string
		}{
			{Args{}, "2026-10-12T09:30:00" + c.ts + "Z,"},
			{Args{"raw": "true"}, fmt.Sprint(open.Unix(), c.raw, ",")},
			{Args{"asof_where": "seq == 0", "select": "min(q.venue_ts)"}, "2026-10-12T09:30:00." + zeros + "Z"},
			{Args{"tolerance": "1ms"}, ","},
		} {
			join.args["asof"] = "q=right"
			if !join.args.has("select") {
				join.args["select"] = "last(q.ts), max(q.venue_ts)"
			}
			got := left.run(t, "query", join.args, o)
			isTime := !slices.ContainsFunc(got.Columns, func(c Column) bool { return c.Kind != TimeColumn })
			if strings.Join(got.Rows[0], ",") != join.want || isTime == join.args.has("raw") {
				t.Errorf("%v with %v, %v: got %q in %v, want %s", c.left, c.right, join.args, got.Rows, got.Columns, join.want)
			}
		}
	}
}
