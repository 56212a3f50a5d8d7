package tier

import (
	"fmt"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

func TestQueriesOfABucketDoNotDependOnWorkers(t *testing.T) {
	longtest.Slow(t)
	dir := newStreamOf(t, 280_000, stream.Options{Schema: fills, Capacity: 20_000, Durability: stream.Os})
	tr, _ := tiered(t, dir, 50_000, new(storetest.Memory))
	r, _ := newReader(t, tr, 0)
	snap, err := r.Snapshot()
	noError(t, err)
	defer snap.Close()
	join := query.Join{Name: "r", Right: query.From(snap).Where(query.Eq("qty", 2)), On: []string{"px"}}
	joined, err := query.Scope{Schema: fills, Join: &join}.ParseSelect("sum(r.seq)")
	noError(t, err)
	cells := func(result *query.Result, err error) string {
		noError(t, err)
		return fmt.Sprint(result.Len(), result.At(0, 0), result.At(0, 1), result.Stats)
	}
	ask := func(workers int) string {
		from := func() *query.Query { return query.From(snap).Workers(workers) }
		positions, err := from().Positions(t.Context(), query.PositionOptions{Taker: "px", Side: "qty"})
		noError(t, err)
		return fmt.Sprintln(cells(from().By("qty").AsOf(join).Run(t.Context(), joined...)),
			cells(from().By("ts").Top(3, 0).Run(t.Context(), query.Sum("px"))), positions)
	}
	if got, want := ask(16), ask(1); got != want {
		t.Errorf("16 workers: %.300s\none: %.300s", got, want)
	}
}
