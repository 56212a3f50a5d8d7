package parallel

import (
	"context"
	"errors"
	"sync"
)

// aheadPerWorker is how many results of each worker may wait for their turn.
const aheadPerWorker = 2

var errStopped = errors.New("parallel: stopped")

// Ordered is Each for tasks whose results must be used in order. It passes them to use, on the caller's goroutine,
// while later tasks run. It ends with the first error of use, so a task reports its own error in its result.
func Ordered[T any](ctx context.Context, workers, n int, task func(w Worker, i int) T, use func(T) error) error {
	if min(workers, n) <= 1 {
		return Each(ctx, 1, n, func(w Worker, i int) error { return use(task(w, i)) })
	}
	q := newQueue[T](aheadPerWorker * workers)
	var panicked any
	go func() {
		defer close(q.ended)
		defer func() { panicked = recover() }()
		_ = Each(ctx, workers, n, func(w Worker, i int) error { return q.produce(w, i, task) }) // only errStopped
	}()
	defer func() {
		q.stop()
		<-q.ended
		if panicked != nil {
			panic(panicked)
		}
	}()
	return q.consume(n, use)
}

// A queue has a ring of places for results. Task i may begin when the result of task i-len(ring) has been used.
type queue[T any] struct {
	ring  []place[T]
	ended chan struct{}

	mu      sync.Mutex
	changed sync.Cond
	used    int
	stopped bool
}

type place[T any] struct {
	result T
	filled bool
}

func newQueue[T any](size int) *queue[T] {
	q := &queue[T]{ring: make([]place[T], size), ended: make(chan struct{})}
	q.changed.L = &q.mu
	return q
}

func (q *queue[T]) change(f func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f()
	q.changed.Broadcast()
}

func (q *queue[T]) stop() { q.change(func() { q.stopped = true }) }

// await waits until ready holds, and reports whether the work goes on.
func (q *queue[T]) await(ready func() bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	for !q.stopped && !ready() {
		q.changed.Wait()
	}
	return !q.stopped
}

func (q *queue[T]) produce(w Worker, i int, task func(Worker, int) T) error {
	if !q.await(func() bool { return i < q.used+len(q.ring) }) {
		return errStopped
	}
	returned := false
	defer func() {
		if !returned { // nobody must wait for the result of a task that has panicked
			q.stop()
		}
	}()
	result := task(w, i)
	returned = true
	q.change(func() { q.ring[i%len(q.ring)] = place[T]{result, true} })
	return nil
}

func (q *queue[T]) consume(n int, use func(T) error) error {
	for i := range n {
		next := &q.ring[i%len(q.ring)]
		if !q.await(func() bool { return next.filled }) {
			return errStopped
		}
		if err := use(next.result); err != nil {
			return err
		}
		q.change(func() {
			*next = place[T]{}
			q.used++
		})
	}
	return nil
}
