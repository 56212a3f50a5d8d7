package client

import "context"

// A readHandle provides a stream's handle to one read or consumer request. At a cluster's node, opening
// the stream again with its producer needs a leader, and a reader must not. If the stream has no handle
// on the link yet, the reader therefore opens one without a producer.
type readHandle struct {
	of  *Stream
	own *Stream // nil until it is needed
}

// on returns a handle on the link.
func (r *readHandle) on(ctx context.Context, l *link) (uint32, error) {
	s := r.of
	l.mu.Lock()
	open := l.handles[s] > 0
	l.mu.Unlock()
	if open || s.client.o.Cluster == "" || s.ctx.Err() != nil {
		return s.handle(ctx, l)
	}
	if r.own == nil {
		r.own = &Stream{client: s.client, name: s.name, id: s.opened.ID, schema: s.schema, stale: s.stale,
			wanted: s.wanted, opening: make(chan struct{}, 1)}
		r.own.ctx, r.own.cancel = context.WithCancel(s.ctx)
	}
	return r.own.handle(ctx, l)
}

// release frees the reader's own handle.
func (r *readHandle) release() {
	if r.own != nil {
		r.own.release()
	}
}
