package report

import (
	"context"
	"slices"
	"testing"

	"example.com/ledger/retention"
)

func TestUnmatchedNoteNamesRetention(t *testing.T) {
	left, right := newJournal(t, 4), newJournal(t, 4)
	if _, err := right.Retain(retention.Policy{BeforeSeq: 4}, false); err != nil {
		t.Fatal(err)
	}
	got := left.run(t, "query", Args{"asof": "q=right", "on": "sym,side,kind"},
		Options{Open: func(context.Context, string) (Source, error) { return right, nil }})
	if !slices.Contains(got.Notes, "no match in q for 4 records; its oldest records were dropped") || right.held != 0 {
		t.Errorf("notes %q, %d open views", got.Notes, right.held)
	}
}
