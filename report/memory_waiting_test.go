package report

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/query"
)

func TestQueryWaitsForTheMemoryOfOthers(t *testing.T) {
	j := newJournal(t, 100)
	for othersRun, want := range map[bool]error{true: nil, false: query.ErrMemoryBusy} {
		synctest.Test(t, func(t *testing.T) {
			shared := query.SharedBudget(8 << 20)
			if err := shared.Reserve(shared.Limit()); err != nil {
				t.Fatal(err)
			}
			if othersRun {
				defer budget.Work(shared)()
			}
			defer time.AfterFunc(budget.Wait/2, shared.Reset).Stop()
			result := new(Table)
			err := Run(t.Context(), j, Request{"query", Args{"by": "seq"}}, result,
				Options{Admit: admitBriefly, SharedMemory: shared})
			if !errors.Is(err, want) || (err == nil && len(result.Rows) != 100) {
				t.Errorf("others run: %v; %d rows, %v", othersRun, len(result.Rows), err)
			}
		})
	}
}

func TestWaitsForMemoryDoNotAddUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shared := query.SharedBudget(8 << 20)
		if err := shared.Reserve(shared.Limit()); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		var line sync.WaitGroup
		for range 100 {
			line.Go(func() {
				attempt := func(func()) (int64, error) { return 1, shared.Reserve(1) }
				err := budget.Retry(t.Context(), shared, attempt)
				if !errors.Is(err, query.ErrMemoryBusy) {
					t.Errorf("got %v, want %v", err, query.ErrMemoryBusy)
				}
			})
		}
		line.Wait()
		if waited := time.Since(began); waited > budget.Wait+time.Second {
			t.Errorf("the last query has waited for %v", waited)
		}
	})
}

func TestQueryIsRepeatedIfOthersMadeItExceedItsLimit(t *testing.T) {
	const limit = 8 << 20
	j := newJournal(t, 1)
	for others, want := range map[int64]int64{0: 0, limit: limit} {
		shared := query.SharedBudget(limit)
		if err := shared.Reserve(others); err != nil {
			t.Fatal(err)
		}
		d := Definition{run: func(_ context.Context, x *execution) error {
			step := x.memory.Step()
			_ = step.Reserve(1) // like a table that does without doubling
			return step.Reserve(limit + 1)
		}}
		x := &execution{source: j, args: Args{}, request: t.Context(), onResult: func() {},
			o: Options{Admit: admitBriefly, SharedMemory: shared}}
		if lacked, err := x.run(d, Request{}); lacked != want || !errors.Is(err, query.ErrMemory) {
			t.Errorf("others have %d bytes: it lacked %d, want %d; %v", others, lacked, want, err)
		}
	}
}
