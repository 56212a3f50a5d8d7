package report

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// newIDJournal makes a stream in which the field id is a char16, and the others are integers.
func newIDJournal(t *testing.T, header, id string, rows ...string) *journal {
	t.Helper()
	var fields []schema.Field
	for name := range strings.FieldsSeq(header) {
		kind := map[string]schema.Kind{"flags": schema.U32, "px": schema.I64, "qty": schema.I64}[name]
		if name == id {
			kind = schema.Char16
		} else if kind == 0 {
			kind = schema.U64
		}
		fields = append(fields, schema.Field{Name: name, Kind: kind})
	}
	layout, err := schema.New(schema.Nanosecond, fields...)
	if err != nil {
		t.Fatal(err)
	}
	s, err := stream.Create(t.TempDir(), stream.Options{Schema: layout, Capacity: 64, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	for n, row := range rows {
		rec := make([]byte, layout.Width())
		schema.PutTime(rec, int64(n))
		for i, cell := range strings.Fields(row) {
			m := layout.Members()[i]
			if m.Kind.IsID() {
				err = m.PutID(m.Bytes(rec), []byte(strings.TrimPrefix(cell, "-")))
			} else {
				value, _ := strconv.ParseInt(cell, 10, 64)
				err = layout.PutBits(rec, m.Index, value)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if _, _, err := s.Append(rec); err != nil {
			t.Fatal(err)
		}
	}
	return &journal{Stream: s}
}

// withItself runs a query in which every other stream is j too.
func (j *journal) withItself(t *testing.T, name string, args Args) (*Table, error) {
	var table Table
	o := Options{Open: func(context.Context, string) (Source, error) { return j, nil }}
	return &table, Run(t.Context(), j, Request{name, args}, &table, o)
}

// roleRequests has requests for every definition.
var roleRequests = map[string][]Args{
	"query": {{"select": "vwap(px,qty), distinct(order), last(trade)", "by": "sym,venue"},
		{"select": "last(q.order)", "asof": "q=x", "on": "sym"}, {"select": "count()", "asof": "q=x"}},
	"candles":   {{"every": "1s"}, {"every": "1s", "by": "sym"}, {"every": "1s", "price": "bid_px"}},
	"bars":      {{"ticks": "2", "by": "venue"}, {"volume": "5"}},
	"levels":    {{"by": "sym"}, {"sides": "true"}},
	"positions": {{}},
	"book":      {{}, {"quotes": "true"}},
	"lifecycle": {{"order": "1"}, {"order": "1", "fills": "x"}},
	"orders":    {{}, {"fills": "x"}},
	"latest":    {{"by": "sym,order"}},
	"gaps":      {{"by": "sym,venue"}},
	"reconcile": {{"right": "x", "key": "trade", "right_where": "seq != 1"}},
}

// An optional field must never count as absent because it is an ID.
func TestEveryRoleAsIDAgreesOrIsRefused(t *testing.T) {
	longtest.SlowSequential(t)
	limit, execute := fmt.Sprint(int(shapes.Limit)), fmt.Sprint(int(shapes.Execute))
	worlds := map[string][]string{
		"px qty side sym venue trade order flags taker_acct maker_acct taker maker bid_px bid_qty venue_seq": {
			"10 5 0 1 1 1 1 0 1 2 1 2 9 1 1", "11 3 1 2 1 2 2 0 2 1 2 1 8 0 2", "12 4 0 1 1 3 1 0 1 2 3 4 7 1 5"},
		"px qty side sym venue trade order flags taker_acct maker_acct taker_order maker_order": {
			"10 5 0 1 1 1 1 0 1 2 1 2", "11 3 1 2 1 2 1 0 2 1 2 1", "11 3 1 2 1 2 1 512 2 1 2 1"},
		"px qty side sym venue trade order flags kind prior client venue_seq": {
			"10 5 0 1 1 7 1 0 " + limit + " 0 1 1", "9 5 1 1 2 8 2 0 " + limit + " 0 1 2",
			"10 2 0 1 1 9 1 0 " + execute + " 0 1 4"},
		"px qty side sym order kind client": {"10 5 0 1 1 " + limit + " 1", "10 3 1 1 2 " + limit + " 2"},
	}
	ofAnyStream := []string{"query", "latest", "reconcile"} // to these, a text named flags marks no bust
	agreed := map[string]bool{}
	for header, rows := range worlds {
		plain := newIDJournal(t, header, "", rows...)
		hasBust := strings.Contains(rows[len(rows)-1], " 512 ")
		for role := range strings.FieldsSeq(header) {
			j := newIDJournal(t, header, role, rows...)
			for _, d := range Definitions() {
				for _, args := range roleRequests[d.Name] {
					want, wantErr := plain.withItself(t, d.Name, args)
					got, err := j.withItself(t, d.Name, args)
					switch what := fmt.Sprintf("%s of %q, %s %v", role, header, d.Name, args); {
					case strings.Contains(fmt.Sprint(got, err), "1of2"):
						t.Errorf("%s shows a word: %v, %v", what, got, err)
					case wantErr != nil && err != nil:
					case role == "client" && strings.Contains(fmt.Sprint(wantErr), "client may be the account"):
					case role == "flags" && hasBust && err == nil && slices.Contains(ofAnyStream, d.Name):
					case errors.Is(err, query.ErrInvalid) && strings.Contains(err.Error(), role) &&
						strings.Contains(err.Error(), "char16"):
					case err != nil || !reflect.DeepEqual(got.Rows, want.Rows) ||
						role != "flags" && !slices.Equal(got.Notes, want.Notes): // text has no bits to warn of
						t.Errorf("%s:\n got %v %v, %v\nwant %v %v", what,
							got.Rows, got.Notes, err, want.Rows, want.Notes)
					default:
						agreed[d.Name], agreed[d.Name+" "+role] = true, true
					}
				}
			}
		}
	}
	for _, d := range Definitions() {
		if !agreed[d.Name] {
			t.Errorf("%s was not compared", d.Name)
		}
	}
	for _, needed := range []string{"candles trade", "positions trade", "book trade", "lifecycle order", "gaps sym",
		"candles sym", "bars venue", "levels sym"} {
		if !agreed[needed] {
			t.Errorf("%s is always refused; these work: %v", needed, slices.Sorted(maps.Keys(agreed)))
		}
	}
}

func TestIDsInReports(t *testing.T) {
	j := newIDJournal(t, "order px qty venue_seq", "order",
		"0001 10 1 1", "é 11 2 1", "- 12 3 1", "0001 13 4 3", "- 14 5 4", "1 15 6 1")
	const decomposed = "e\u0301"
	for _, c := range []struct {
		name string
		args Args
		want string
	}{
		{"query", Args{"select": "sum(qty), last(order)", "by": "order"}, "[[ 8 ] [0001 5 0001] [1 6 1] [é 2 é]]"},
		{"query", Args{"select": "first(order)", "raw": "true"}, "[[0001]]"},
		{"query", Args{"select": "sum(qty)", "where": `order in [0001, "` + decomposed + `"]`}, "[[7]]"},
		{"query", Args{"select": "last(q.order)", "asof": "q=x", "asof_where": `order == "` + decomposed + `"`},
			"[[é]]"},
		{"latest", Args{"by": "order", "columns": "order,px", "having": `order != ""`}, "[[é 11] [0001 13] [1 15]]"},
		{"gaps", Args{"by": "order", "raw": "true"}, "[[4 4  gap 1 4 2] [3 3 0001 gap 1 3 1]]"},
		{"lifecycle", Args{"order": "0001", "raw": "true"}, "[[0 order 0 10 1 0] [3 order 3 13 4 0]]"},
		{"lifecycle", Args{"order": decomposed, "raw": "true"}, "[[1 order 1 11 2 0]]"},
		{"reconcile", Args{"right": "x", "key": "venue_seq", "compare": "order", "where": "seq == 0",
			"right_where": "seq == 1"}, "[[differs 1 0 1 order 0001 é]]"},
	} {
		table, err := j.withItself(t, c.name, c.args)
		if got := fmt.Sprint(table.Rows); err != nil || got != c.want {
			t.Errorf("%s %v: got %s, %v, want %s", c.name, c.args, got, err, c.want)
		}
		for _, column := range table.Columns {
			if strings.Contains(column.Name, "order") && (column.Kind != TextColumn || !column.Null) {
				t.Errorf("%s %v: column %+v", c.name, c.args, column)
			}
		}
	}
}

func TestLifecycleTakesOtherFields(t *testing.T) {
	for _, kind := range []string{"id", "none"} {
		j := newIDJournal(t, "id px qty", kind, "7 10 1", "8 11 2")
		for _, c := range []struct {
			args Args
			want string
		}{
			{Args{}, "--order-field names"},
			{Args{"order_field": "id.1of2"}, "--order-field names"},
			{Args{"order_field": "id"}, "[[0 order 0 10 1 0]]"},
			{Args{"order_field": "id", "fills": "x"}, "--fill-field names"},
			{Args{"order_field": "id", "fills": "x", "fill_field": "id"}, "[[0 order 0 10 1 0] [0 fill 0 10 1 1]]"},
			{Args{"order_field": "id", "fills": "x", "fill_field": "other"}, `with a field "other"`},
			{Args{"order_field": "id", "fill_field": "id"}, "no stream of fills"},
		} {
			c.args["order"], c.args["raw"] = "7", "true"
			table, err := j.withItself(t, "lifecycle", c.args)
			if got := fmt.Sprint(table.Rows, table.Notes, err); !strings.Contains(got, c.want) {
				t.Errorf("%v: got %s, want %s", c.args, got, c.want)
			}
		}
	}
}
