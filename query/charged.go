package query

import (
	"cmp"
	"iter"

	"example.com/ledger/internal/base/budget"
)

// oneBudget returns a copy of q whose steps all count against one run's budget.
func (q *Query) oneBudget() *Query {
	run := *q
	run.budget = q.memory()
	return &run
}

// collectCharged is slices.Collect within a budget, for elements that refer to a number of keys each.
func collectCharged[T any](mem *Budget, list iter.Seq[T], keys int) ([]T, error) {
	out := []T{}
	for v := range list {
		if err := cmp.Or(mem.Reserve(int64(keys)*budget.Footprint[Value]()), budget.Append(mem, &out, v)); err != nil {
			return nil, err
		}
	}
	return out, nil
}
