package server

import (
	"context"
	"errors"
	"iter"
	"sync"

	"example.com/ledger/stream"
)

// A watch is how those who wait for records of one stream share a single reader of it:
// the first one waits on the stream, and wakes the others. The writer has one to wake,
// however many there are, and alongside another program's writer one sleeps or spins. The zero
// value is ready.
type watch struct {
	mu   sync.Mutex
	news chan struct{} // closed when the first one goes on; nil while nobody waits
}

// await returns nil when the stream may have something to read at or after a number: new
// records, or the news that some are gone or were given again. It may return too early.
// Errors: the cause of ctx, and those with which a stream's tail ends.
func (h *Handle) await(ctx context.Context, next stream.Seq) error {
	w := &h.entry.watch
	w.mu.Lock()
	published := h.Cursors().Published
	if published > next {
		w.mu.Unlock()
		return nil
	}
	news, first := w.news, w.news == nil
	if first {
		news = make(chan struct{})
		w.news = news
	}
	w.mu.Unlock()
	if !first {
		select {
		case <-news:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	defer func() {
		w.mu.Lock()
		w.news = nil
		w.mu.Unlock()
		close(news) // one of the others is the first now, if it has to wait again
	}()
	return h.registry.mode.await(ctx, h, published)
}

func (n clustered) await(ctx context.Context, h *Handle, from stream.Seq) error {
	err := awaitTail(ctx, n.pinned(h).Tail(ctx, from)) // is woken by the append
	if !errors.Is(err, stream.ErrNotFound) && !errors.Is(err, stream.ErrStreamChanged) {
		return err
	}
	// A node that fetches streams from another has their files before its state lists them.
	if err := n.recheck(h.Name(), err); err != nil {
		return err
	}
	return awaitTail(ctx, n.pinned(h).Tail(ctx, from))
}

// awaitTail waits for the first result of a tail.
func awaitTail(ctx context.Context, tail iter.Seq2[stream.Batch, error]) error {
	for _, err := range tail {
		if errors.Is(err, stream.ErrDropped) || errors.Is(err, stream.ErrRewound) || errors.Is(err, stream.ErrCompacted) {
			return nil // whoever reads on finds out
		}
		if err != nil && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return fromCluster(err)
	}
	return nil
}
