package query

import (
	"context"
	"slices"

	"example.com/ledger/internal/trading/orders"
)

// bustExamplesMax is how many of the latest busts are examined for the habit of their sessions.
const bustExamplesMax = 1024

// bustHabits returns what the sessions do with a busted quantity. All parts of a list share one search.
func (r *orderRun) bustHabits(ctx context.Context) (_ map[int64]orders.BustHabit, err error) {
	if *r.habits == nil {
		*r.habits, err = r.learnBustHabits(ctx)
	}
	return *r.habits, err
}

func (r *orderRun) learnBustHabits(ctx context.Context) (map[int64]orders.BustHabit, error) {
	q := *r.q
	q.pred = Pred{}
	check, _, err := q.newCheck(ctx)
	if err != nil {
		return nil, err
	}
	ids := r.own.amendedIDs
	ids = slices.Clone(ids[max(0, len(ids)-bustExamplesMax):])
	for i, id := range ids { // a key has as many words as the stream's IDs use
		ids[i] = id[:min(len(id), wordSize*check.names[orders.OrderIDs].Words)]
	}
	slices.Sort(ids)
	habits := map[int64]orders.BustHabit{}
	return habits, check.examine(ctx, slices.Compact(ids), func(f *orderRun, sought map[string]bool) error {
		f.table.AddBustHabits(habits, sought)
		return nil
	})
}
