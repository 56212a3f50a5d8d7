package report

import (
	"context"
	"errors"
	"slices"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

func TestJoinWithDroppedRecords(t *testing.T) {
	left, right := newJournal(t, 4), newJournal(t, 4)
	if _, err := right.Retain(retention.Policy{BeforeSeq: 4}, false); err != nil {
		t.Fatal(err)
	}
	args := Args{"asof": "q=right", "on": "sym,side,kind"}
	o := Options{Open: func(context.Context, string) (Source, error) { return right, nil }}
	if err := Run(t.Context(), left, Request{"query", args}, new(Table), o); !errors.Is(err, stream.ErrDropped) {
		t.Errorf("each match was dropped, and the error is %v", err)
	}
	args["partial"] = "true"
	got := left.run(t, "query", args, o)
	if !slices.Contains(got.Notes, "no match in q for 4 records; its oldest records were dropped") || right.held != 0 {
		t.Errorf("notes %q, %d open views", got.Notes, right.held)
	}
}
