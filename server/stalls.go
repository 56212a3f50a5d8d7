package server

import (
	"context"
	"errors"
	"time"

	"example.com/ledger/internal/host"
	"example.com/ledger/internal/wait"
	"example.com/ledger/stream"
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

// fetchAhead brings the records [from, to) from the bucket, as far as they are there. A read calls it before it takes
// its connection's turn and the memory for a frame, so that it holds neither while it waits.
func fetchAhead(h *Handle, from, to stream.Seq) error {
	snap, err := h.Snapshot()
	if err != nil {
		return err
	}
	defer snap.Close()
	if len(snap.Tiered()) == 0 {
		return nil
	}
	for p, err := range snap.Parts(from, to) {
		if err == nil && p.Remote() {
			err = fetchPart(p)
		}
		if errors.Is(err, stream.ErrDropped) {
			return nil // the read reports it in its place
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func fetchPart(p stream.Part) error {
	g, err := p.Acquire()
	if err != nil {
		return err
	}
	defer p.Release()
	_, err = g.Record(nil, 0) // a record needs every column
	return err
}
