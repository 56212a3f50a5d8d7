package parallel

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// awaitSpins is how often the caller looks at a running task before it sleeps. Waking a thread takes longer than the
// rest of a short task.
const awaitSpins = 1 << 14

// An Ahead runs numbered tasks shortly before its caller needs their results. Helpers run later tasks while the caller
// uses the result of an earlier one, and the caller runs a task itself whenever it would otherwise wait. So the caller
// is one of the workers, and needs no helper to make progress.
type Ahead struct {
	task  func(worker, i int)
	tasks int64
	limit func() int // of the context; may be nil

	next    atomic.Int64   // the first task that no worker has taken
	awaited atomic.Int64   // the results before this task are no longer in use
	done    []atomic.Int64 // a ring, with 1 plus the number of the last finished task in each place

	room     []chan struct{} // wakes each helper
	finished chan struct{}   // wakes the caller
	helpers  sync.WaitGroup
	panicked atomic.Pointer[string]
}

// StartAhead starts workers-1 helpers for the tasks from 0 to n-1. Task i begins only after the caller has awaited a
// task above i-window, so the results fit a ring of that size. The caller is worker 0, and must call Stop.
func StartAhead(ctx context.Context, workers, n, window int, task func(worker, i int)) *Ahead {
	a := &Ahead{task: task, tasks: int64(n), done: make([]atomic.Int64, window), finished: make(chan struct{}, 1)}
	a.limit, _ = ctx.Value(limitKey{}).(func() int)
	for worker := 1; worker < min(workers, n); worker++ {
		room := make(chan struct{}, 1)
		a.room = append(a.room, room)
		a.helpers.Go(func() { a.help(worker, room) })
	}
	return a
}

// aheadPerWorker is how many results of each worker Ordered lets wait for their turn.
const aheadPerWorker = 2

// Ordered is the loop over an Ahead for tasks that return their results. It passes each result to use, in order and on
// the caller's goroutine. It ends with the first error of use, so a task reports its own error in its result.
func Ordered[T any](ctx context.Context, workers, n int, task func(worker, i int) T, use func(T) error) error {
	results := make([]T, aheadPerWorker*max(1, workers))
	a := StartAhead(ctx, workers, n, len(results), func(worker, i int) { results[i%len(results)] = task(worker, i) })
	defer a.Stop()
	for i := range n {
		GiveWay()
		a.Await(i)
		var none T
		result := results[i%len(results)]
		results[i%len(results)] = none
		if err := use(result); err != nil {
			return err
		}
	}
	return nil
}

// Await returns when task i has finished. Call it with ascending numbers. It passes on the panic of a helper.
func (a *Ahead) Await(i int) {
	window := len(a.done)
	a.awaited.Store(int64(i))
	if a.next.Load()-int64(i) <= int64(window/2) { // a helper that is woken for each task would mostly sleep
		for _, room := range a.room {
			signal(room)
		}
	}
	for spins := 0; a.done[i%window].Load() <= int64(i); spins++ {
		if !a.runNext(0) && spins >= awaitSpins {
			<-a.finished
		}
	}
	if text := a.panicked.Load(); text != nil {
		panic(*text)
	}
}

// Stop returns when all helpers have ended. Each finishes only the task that it has begun.
func (a *Ahead) Stop() {
	a.next.Store(a.tasks)
	for _, room := range a.room {
		close(room)
	}
	a.helpers.Wait()
}

func (a *Ahead) help(worker int, room <-chan struct{}) {
	mayRun := func() bool { return a.limit == nil || worker < a.limit() }
	for isOpen := true; isOpen; _, isOpen = <-room {
		for mayRun() && a.runNext(worker) {
			signal(a.finished)
			GiveWay()
		}
	}
}

// runNext runs the next task. It reports false if no task is left, or the ring has no place for the result.
func (a *Ahead) runNext(worker int) bool {
	for {
		i := a.next.Load()
		if i >= min(a.tasks, a.awaited.Load()+int64(len(a.done))) {
			return false
		}
		if a.next.CompareAndSwap(i, i+1) {
			a.run(worker, i)
			return true
		}
	}
}

func (a *Ahead) run(worker int, i int64) {
	defer a.done[i%int64(len(a.done))].Store(i + 1)
	if worker > 0 {
		defer a.keepPanic()
	}
	a.task(worker, int(i))
}

func (a *Ahead) keepPanic() {
	if reason := recover(); reason != nil {
		a.panicked.Store(new(fmt.Sprintf("%v\n%s", reason, debug.Stack())))
	}
}

// signal wakes the receiver of a channel that has one place, now or at its next receive.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
