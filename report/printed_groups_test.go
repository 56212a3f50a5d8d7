package report

import (
	"testing"

	"example.com/ledger/query"
)

func TestPrintedGroupsMatchTheirValues(t *testing.T) {
	j := newJournal(t, 700)
	v, err := j.View(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	want, err := query.From(v.Snapshots...).By("order").Run(t.Context(), query.Avg("px"), query.Sum("qty"))
	got := j.run(t, "query", Args{"by": "order", "select": "avg(px),sum(qty)"}, Options{})
	if err != nil || len(got.Rows) != want.Len() {
		t.Fatalf("got %d rows, %v", len(got.Rows), err)
	}
	for i, row := range got.Rows {
		for c, text := range row {
			if text != want.At(i, c).String() {
				t.Fatalf("row %d, column %d: got %s, want %v", i, c, text, want.At(i, c))
			}
		}
	}
}
