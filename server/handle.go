package server

import (
	"context"
	"fmt"
	"iter"
	"time"

	"example.com/ledger/internal/host"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A View is what can be read of a stream, whether this process owns it or
// another one does: a *stream.Stream or a *stream.Reader.
type View interface {
	Info() stream.Info
	Schema() *schema.Schema
	Cursors() stream.Cursors
	Stats() (stream.Stats, error)
	Consumers() ([]stream.ConsumerInfo, error)
	Snapshot() (*stream.Snapshot, error)
	Tail(ctx context.Context, from stream.Seq) iter.Seq2[stream.Batch, error]
}

// A Handle is one user's hold on an open stream. After a failed write or sync, and
// when the Registry is closed, its methods return stream.ErrPoisoned or
// stream.ErrClosed: release it and acquire the stream again.
type Handle struct {
	View
	registry *Registry
	entry    *entry
	writer   host.Writer // nil if the server only reads
	released bool
	assumed  bool // the stream had several schema versions when it was opened, and useSchema was not called
}

// Name returns the stream's name.
func (h *Handle) Name() string { return h.entry.name }

// Dir returns the stream's directory, for stream.OpenConsumer and the like.
func (h *Handle) Dir() string { return h.registry.dir(h.entry.name) }

// writable returns nil if Append can append: by the stream, or by a cluster's node. The error
// is ErrReadOnly.
func (h *Handle) writable() error {
	if h.writer == nil {
		return ErrReadOnly
	}
	return nil
}

// Writer returns the stream to append to, if the Registry owns it. The error is ErrReadOnly.
// Don't close it.
func (h *Handle) Writer() (*stream.Stream, error) {
	if w, ok := h.View.(*stream.Stream); ok {
		return w, nil
	}
	return nil, ErrReadOnly
}

// Snapshot takes a snapshot of what is there now. The error may also be wire.ErrDiverged.
func (h *Handle) Snapshot() (*stream.Snapshot, error) {
	if err := h.registry.mode.serves(h.Name()); err != nil {
		return nil, err
	}
	return h.View.Snapshot()
}

// Tail yields records from a number on, and new ones as they come: see stream.Tail. The error may
// also be wire.ErrDiverged.
func (h *Handle) Tail(ctx context.Context, from stream.Seq) iter.Seq2[stream.Batch, error] {
	return func(yield func(stream.Batch, error) bool) {
		for b, err := range h.View.Tail(ctx, from) {
			if err == nil {
				err = h.registry.mode.serves(h.Name())
			}
			if !yield(b, err) || err != nil {
				return
			}
		}
	}
}

// gone reports whether the stream was closed, though it is in use: another Acquire opens
// it again.
func (h *Handle) gone() bool {
	select {
	case <-h.entry.gone:
		return true
	default:
		return false
	}
}

// Release ends the use of the stream. Snapshots live on. Call it once all calls of
// the handle's methods have returned, from one goroutine; a second time it does
// nothing.
func (h *Handle) Release() {
	if !h.released {
		h.released = true
		h.registry.release(h.entry)
	}
}

// fresh returns nil when the handle's server has all that was acknowledged longer ago than most, which
// it waits for some time. Only a cluster's node may lack any: the error is wire.ErrStale.
func (h *Handle) fresh(ctx context.Context, most time.Duration) error {
	if h.ageUnknown() {
		return errAgeUnknown
	}
	return h.registry.mode.fresh(ctx, most)
}

var errAgeUnknown = fmt.Errorf("%w: this server does not run the cluster node", wire.ErrStale)

// ageUnknown reports whether the server reads a cluster's stream without being its node.
func (h *Handle) ageUnknown() bool { return h.writer == nil && h.replicated() }

// replicated reports whether the stream is a cluster's. Of one that is appended to here it needs no lock.
func (h *Handle) replicated() bool {
	r, reads := h.View.(*stream.Reader)
	return reads && r.Info().Durability == stream.Replicated
}

// Cursors returns how far the stream is. All that a cluster's node shows is on the disks of a majority,
// whatever is on its own.
func (h *Handle) Cursors() stream.Cursors {
	now := h.View.Cursors()
	if h.replicated() {
		now.Durable = now.Published
	}
	return now
}

// Stats returns the stream's figures, with what Cursors says of a cluster's, and its consumers as they are now.
func (h *Handle) Stats() (stream.Stats, error) {
	h.registry.mode.showConsumers()
	s, err := h.View.Stats()
	if h.replicated() {
		s.DurableSeq, s.DurableLag = s.NextSeq, 0
		h.registry.mode.completeStats(h, &s)
	}
	return s, err
}

// Consumers returns where the stream's consumers are now.
func (h *Handle) Consumers() ([]stream.ConsumerInfo, error) {
	h.registry.mode.showConsumers()
	return h.View.Consumers()
}

// Settings is Info with the settings in force. A cluster keeps the retention policy in its own state.
// Schema is the newest version.
func (h *Handle) Settings() stream.Info {
	info := h.Info()
	if _, writes := h.View.(*stream.Stream); !writes { // a reader has the settings of its last snapshot
		if now, err := stream.ReadInfo(h.Dir()); err == nil && now.ID == info.ID {
			info = now
		}
	}
	if info.History != nil {
		info.Schema = info.History.Newest().Schema
	}
	h.registry.mode.completeSettings(h.Name(), &info)
	return info
}
