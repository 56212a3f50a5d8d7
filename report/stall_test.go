package report

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/query"
)

// A stalledJournal waits for a bucket where it would return its view.
type stalledJournal struct {
	*journal
	before func()
}

func (j stalledJournal) View(ctx context.Context) (*View, error) {
	j.before()
	defer wait.Begin(ctx)()
	<-ctx.Done()
	return nil, wait.Interrupted(ctx, "the bucket")
}

func admitBriefly(ctx context.Context) (context.Context, int, func(), error) {
	ctx, cancel := context.WithCancel(ctx)
	return ctx, 1, cancel, nil
}

func TestStalledQueryGivesUpScarceMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 64 << 20
		x := &execution{request: t.Context(), o: Options{Admit: admitBriefly, SharedMemory: query.SharedBudget(size)}}
		x.memory = newBudget(nil, x.o)
		x.source = stalledJournal{before: func() {
			if err := x.memory.Reserve(size/2 + 1); err != nil {
				t.Error(err)
			}
		}}
		defer x.release()
		if _, err := x.acquire(); !errors.Is(x.failure(err), query.ErrMemoryBusy) {
			t.Errorf("got %v, want %v", err, query.ErrMemoryBusy)
		}
	})
}

// Quotes give up their slot to write, and continue with the same view.
func TestViewOutlivesItsSlot(t *testing.T) {
	x := &execution{request: t.Context(), o: Options{Admit: admitBriefly}}
	defer x.release()
	if err := x.admit(); err != nil {
		t.Fatal(err)
	}
	ctx := x.viewContext()
	x.yieldSlot()
	if err := errors.Join(x.admit(), ctx.Err()); err != nil {
		t.Error(err)
	}
}
