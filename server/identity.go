package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/stream"
)

// AcquireID is Acquire for a caller that knows the stream's ID. If the name now belongs to a
// different stream, the error is stream.ErrStreamChanged. The zero ID accepts any stream.
func (r *Registry) AcquireID(ctx context.Context, name string, id [16]byte) (*Handle, error) {
	for caughtUp := false; ; caughtUp = true {
		h, err := r.Acquire(ctx, name)
		if err != nil || id == [16]byte{} || h.entry.id == id {
			return h, err
		}
		h.Release()
		changed := fmt.Errorf("%w: %s has ID %x, expected %x", stream.ErrStreamChanged, name, h.entry.id, id)
		if caughtUp {
			return nil, changed
		}
		// A follower may still have the predecessor of the caller's stream.
		if err := r.mode.recheck(name, changed); err != nil {
			return nil, err
		}
	}
}

// checkIdentity returns stream.ErrNotFound or stream.ErrStreamChanged if the entry's stream is no
// longer the one in its directory. Operations that reach files by path call it first.
func (r *Registry) checkIdentity(e *entry) error {
	var err error
	if v, ok := e.view.(*stream.Reader); ok {
		var n *stream.Snapshot
		if n, err = v.Snapshot(); err == nil {
			_ = n.Close()
		}
	} else if e.directory != nil {
		now, statErr := os.Stat(r.dir(e.name))
		if errors.Is(statErr, os.ErrNotExist) {
			err = fmt.Errorf("%w: no stream %s", stream.ErrNotFound, e.name)
		} else if statErr == nil && !os.SameFile(now, e.directory) {
			err = fmt.Errorf("%w: %s", stream.ErrStreamChanged, e.name)
		}
	}
	if errors.Is(err, stream.ErrStreamChanged) || errors.Is(err, stream.ErrNotFound) {
		return err
	}
	return nil // the operation itself reports any other failure
}

// identityPeriod limits how often the wire handles of a stream check its directory: the system call costs more
// than a small append. They share the result, because each of many gateways appends less often than this.
const identityPeriod = time.Millisecond

// moved reports whether the directory of the stream in use was removed or replaced, and if so closes
// the stream. Only a writer needs this: a reader checks with each snapshot. The caller holds o.mu.
func (o *opened) moved() bool {
	if _, writes := o.use.View.(*stream.Stream); !writes {
		return false
	}
	e := o.use.entry
	if at := e.inPlace.Load(); o.checked && at != nil && time.Since(*at) < identityPeriod {
		return false
	}
	now := time.Now()
	if o.use.registry.outdated(e) {
		return true
	}
	o.checked = true
	e.inPlace.Store(&now)
	return false
}

// identity is the response to protocol.IdentityOnly. A read-only server on a node's directory serves
// that cluster's records, so it reports that cluster's ID. The staleness and the leader tell a
// client whether to look for another node.
func (s *Server) identity() map[string]any {
	id := s.cluster
	if id == "" && s.registry.ReadOnly() {
		id, _ = cluster.ID(s.registry.root) // most directories are not a node's
	}
	if id == "" {
		return map[string]any{}
	}
	staleness := int64(-1)
	if age, known := s.registry.Staleness(); known {
		staleness = age.Milliseconds()
	}
	view := map[string]any{"id": id, "staleness_ms": staleness}
	if node := s.registry.o.Node; node != nil {
		l := node.Leader()
		view["node"], view["leader"], view["term"] = node.ID(), l.Node, l.Term
		view["members"] = []map[string]any{{"id": l.Node, "service": l.Service}}
	}
	return map[string]any{"cluster": view}
}
