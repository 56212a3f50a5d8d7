package budget

import (
	"context"
	"errors"
	"sync"
	"time"
)

// Room returns the limit of b, or what is free in its shared budget if that is less. Memory that only makes a query
// faster should be a small part of it.
func Room(b *Budget) int64 {
	root := b
	for root.parent != nil {
		root = root.parent
	}
	if !root.shared {
		return b.limit
	}
	return min(b.limit, root.limit-root.Used())
}

// Work notes that a query of a shared budget is running, and so will soon release memory, until done is called.
func Work(shared *Budget) (done func()) {
	shared.working.Add(1)
	return func() { shared.working.Add(-1) }
}

// Crowded reports whether other queries may have caused the error of the one that has b. A table that has met ErrBusy
// grows in other steps, which can exceed a limit that is enough otherwise.
func Crowded(b *Budget, err error) bool {
	return errors.Is(err, ErrBusy) || (errors.Is(err, ErrExceeded) && b.metBusy.Load())
}

const (
	// Wait is how long a query waits for memory, including its time in line. Then it has one more attempt.
	Wait = 30 * time.Second
	// Stall is how long others wait for the memory of a query that itself waits for a bucket or its client.
	Stall = 2 * time.Second
)

// Retry repeats an attempt that has lacked so many bytes of a shared budget, once there is room for them. An attempt
// calls onResult before it waits for its client, and holds no scan slot when it returns. shared may be nil.
func Retry(ctx context.Context, shared *Budget, attempt func(onResult func()) (lacked int64, err error)) error {
	lacked, err := attempt(func() {})
	if lacked == 0 || shared == nil {
		return err
	}
	waiting, cancel := context.WithTimeout(ctx, Wait)
	defer cancel()
	done, err := takeTurn(ctx, shared)
	if err != nil {
		return err
	}
	done = sync.OnceFunc(done)
	defer done()
	for hasRoom := true; hasRoom && lacked > 0; { // the last attempt may need less than its limit
		hasRoom = awaitRoom(waiting, shared, lacked)
		lacked, err = attempt(done)
	}
	return err
}

// takeTurn waits for the queries that have met ErrBusy earlier. They run again one at a time, so that they do not
// take the memory from each other once more.
func takeTurn(ctx context.Context, shared *Budget) (done func(), err error) {
	if !shared.shared { // it only lies within the shared one
		return nil, ErrBusy
	}
	select {
	case shared.turn <- struct{}{}:
		return func() { <-shared.turn }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// awaitRoom reports whether a shared budget gets so many free bytes. It gives up when ctx ends, and when no query has
// run for the time Stall. The memory is then held by results that their clients do not read.
func awaitRoom(ctx context.Context, shared *Budget, bytes int64) bool {
	const period = 5 * time.Millisecond
	for idle := time.Duration(0); idle < Stall && ctx.Err() == nil; idle += period {
		if Room(shared) >= bytes {
			return true
		}
		if shared.working.Load() > 0 {
			idle = 0
		}
		time.Sleep(period)
	}
	return false
}
