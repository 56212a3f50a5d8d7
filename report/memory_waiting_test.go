package report

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/internal/budget"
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
			defer time.AfterFunc(memoryWait/2, shared.Reset).Stop()
			result := new(Table)
			err := Run(t.Context(), j, Request{"query", Args{"by": "seq"}}, result,
				Options{Admit: admitBriefly, SharedMemory: shared})
			if !errors.Is(err, want) || (err == nil && len(result.Rows) != 100) {
				t.Errorf("others run: %v; %d rows, %v", othersRun, len(result.Rows), err)
			}
		})
	}
}
