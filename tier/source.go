package tier

import (
	"context"
	"errors"

	"example.com/ledger/internal/tierapi"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A source is the local stream as one upload sees it.
type source struct {
	snap    *stream.Snapshot
	durable uint64 // only records below may be uploaded
	files   *smallFiles
	cut     *tierapi.Cut // nil unless the stream is replicated
}

// withSource calls f with the stream in the Tier's directory. A replica is refused: only its
// cluster knows what is committed.
func (t *Tier) withSource(f func(*source) error) error {
	if t.replicated() {
		return errReplicated
	}
	if t.o.Sync != nil {
		if err := t.o.Sync(); err != nil {
			return err
		}
	}
	files, err := t.readFiles()
	if err != nil {
		return err
	}
	r, err := stream.OpenReader(t.dir)
	if err != nil {
		return err
	}
	snap, err := r.Snapshot()
	if err != nil {
		return errors.Join(err, r.Close())
	}
	defer func() { _, _ = snap.Close(), r.Close() }() // they were only read
	if err := files.readAfter(t); err != nil {
		return err
	}
	if files.set, err = membershipOf(t.dir); err != nil {
		return err
	}
	return f(&source{snap: snap, durable: uint64(min(r.Cursors().Durable, snap.End())), files: files})
}

// index is the log index of a replica, and 0 for other streams.
func (s *source) index() uint64 {
	if s.cut == nil {
		return 0
	}
	return s.cut.Index
}

// ready reports whether a sealed segment may be uploaded.
func (s *source) ready(ctx context.Context, h segment.Header) bool {
	return h.End() <= s.durable && (s.cut == nil || s.cut.Agreed(ctx, h))
}
