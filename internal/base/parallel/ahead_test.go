package parallel

import (
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// The bubble fails if a goroutine remains.
func TestAheadKeepsResultsUntilTheyAreUsed(t *testing.T) {
	const tasks, window, used = 1000, 6, 700
	for _, workers := range []int{0, 1, 2, 16} {
		synctest.Test(t, func(t *testing.T) {
			var ring [window]int
			var begun atomic.Int64
			a := StartAhead(t.Context(), workers, tasks, window, func(_, i int) {
				begun.Add(1)
				runtime.Gosched()
				ring[i%window] = i
			})
			for i := range used {
				a.Await(i)
				runtime.Gosched()
				if ring[i%window] != i {
					t.Fatalf("%d workers: the result of task %d is that of %d", workers, i, ring[i%window])
				}
			}
			a.Stop()
			if n := begun.Load(); n >= used+window {
				t.Errorf("%d workers have begun %d tasks", workers, n)
			}
		})
	}
}

func TestAheadObeysAChangingLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var limit, helped atomic.Int64
		limit.Store(1)
		ctx := WithLimit(t.Context(), func() int { return int(limit.Load()) })
		a := StartAhead(ctx, 4, 100, 8, func(worker, _ int) { helped.Or(1 << worker) })
		defer a.Stop()
		for i := range 100 {
			if i == 50 && helped.Load() != 1 {
				t.Errorf("with a limit of 1, the workers were %b", helped.Load())
			}
			if i == 50 {
				limit.Store(2)
			}
			a.Await(i)
			synctest.Wait()
		}
		if helped.Load() != 0b11 {
			t.Errorf("with a limit of 2, the workers were %b", helped.Load())
		}
	})
}

func TestAheadPassesOnAHelpersPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := StartAhead(t.Context(), 2, 4, 4, func(_, i int) { panic(fmt.Sprint("task ", i)) })
		defer a.Stop()
		defer func() {
			if got := fmt.Sprint(recover()); !strings.HasPrefix(got, "task ") {
				t.Errorf("recovered %s", got)
			}
		}()
		synctest.Wait()
		a.Await(0)
	})
}
