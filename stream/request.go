package stream

import (
	"context"

	"example.com/ledger/retention"
)

// A handle or a snapshot may be bound to a request's context, which then cancels waits for a bucket or an anchor. The
// interfaces Remote, Tier and Evidence take no context, so packages tier and evidence add these optional methods.
type (
	contextRemote interface {
		ViewContext(ctx context.Context, need Seq) (RemoteView, error)
	}
	contextTier interface {
		ConfirmContext(ctx context.Context, chosen []retention.Dropped) ([]retention.Dropped, error)
	}
	contextEvidence interface {
		BeginContext(ctx context.Context, a Action) (done func(error), err error)
	}
)

// SnapshotFor binds a snapshot to a request's context. It must be called before the snapshot is used.
func (internalAPI) SnapshotFor(ctx context.Context, snap *Snapshot) { snap.remote.ctx = ctx }

// StreamFor returns a handle of s that is bound to a request's context.
func (internalAPI) StreamFor(ctx context.Context, s *Stream) *Stream {
	return &Stream{engine: s.engine, view: s.view, principal: s.principal, ctx: ctx}
}

// ReaderFor returns a handle of r that is bound to a request's context.
func (internalAPI) ReaderFor(ctx context.Context, r *Reader) *Reader {
	return &Reader{readerState: r.readerState, view: r.view, ctx: ctx}
}

// ask opens a new view of the bucket, using the request's context if there is one.
func (r *remoteHalf) ask(need Seq) (RemoteView, error) {
	if source, ok := r.source.(contextRemote); ok && r.ctx != nil {
		return source.ViewContext(r.ctx, need)
	}
	return r.source.View(need)
}

func (s *Stream) confirmWith(t Tier, chosen []retention.Dropped) ([]retention.Dropped, error) {
	if t, ok := t.(contextTier); ok && s.ctx != nil {
		return t.ConfirmContext(s.ctx, chosen)
	}
	return t.Confirm(chosen)
}

func (s *Stream) beginWith(e Evidence, a Action) (done func(error), err error) {
	if e, ok := e.(contextEvidence); ok && s.ctx != nil {
		return e.BeginContext(s.ctx, a)
	}
	return e.Begin(a)
}
