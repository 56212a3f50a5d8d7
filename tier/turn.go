package tier

import (
	"context"
	"errors"
	"sync"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/tier/bucket"
)

// A turn lets one reader at a time ask the bucket for what all of them need. Unlike with a mutex, the others can
// give up. The zero value is ready.
type turn struct {
	mu      sync.Mutex
	current *attempt
}

type attempt struct {
	done chan struct{}
	err  error // once done is closed; nil unless the bucket was out of reach
}

// take calls f when no other call is running. If the running one cannot reach the bucket, this one fails too:
// otherwise each reader would add its own patience to the wait of the next.
func (t *turn) take(ctx context.Context, s *store, f func() error) error {
	defer wait.Begin(ctx)()
	mine := &attempt{done: make(chan struct{})}
	for other := t.claim(mine); other != mine; other = t.claim(mine) {
		select {
		case <-other.done:
		case <-ctx.Done():
			return s.interrupted(ctx)
		}
		if other.err != nil {
			return other.err
		}
	}
	defer t.release()
	err := f()
	if err != nil && ctx.Err() != nil {
		return s.interrupted(ctx)
	}
	if _, request := errors.AsType[*bucket.Error](err); request && bucket.Temporary(err) {
		mine.err = err
	}
	return err
}

// claim returns the running attempt, which is a unless there was one.
func (t *turn) claim(a *attempt) *attempt {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current == nil {
		t.current = a
	}
	return t.current
}

func (t *turn) release() {
	t.mu.Lock()
	defer t.mu.Unlock()
	close(t.current.done)
	t.current = nil
}

// interrupted is the error of a wait for the bucket that ended with ctx.
func (s *store) interrupted(ctx context.Context) error {
	return wait.Interrupted(ctx, "the bucket "+s.b.String())
}
