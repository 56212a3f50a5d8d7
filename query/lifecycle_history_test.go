package query

import (
	"fmt"
	"testing"

	"example.com/ledger/shapes"
)

// A venue rebooks a fill with a bust and a new fill of one time. The order was never filled twice.
func TestHistoryKeepsTheStoredOrderAtOneTime(t *testing.T) {
	fill := func(ts int64, exec string) shapes.Execution {
		return shapes.Execution{TS: ts, Kind: shapes.Execute, Qty: 1e8, Exec: id40("%s", exec), Order: id40("O")}
	}
	amend := func(ts int64, flags uint32, exec, ref string) shapes.Execution {
		e := fill(ts, exec)
		e.Flags, e.Ref = flags, id40("%s", ref)
		return e
	}
	const bust, correct = shapes.FlagBust, shapes.FlagCorrect
	for name, c := range map[string]struct {
		log  []shapes.Execution
		want string // seq:filled
	}{
		"a bust, then a fill": {[]shapes.Execution{fill(1, "A"), amend(2, bust, "X", "A"), fill(2, "B")}, "0:1 1:0 2:1 "},
		"a fill, then a bust": {[]shapes.Execution{fill(1, "A"), fill(2, "B"), amend(2, bust, "X", "A")}, "0:1 1:2 2:1 "},
		"all at one time": {[]shapes.Execution{fill(1, "A"), amend(1, correct, "X", "A"), amend(1, bust, "Y", "X"),
			fill(1, "B")}, "0:1 1:1 2:0 3:1 "},
		"a bust that is stored before its fill": {[]shapes.Execution{amend(1, bust, "X", "A"), fill(1, "A"),
			fill(1, "B")}, "1:1 0:0 2:1 "},
	} {
		o := LifecycleOptions{Name: "O", History: true}
		got := ""
		for _, e := range orPanic(Lifecycle(t.Context(), executionsOf(t, c.log)(), nil, 0, o)) {
			got += fmt.Sprintf("%d:%.1s ", e.Seq, e.Filled.String())
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
