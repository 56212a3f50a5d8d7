package query

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

var livelyHistories = []func(spoiler, int) (own, fills history){livelyStates, livelyExecutions, livelyRequests}

func (h history) snapshot(t *testing.T) *stream.Snapshot {
	w := orPanic(stream.Create(t.TempDir(), stream.Options{Schema: h.schema, Capacity: 1024, Durability: stream.Os,
		Meanings: h.meanings}))
	t.Cleanup(func() { orPanic(0, w.Close()) })
	for batch := range slices.Chunk(h.rows, 1024) {
		_, _, err := w.Append(slices.Concat(batch...))
		orPanic(0, err)
	}
	v := orPanic(w.Snapshot())
	t.Cleanup(func() { orPanic(0, v.Close()) })
	return v
}

// boundRun returns a run for the open orders of a history, before any replay.
func boundRun(t *testing.T, own, fills history) *orderRun {
	o := &OrderOptions{Open: true, FillFields: own.fillFields, Amendments: own.amendments,
		OrderDictionary: own.words, FillDictionary: fills.words}
	r := newOrderRun(unguarded(From(own.snapshot(t))).withNames(own.words).oneBudget(), o)
	var ofFills *Query
	if fills.rows != nil {
		ofFills = unguarded(From(fills.snapshot(t))).withNames(fills.words)
	}
	orPanic(0, r.learnNaming(t.Context(), ofFills))
	orPanic(0, r.bind(t.Context(), ofFills))
	return r
}

// comparePass checks the open orders of the records that a pass keeps against those of all records. It returns the
// number of the open orders, and of the orders among the kept records. ok is false if the pass has given up.
func comparePass(t *testing.T, r *orderRun, lingering int) (open, kept int, ok bool) {
	if !r.mayPass() {
		return 0, 0, false
	}
	records, _, err := r.findKept(t.Context(), lingering)
	if err != nil {
		return 0, 0, false
	}
	narrow, err := r.replayPicked(t.Context(), records)
	if err != nil {
		return 0, 0, false
	}
	for range narrow.table.All {
		kept++
	}
	whole := orPanic(new(*r).pass(t.Context(), func(*orderRun) error { return nil }))
	orPanic(0, whole.finish(t.Context()))
	got, want := describeOpen(narrow.list()), describeOpen(whole.list())
	for _, row := range want {
		if !slices.Contains(got, row) {
			t.Errorf("the pass loses %s", row)
		}
	}
	if !t.Failed() {
		wantLines(t, "the open orders", got, want)
	}
	return len(want), kept, true
}

func TestPassAgreesWithTheReplay(t *testing.T) {
	const orders = 1500
	histories := slices.Delete(slices.Clone(markedHistories), 3, 4) // oddTrades has no orders
	for _, lively := range slices.Repeat(livelyHistories, 3) {
		histories = append(histories, func(r *rand.Rand) (own, fills history) {
			return lively(spoiler{r, pickOne(r, 25, 60)}, orders)
		})
	}
	seeds, compared := longtest.Pick(2, 10, 300)*len(histories), 0
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(uint64(seed), 197))
			own, fills := histories[seed%len(histories)](r)
			if _, _, ok := comparePass(t, boundRun(t, own, fills), pickOne(r, 1, 8, lingeringOrders)); ok {
				compared++
			}
		})
	}
	if compared < seeds*2/3 {
		t.Errorf("the pass has finished only %d of %d histories", compared, seeds)
	}
}

func TestPassKnowsReplacementsPendingStatesAndLateCancellations(t *testing.T) {
	const orders = 600
	for seed := range 12 * len(livelyHistories) {
		own, fills := livelyHistories[seed%len(livelyHistories)](spoiler{Rand: rand.New(rand.NewPCG(uint64(seed), 1))},
			orders)
		open, kept, ok := comparePass(t, boundRun(t, own, fills), lingeringOrders)
		if !ok || open == 0 || kept != open {
			t.Errorf("seed %d: the pass has finished: %v; it keeps %d orders, of which %d are open", seed, ok, kept, open)
		}
	}
}

// A replay of all records goes by time if a later part of a log is much older.
func TestPassNoticesTheLogOfAnEarlierDay(t *testing.T) {
	for _, c := range []struct {
		behind      int
		isUnordered bool
		err         error
	}{{0, false, nil}, {generationMost / 2, false, errNotPlain}, {3 * generationMost, true, nil}} {
		var clock passClock
		clock.observe([]int64{10, 20}, 100)
		clock.observe([]int64{20, 30}, 100+c.behind)
		clock.observe([]int64{40, 15}, 200+c.behind)
		if isUnordered, err := clock.isUnordered(200+c.behind, 1); isUnordered != c.isUnordered || err != c.err {
			t.Errorf("%d orders behind: got %v, %v", c.behind, isUnordered, err)
		}
	}
}
