package report

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A namedJournal has unsigned fields and a dictionary in memory.
type namedJournal struct {
	journal
	names *dictionary.Dictionary
}

func (j *namedJournal) Dictionary(context.Context) (*dictionary.Dictionary, error) {
	return j.names, nil
}

func newNamedJournal(t *testing.T, header string, rows ...string) *namedJournal {
	var fields []schema.Field
	for name := range strings.FieldsSeq(header) {
		fields = append(fields, schema.Field{Name: name, Kind: schema.U64})
	}
	layout, err := schema.New(shapes.TradeSchema().Unit(), fields...)
	if err != nil {
		t.Fatal(err)
	}
	s, err := stream.Create(t.TempDir(), stream.Options{Schema: layout, Capacity: 1024, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	j := &namedJournal{journal{Stream: s}, dictionary.New(s.Info().ID)}
	j.add(t, rows...)
	return j
}

// add appends rows. Cells that are not numbers become strings, without a leading apostrophe.
func (j *namedJournal) add(t *testing.T, rows ...string) {
	for _, row := range rows {
		rec := make([]byte, j.Schema().Width())
		for i, cell := range strings.Fields(row) {
			n, err := strconv.ParseUint(cell, 10, 64)
			if err != nil {
				n, err = j.names.Assign(j.Schema().Field(i).Name, strings.TrimPrefix(cell, "'"))
			}
			if err != nil {
				t.Fatal(err)
			}
			binary.LittleEndian.PutUint64(rec[j.Schema().Offset(i):], n)
		}
		if _, _, err := j.Append(rec); err != nil {
			t.Fatal(err)
		}
	}
}

func wantCells(t *testing.T, table *Table, from, to int, want string) {
	t.Helper()
	var cells [][]string
	for _, row := range table.Rows {
		cells = append(cells, row[from:to])
	}
	if got := fmt.Sprint(cells); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

const accountFields = "taker_acct maker_acct qty trade flags px side"

func TestPositionsOfNamedAccounts(t *testing.T) {
	j := newNamedJournal(t, accountFields, "ann bob 1", "cy ann 2", "cy '3 4")
	first := j.run(t, "positions", Args{"save": "1"}, Options{})
	wantCells(t, first, 0, 2, "[[ann -1] [cy 6] [bob -1] [3 -4]]")
	j.add(t, "eve 0 8", "bob cy 16")
	for _, args := range []Args{{}, {"opening": string(first.State)}} {
		wantCells(t, j.run(t, "positions", args, Options{}), 0, 2, "[[ann -1] [cy -10] [eve 8] [bob 15] [3 -4]]")
	}
	other := Request{"positions", Args{"opening": string(first.State), "taker": "trade"}}
	if err := Run(t.Context(), j, other, new(Table), Options{}); !errors.Is(err, ErrState) {
		t.Errorf("another taker field: %v", err)
	}
	mixed := newNamedJournal(t, accountFields, "1 bob 1", "7 '1 4").run(t, "positions", nil, Options{})
	wantCells(t, mixed, 0, 2, "[[1 -3] [7 4] [bob -1]]")
	wantCells(t, newNamedJournal(t, accountFields, "ann 0 1").run(t, "positions", nil, Options{}), 0, 2, "[[ann 1]]")
	unnamed := newNamedJournal(t, accountFields, "ann 1 1")
	if err := Run(t.Context(), unnamed, Request{Name: "positions"}, new(Table), Options{}); !errors.Is(err, query.ErrInvalid) {
		t.Errorf("a maker without a name: %v", err)
	}
	wantCells(t, unnamed.run(t, "positions", Args{"raw": "1"}, Options{}), 0, 2, "[[1 0]]")
}

func TestOlderPositionsLoadIfRight(t *testing.T) {
	for _, c := range []struct {
		rows        []string
		where, want string // without want, the file is refused
	}{
		{[]string{"ann bob 1"}, "", ""},
		{[]string{"ann 0 1"}, "", "[[ann 9] [cy -8]]"},
		{[]string{"ann 0 1 1", "bob 0 2 2", "bob 0 2 2 512"}, "", ""},
		{[]string{"ann 0 1 1", "bob 0 2 2", "bob 0 2 2 512"}, "qty != 2", "[[ann 9] [cy -8]]"},
	} {
		j := newNamedJournal(t, accountFields, c.rows...)
		byCode := &namedJournal{j.journal, dictionary.New(j.Info().ID)}
		saved := byCode.run(t, "positions", Args{"save": "1", "where": c.where, "amendments": "ignore"}, Options{})
		state := regexp.MustCompile(`"(accounts|last)":\[.*?\],|,"checksum":\d+`).
			ReplaceAllString(string(saved.State), "")
		j.add(t, "ann cy 8 3")
		got, args := new(Table), Args{"opening": state, "where": c.where, "amendments": "apply"}
		if err := Run(t.Context(), j, Request{"positions", args}, got, Options{}); c.want != "" && err == nil {
			wantCells(t, got, 0, 2, c.want)
		} else if c.want != "" || !errors.Is(err, ErrState) {
			t.Errorf("%v: %v", c, err)
		}
	}
}

func (j *namedJournal) run(t *testing.T, name string, args Args, o Options) *Table {
	t.Helper()
	var table Table
	if err := Run(t.Context(), j, Request{name, args}, &table, o); err != nil {
		t.Fatal(err)
	}
	return &table
}

func TestNamedOrders(t *testing.T) {
	orders := newNamedJournal(t, "order qty px kind prior side",
		"a 10 1 1", "b 20 2 1", fmt.Sprintf("'1 30 3 %d b", shapes.Replace))
	wantCells(t, orders.run(t, "book", nil, Options{}), 2, 4, "[[30 3] [10 1]]")
	fills := newNamedJournal(t, "taker maker qty px", "b '1 1", "a b 2", "z a 4")
	o := Options{Open: func(context.Context, string) (Source, error) { return fills, nil }}
	const replaced = "[[20 0] [30 0] [1 1] [2 3]]" // b has the code 2, and becomes "1"
	for id, want := range map[string]string{
		"a": "[[10 0] [2 2] [4 6]]", "1": replaced, "2": replaced, "z": "[[4 4]]",
	} {
		wantCells(t, orders.run(t, "lifecycle", Args{"fills": "f", "order": id}, o), 4, 6, want)
	}
	err := Run(t.Context(), orders, Request{"lifecycle", Args{"order": "z"}}, new(Table), o)
	if !errors.As(err, new(*ArgumentError)) {
		t.Errorf("an unknown id: %v", err)
	}
}
