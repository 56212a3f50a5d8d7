package query

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

func TestPinnedSetIsItsFirstRecords(t *testing.T) {
	for seed := range longtest.Pick[uint64](1, 8, 80) {
		r := rand.New(rand.NewPCG(seed, 72))
		log, a, b := dailyExecutions(r, 4), r.IntN(256), r.IntN(256)
		pinned, model := executionsOf(t, log[:256], log[256:])(), executionsOf(t, log[:a], log[256:][:b])()
		internalAPI{}.Pin(pinned, []stream.Seq{stream.Seq(a), stream.Seq(b)})
		for _, mode := range []AmendmentMode{IgnoreAmendments, ApplyAmendments} {
			sameAggregates(t, pinned.Amend(AmendmentOptions{Mode: mode}), model.Amend(AmendmentOptions{Mode: mode}),
				Count(), Max("ts"), Max("day"), Sum("qty"), Quantile("px", 0.3), Distinct("order"))
		}
	}
}

// No other aggregate, and no rule for amendments, reads the field here.
func TestEachAggregateAloneSeesCorrections(t *testing.T) {
	log := dailyExecutions(rand.New(rand.NewPCG(1, 73)), 2)
	for i := range log {
		log[i].Client, log[i].Prior = id40("CLIENT-ORDER-%d", i), id40("P%d", i)
	}
	stored, model := executionsOf(t, log)().Amend(AmendmentOptions{}), executionsOf(t, naiveFills(log)...)()
	for _, field := range memberNames(model.s) {
		sameAggregates(t, stored, model, Distinct(field), First(field), Latest(field))
	}
}

func sameAggregates(t *testing.T, q, model *Query, aggs ...Agg) {
	t.Helper()
	for _, agg := range aggs {
		text := func(q *Query) string {
			r := orPanic(q.Run(t.Context(), agg))
			return fmt.Sprint(r.At(0, 0), string(r.AppendID(nil, 0, 0)))
		}
		if got, want := text(q), text(model); got != want {
			t.Errorf("%v: got %s, want %s", agg, got, want)
		}
	}
}
