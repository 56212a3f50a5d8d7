// Package parallel runs numbered tasks on several goroutines, so that the outcome is that of a loop over them: the
// error is that of the first task that fails, and a panic reaches the caller's goroutine.
//
// With one worker it is such a loop. With more, all tasks run below crew.work, by which bench/queries tells
// parallel from serial time in a profile.
package parallel

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

type limitKey struct{}

// WithLimit returns a context under which only so many workers of a call run at once, and at least one. The limit
// may change at any time. The other workers pause before their next task, or in Yield.
func WithLimit(ctx context.Context, limit func() int) context.Context {
	return context.WithValue(ctx, limitKey{}, limit)
}

// A Worker is the goroutine that runs a task. The zero value is the only worker of a loop.
type Worker struct {
	Index int // from 0 on; no two tasks with the same index run at once
	crew  *crew
}

// Yield gives way to appends, and pauses while more workers run than the limit allows. A long task calls it every few
// milliseconds, and must not hold anything then that other tasks wait for.
func (w Worker) Yield() {
	GiveWay()
	c := w.crew
	if c == nil || c.limit == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running--
	for c.running >= max(1, c.limit()) {
		c.changed.Wait()
	}
	c.running++
	if c.running < c.limit() {
		c.changed.Signal()
	}
}

// A crew is the workers of one call.
type crew struct {
	tasks int
	task  func(Worker, int) error
	next  atomic.Int64
	limit func() int // may be nil

	mu       sync.Mutex
	changed  sync.Cond // of running or the limit
	running  int
	err      error
	failed   int // the task that err is of
	panicked any
}

// Each runs the tasks from 0 to n-1, and begins them in that order. It begins no more after one has failed.
func Each(ctx context.Context, workers, n int, task func(w Worker, i int) error) error {
	workers = min(workers, n)
	if workers <= 1 {
		for i := range n {
			GiveWay()
			if err := task(Worker{}, i); err != nil {
				return err
			}
		}
		return nil
	}
	c := &crew{tasks: n, task: task, running: workers}
	c.changed.L = &c.mu
	c.limit, _ = ctx.Value(limitKey{}).(func() int)
	var helpers sync.WaitGroup
	for i := 1; i < workers; i++ {
		helpers.Go(func() { c.work(i) })
	}
	c.work(0)
	helpers.Wait()
	if c.panicked != nil {
		panic(c.panicked)
	}
	return c.err
}

//go:noinline
func (c *crew) work(index int) {
	defer func() { c.leave(recover()) }()
	w := Worker{Index: index, crew: c}
	for {
		w.Yield()
		i := int(c.next.Add(1) - 1)
		if i >= c.tasks {
			return
		}
		if err := c.task(w, i); err != nil {
			c.fail(i, err)
		}
	}
}

func (c *crew) fail(task int, err error) {
	c.next.Store(int64(c.tasks))
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err == nil || task < c.failed {
		c.err, c.failed = err, task
	}
}

func (c *crew) leave(panicked any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if panicked != nil {
		c.next.Store(int64(c.tasks))
		c.panicked = fmt.Sprintf("%v\n%s", panicked, debug.Stack())
	}
	c.running--
	c.changed.Broadcast()
}
