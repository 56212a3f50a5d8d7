package server

import (
	"context"
	"time"

	"example.com/ledger/internal/base/wait"
	"example.com/ledger/internal/host"
)

// stallTime is how long a request may wait for a bucket or an anchor before others get what it holds, and before
// a shutdown stops waiting for it.
const stallTime = time.Second

// during returns a handle for one request, whose waits for a bucket end with ctx. It shares h's hold on the
// stream, so it must not be released.
func (h *Handle) during(ctx context.Context) *Handle {
	return &Handle{View: host.For(ctx, h.View), registry: h.registry, entry: h.entry, writer: h.writer,
		assumed: h.assumed}
}

// endingOnStall returns the context of a client's request. A shutdown lets the request finish unless it is stalled.
func (c *conn) endingOnStall(ctx context.Context, r *reading) context.Context {
	return wait.OnStall(wait.ForClient(ctx), stallTime, func() func() {
		c.cancelOnDrain(r)
		return nil
	})
}
