package store

import (
	"context"
	"sync/atomic"
)

// A turn is a mutex whose wait can be cancelled by a context. A channel alone would work, but its send and receive
// would take a sixth of the time of Producer.Send.
type turn struct {
	taken   atomic.Bool
	waiting atomic.Int32
	next    chan struct{} // capacity 1; wakes a waiter when the lock is released
}

func (t *turn) take(ctx context.Context) error {
	if t.waiting.Load() == 0 && t.taken.CompareAndSwap(false, true) {
		return nil
	}
	// While t.waiting is positive, each unlock signals t.next. The first waiter tries the lock at once, because an
	// unlock just before its increment sent no signal. Later waiters await a signal before they try, so that they
	// cannot starve earlier waiters.
	first := t.waiting.Add(1) == 1
	defer t.waiting.Add(-1)
	for try := first; !try || !t.taken.CompareAndSwap(false, true); try = true {
		select {
		case <-t.next:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (t *turn) give() {
	t.taken.Store(false)
	if t.waiting.Load() == 0 {
		return
	}
	select {
	case t.next <- struct{}{}:
	default:
	}
}
