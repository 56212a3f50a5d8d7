package report

import (
	"context"
	"fmt"
	"testing"

	"example.com/ledger/query"
	"example.com/ledger/stream"
)

// An idleJournal ends a following query with the memory that it holds while it waits.
type idleJournal struct {
	*journal
	shared *query.Budget
}

func (j idleJournal) Wait(context.Context, int, stream.Seq) error {
	return fmt.Errorf("waiting with %d bytes", j.shared.Used())
}

func TestIdleFollowerHoldsNoMemory(t *testing.T) {
	j := idleJournal{newJournal(t, 100), query.SharedBudget(64 << 20)}
	r := Request{"candles", Args{"every": "1s", "follow": "true"}}
	if err := Run(t.Context(), j, r, new(Table), Options{SharedMemory: j.shared}); fmt.Sprint(err) !=
		"waiting with 0 bytes" {
		t.Error(err)
	}
}
