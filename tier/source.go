package tier

import (
	"context"
	"errors"

	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A source is the local stream as one upload sees it.
type source struct {
	snap    *stream.Snapshot
	durable uint64 // only records below may be uploaded
	files   *smallFiles
	shipped uint64       // see Root.Shipped; only an upload sets it
	cut     *tierapi.Cut // nil unless the stream is replicated

	filesOnly bool // no segment is uploaded

	sources *[]sourceEnd // nil until Tier.sourcesOf has stored them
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

// withSourceAfterTail is withSource for an upload, whose small files replace those of the pieces stored so far.
// The caller has the turn.
func (t *Tier) withSourceAfterTail(ctx context.Context, f func(*source) error) error {
	if t.state.Epoch == 0 {
		t.noTail = true
	}
	if t.replicated() || t.noTail && !t.mayShip() {
		return t.withSource(f)
	}
	shipped, err := t.store.tailEnd(ctx, &manifest{Epoch: t.state.Epoch, End: t.state.End})
	if err != nil {
		return err
	}
	t.noTail = shipped <= t.state.End
	return t.withSource(func(s *source) error {
		if !t.noTail {
			s.shipped = shipped
		}
		return f(s)
	})
}

// mayShip reports whether this Tier or the stream's server may have stored pieces.
func (t *Tier) mayShip() bool {
	s, _ := SettingsOf(t.info) // a stream without valid settings has no server that ships
	return s.TailSeconds > 0 || t.tail.pieces.Load() > 0
}

// news reports whether a restore of root and its tail may get other small files than those of s.
func (s *source) news(root *manifest) bool {
	return s.shipped > max(root.End, root.Shipped) || s.files.news(root)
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
	return !s.filesOnly && h.End() <= s.durable && (s.cut == nil || s.cut.Agreed(ctx, h))
}
