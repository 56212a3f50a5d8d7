package parallel

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

func TestEachReturnsTheFirstError(t *testing.T) {
	for _, workers := range []int{1, 2, 16} {
		var done [100]atomic.Bool
		err := Each(t.Context(), workers, len(done), func(_ Worker, i int) error {
			runtime.Gosched()
			done[i].Store(true)
			if i >= 40 {
				return fmt.Errorf("task %d", i)
			}
			return nil
		})
		if fmt.Sprint(err) != "task 40" || !done[39].Load() || done[99].Load() {
			t.Errorf("%d workers: %v", workers, err)
		}
	}
}

func TestOrderedUsesResultsInOrder(t *testing.T) {
	enough := errors.New("enough")
	for _, workers := range []int{1, 2, 16} {
		var got []int
		var begun atomic.Int64
		err := Ordered(t.Context(), workers, 1000, func(_, i int) int {
			begun.Add(1)
			runtime.Gosched()
			return i
		}, func(i int) error {
			got = append(got, i)
			if i == 499 {
				return enough
			}
			return nil
		})
		tooFar := begun.Load() > int64(500+aheadPerWorker*workers)
		if !errors.Is(err, enough) || len(got) != 500 || !slices.IsSorted(got) || tooFar {
			t.Errorf("%d workers: %v after %d results of %d tasks", workers, err, len(got), begun.Load())
		}
	}
}

func TestLimitPausesWorkersWithinTasks(t *testing.T) {
	var running atomic.Int64
	ctx := WithLimit(t.Context(), func() int { return 2 })
	err := Each(ctx, 16, 16, func(w Worker, _ int) error {
		for range 50 {
			w.Yield()
			n := running.Add(1)
			runtime.Gosched()
			running.Add(-1)
			if n > 2 {
				return fmt.Errorf("%d workers run at once", n)
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

func TestPanicReachesTheCaller(t *testing.T) {
	defer func() {
		if got := fmt.Sprint(recover()); !strings.Contains(got, "task 7") {
			t.Errorf("recovered %s", got)
		}
	}()
	_ = Ordered(t.Context(), 4, 100, func(_, i int) int {
		if i == 7 {
			panic("task 7")
		}
		return i
	}, func(int) error { return nil })
}
