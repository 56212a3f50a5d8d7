package query

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/base/memo"
)

func TestSecondFilteredQueryBeginsMarks(t *testing.T) {
	for name, lively := range map[string]func(spoiler, int) (own, fills history){
		"states": livelyStates, "executions": livelyExecutions} {
		own, _ := lively(spoiler{Rand: rand.New(rand.NewPCG(1, 1))}, 600)
		v, use := own.snapshot(t), &memo.Use{Memo: new(memo.Memo), IsEager: true}
		openOrders := func(ctx context.Context) []string {
			return describeOpen(orPanic(Orders(ctx, unguarded(From(v)).Where(Eq("sym", 1)), nil, OrderOptions{Open: true})))
		}
		want := openOrders(memo.With(t.Context(), &memo.Use{IsOff: true}))
		var searches []int64
		for range 4 {
			wantLines(t, name, openOrders(memo.With(t.Context(), use)), want)
			searches = append(searches, use.Searches.Load())
		}
		if len(want) == 0 || searches[1] != 1 || searches[3] != 1 {
			t.Errorf("%s: %d open orders; the searches of all records so far are %v", name, len(want), searches)
		}
	}
}

func TestFilteredQueriesBeginMarksEverMoreSeldom(t *testing.T) {
	v := regularReports(t, 1000)
	s := markSearch{streams: []linkedStream{{q: From(v)}}}
	wish := wishFor(memo.With(t.Context(), &memo.Use{Memo: new(memo.Memo)}), memo.Name{Home: t.TempDir()})
	hurried, cancel := context.WithTimeout(t.Context(), time.Nanosecond)
	defer cancel()
	var due []int
	for query := 1; query <= 8; query++ {
		if query == 2 && wish.isDue(hurried, s) {
			t.Error("a query without the time for it begins marks")
		}
		if wish.isDue(t.Context(), s) {
			due = append(due, query)
		}
	}
	if want := []int{2, 4, 8}; !slices.Equal(due, want) {
		t.Errorf("the queries %v begin marks, want %v", due, want)
	}
}
