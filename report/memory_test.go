package report

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// An idleJournal ends a following query with the memory that it holds while it waits.
type idleJournal struct {
	*journal
	shared *query.Budget
}

func (j idleJournal) Wait(context.Context, int, stream.Seq) error {
	return fmt.Errorf("waiting with %d bytes", j.shared.Used())
}

func TestIdleFollowerHoldsNoMemory(t *testing.T) {
	j := idleJournal{newJournal(t, 100), query.SharedBudget(64 << 20)}
	r := Request{"candles", Args{"every": "1s", "follow": "true", "holds": "fills"}}
	if err := Run(t.Context(), j, r, new(Table), Options{SharedMemory: j.shared}); fmt.Sprint(err) !=
		"waiting with 0 bytes" {
		t.Error(err)
	}
}

func TestWideResultsAreCharged(t *testing.T) {
	j := newJournal(t, 4)
	for columns, want := range map[int]error{freeColumns: nil, 200: query.ErrMemory} {
		var list []string
		for i := range columns {
			list = append(list, fmt.Sprint("count() as c", i))
		}
		r := Request{"query", Args{"select": strings.Join(list, ",")}}
		if err := Run(t.Context(), j, r, new(Table), Options{MaxMemory: 1 << 20}); !errors.Is(err, want) {
			t.Errorf("%d columns: got %v, want %v", columns, err, want)
		}
	}
}

func TestJoinedStringsAreNotCopied(t *testing.T) {
	d, entries := dictionary.New([16]byte{}), make([]dictionary.Entry, 20_000)
	for i := range entries {
		entries[i].Text = strconv.Itoa(i)
	}
	if err := d.SetEntries("sym", entries); err != nil {
		t.Fatal(err)
	}
	j := &joined{Name: "q", dictionary: d}
	columns := []printing.ResultColumn{{Fields: make([]printing.Column, 1)}}
	columns[0].Fields[0].Field.Name = "q.sym"
	var both *dictionary.Dictionary
	allocations := testing.AllocsPerRun(100, func() { both = j.withStrings(d, columns) })
	if text, _ := both.Text("q.sym", 8); text != "7" || d.Has("q.sym") || allocations > 20 {
		t.Errorf("code 8 is %q, after %v allocations", text, allocations)
	}
}
