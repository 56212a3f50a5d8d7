package cluster

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"
)

// An age says up to when this node's streams are known to be complete.
type age struct {
	mu sync.Mutex
	at time.Time // all that was acknowledged anywhere before is here; zero if that was never known
}

func (a *age) complete(at time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.since(at) < a.since(a.at) {
		a.at = at
	}
}

func (a *age) now() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.since(a.at)
}

// since goes by the clock that counts more: the monotonic one stands still while a machine sleeps.
func (a *age) since(at time.Time) time.Duration {
	if at.IsZero() {
		return math.MaxInt64
	}
	now := time.Now()
	return max(0, now.Sub(at), now.Round(0).Sub(at.Round(0)))
}

// Staleness returns how old what is read here may be: this node's streams have all that was
// acknowledged, at any node, longer ago. It goes by this node's clock alone. It is about a second as
// long as a majority can be asked, and grows while none can, or the node lags. math.MaxInt64 means
// that it isn't known yet.
func (n *Node) Staleness() time.Duration { return n.age.now() }

// Fresh returns nil when Staleness is at most so much, which 0 makes a Barrier. It asks a majority only
// if the node doesn't know. If ctx ends first the error is a *StaleError, and another node may serve.
func (n *Node) Fresh(ctx context.Context, most time.Duration) error {
	if most > 0 && n.Staleness() <= most {
		return nil
	}
	err := n.Barrier(ctx)
	if err != nil && ctx.Err() != nil {
		err = &StaleError{Staleness: n.Staleness(), Most: most}
	}
	return err
}

// A StaleError is ErrStale with how old what the node has may be.
type StaleError struct{ Staleness, Most time.Duration }

// Error names both times.
func (e *StaleError) Error() string {
	if e.Staleness == math.MaxInt64 {
		return fmt.Sprintf("%v: it has not reached a quorum yet", ErrStale)
	}
	return fmt.Sprintf("%v: by up to %v, and the limit is %v", ErrStale, e.Staleness.Round(time.Millisecond), e.Most)
}

// Unwrap lets errors.Is find ErrStale.
func (e *StaleError) Unwrap() error { return ErrStale }

// keepAge finds out again and again how old the node's streams are.
func (n *Node) keepAge() {
	for n.Barrier(n.ctx) == nil {
		pause(n.ctx, ageEvery)
	}
}

// ageEvery is how often a majority is asked while nobody reads.
const ageEvery = time.Second
