package store

import (
	"context"
	"sync/atomic"
)

// A turn is a mutex whose wait ends with a context. A channel alone would do, but its two operations would be a sixth
// of a Send.
type turn struct {
	taken   atomic.Bool
	waiting atomic.Int32
	next    chan struct{} // holds one: the turn has been free since a waiter last tried
}

func (t *turn) take(ctx context.Context) error {
	if t.waiting.Load() == 0 && t.taken.CompareAndSwap(false, true) {
		return nil
	}
	// From here on, give sees a waiter. Only the first tries at once, so that none is overtaken again and again.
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
