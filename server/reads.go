package server

import (
	"context"
	"fmt"
	"math"
	"sync"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/wire"
)

// A reading is a request under way that isn't an append: most are a Call.
type reading struct {
	cancel  context.CancelCauseFunc
	records bool // it ends when the server drains; guarded by conn.mu

	mu     sync.Mutex
	credit int64         // bytes that may be sent
	more   chan struct{} // signalled by a grant
}

func (r *reading) grant(n uint32) {
	r.mu.Lock()
	r.credit = min(r.credit+int64(n), math.MaxInt32)
	r.mu.Unlock()
	select {
	case r.more <- struct{}{}:
	default:
	}
}

// await returns when there is credit, or the context's cause.
func (r *reading) await(ctx context.Context) error {
	for {
		if !r.exhausted() {
			return context.Cause(ctx)
		}
		select {
		case <-r.more:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (r *reading) exhausted() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.credit <= 0
}

func (r *reading) spend(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.credit -= int64(n)
}

// newReading makes a request known to Grant and Cancel.
func (c *conn) newReading(id uint64) (context.Context, *reading) {
	ctx, cancel := context.WithCancelCause(c.ctx)
	r := &reading{cancel: cancel, credit: protocol.CreditDefault, more: make(chan struct{}, 1)}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reads[id] = r
	return c.endingOnStall(ctx, r), r
}

// cancelOnDrain marks a request that a shutdown does not wait for.
func (c *conn) cancelOnDrain(r *reading) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.records = true; c.draining {
		r.cancel(wire.ErrShutdown)
	}
}

// errCanceled ends a read that the client has cancelled.
var errCanceled = fmt.Errorf("ledger: the read was cancelled: %w", context.Canceled)
