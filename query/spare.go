package query

import (
	"context"

	"example.com/ledger/internal/base/parallel"
)

// sparing returns the context for the workers of q. Unless their number was chosen, they leave a processor to appends.
// The division of the work stays the same, because appends may begin and end while it runs.
func (q *Query) sparing(ctx context.Context) context.Context {
	if q.workers > 0 {
		return ctx
	}
	return parallel.Sparing(ctx)
}

// workersNow is the number of workers for a walk or a pass, which keeps it to its end.
func (q *Query) workersNow() int {
	if q.workers > 0 {
		return q.workers
	}
	return parallel.Processors()
}

// proceed is called before each window. It gives way to appends, keeps the pace, and returns the error of the context.
func (c *cursor) proceed() error {
	parallel.GiveWay()
	c.pace.Keep(c.ctx)
	return c.ctx.Err()
}
