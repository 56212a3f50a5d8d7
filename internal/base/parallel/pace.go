package parallel

import (
	"context"
	"sync"
	"time"
)

// paceTurn is how long paced work runs before it rests.
const paceTurn = 5 * time.Millisecond

// A Pace keeps the work of one goroutine at a time to a share of a processor.
type Pace struct {
	restPerWork time.Duration

	mu    sync.Mutex
	began time.Time // of the work since the last rest
}

type paceKey struct{}

// Paced returns a context whose work takes only one of so many parts of the time, from now on.
func Paced(ctx context.Context, parts int) context.Context {
	return context.WithValue(ctx, paceKey{}, &Pace{restPerWork: time.Duration(parts - 1), began: time.Now()})
}

// PaceOf returns the pace of a context, or nil.
func PaceOf(ctx context.Context) *Pace {
	p, _ := ctx.Value(paceKey{}).(*Pace)
	return p
}

// Keep rests if the work has had its turn, but not beyond the end of ctx. Call it after each small step. p may be nil.
func (p *Pace) Keep(ctx context.Context) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	worked := time.Since(p.began)
	if worked < paceTurn {
		return
	}
	select {
	case <-time.After(worked * p.restPerWork):
	case <-ctx.Done():
	}
	p.began = time.Now()
}
