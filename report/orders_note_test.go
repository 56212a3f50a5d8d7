package report

import (
	"testing"

	"example.com/ledger/query"
)

func TestErrorNamesEachCauseOfOrdersOnce(t *testing.T) {
	q := orderQuery{execution: new(execution)}
	q.noteOf(&query.Order{IsUndecided: true, Notes: []string{"start missing"}})
	cell := q.noteOf(&query.Order{IsUndecided: true, Notes: []string{"start missing", "some fills missing"}})
	const want = "start missing; some fills missing"
	if causes := joinDoubts(q.doubts.reasons); cell != want || causes != want || q.doubts.rows != 2 {
		t.Errorf("the cell is %q, and %d rows have the causes %q; want %q in both, for 2 rows",
			cell, q.doubts.rows, causes, want)
	}
}
