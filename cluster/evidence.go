package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
	"example.com/ledger/stream"
)

type principalKey struct{}

// WithPrincipal returns a context whose administrative actions the audit log attributes to principal.
// Without one, the leader's Options.Evidence.Principal is recorded.
func WithPrincipal(ctx context.Context, principal string) context.Context {
	return context.WithValue(ctx, principalKey{}, principal)
}

func principalOf(ctx context.Context) string {
	principal, _ := ctx.Value(principalKey{}).(string)
	return principal
}

// EnableEvidence starts tamper evidence for a stream, or for all partitions of a set, and signs and anchors the
// records that it has. It cannot be undone. Calling it again only signs, so it is safe to retry.
//
// Errors: those of CheckEvidence, ErrUnknown, stream.ErrNotFound, stream.ErrOption for a compacted stream or a
// single partition, and those of evidence.Log.Checkpoint.
func (n *Node) EnableEvidence(ctx context.Context, name string, s evidence.Start) error {
	e, l, err := n.lookup(ctx, name)
	if err != nil {
		return err
	}
	if l.set != [16]byte{} && l.name == name {
		return fmt.Errorf("%w: %s is one partition; a replicated set gets tamper evidence as a whole",
			stream.ErrOption, name)
	}
	if !l.evidence.Enabled {
		if err := n.CheckEvidence(ctx); err != nil {
			return err
		}
	}
	unlock, err := e.evidence.altering.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	s.Principal = cmp.Or(s.Principal, principalOf(ctx))
	return e.signAll(ctx, name, s)
}

// signAll signs a stream or each partition of a set, and first starts the evidence of those that lack it.
func (e *engine) signAll(ctx context.Context, name string, s evidence.Start) error {
	var logs []*evidence.Log
	for l := range e.catalog.group(name) {
		signer, err := e.startedSigner(ctx, l, s)
		if err != nil {
			return err
		}
		logs = append(logs, signer.log)
	}
	for _, log := range logs {
		if _, err := log.Checkpoint(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Evidence returns the tamper evidence of a stream or of one partition. Its reading methods work on any node and
// see what that node has applied: see Barrier. Those that sign need the leader, and otherwise fail with
// ErrNotLeader. Call Evidence again for each operation, because the leader may change.
//
// If the stream has no evidence, the Log's methods fail with evidence.ErrDisabled.
// Errors: stream.ErrNotFound, ErrDiverged, ctx's.
func (n *Node) Evidence(ctx context.Context, name string) (*evidence.Log, error) {
	return n.Pin(name, [16]byte{}).Evidence(ctx)
}

// Evidence is Node.Evidence for this stream only.
func (p Pinned) Evidence(ctx context.Context) (*evidence.Log, error) {
	n := p.n
	e, _, err := n.open(ctx, p.name)
	if err != nil {
		return nil, err
	}
	l := e.catalog.find(p.name)
	if l == nil {
		return nil, missing(p.name, false)
	}
	k, err := e.keeperOf(l)
	if err = cmp.Or(p.check(l.id), err); err != nil {
		return nil, err
	}
	if l.evidence.Enabled && n.led(ctx).Here {
		if s, err := k.signer(ctx); err == nil {
			return s.log, nil
		} else if !errors.Is(err, ErrNotLeader) {
			return nil, err
		}
	}
	// After a restart the files are ahead of the state, whose dictionary would seem to lack signed strings.
	var extra []state.EvidenceLog
	err = k.look(ctx, func(st *state.Stream) (err error) {
		extra, err = e.store.ExtraEvidence(st)
		return err
	})
	if err == nil && len(extra) > 0 {
		if err = n.caughtUp(ctx); err == nil {
			err = k.look(ctx, k.trimFiles)
		}
	}
	if err != nil {
		return nil, err
	}
	return k.reader(ctx)
}

// EvidenceStats returns the figures of a stream's tamper evidence without waiting, or nil if it has none.
// What is signed and anchored follows the log on every node. The other figures describe this node's work.
func (n *Node) EvidenceStats(name string) *stream.EvidenceStats {
	e := n.newest()
	if e == nil {
		return nil
	}
	l := e.catalog.find(name)
	if l == nil || !l.evidence.Enabled {
		return nil
	}
	if k, err := e.keeperOf(l); err == nil {
		return new(k.stats())
	}
	return &stream.EvidenceStats{Anchors: len(n.o.Evidence.Anchors), Error: errEngineEnded.Error()}
}

// HasEvidenceKey reports whether this node has a key with which to sign while it leads.
func (n *Node) HasEvidenceKey() bool { return len(n.o.Evidence.Keys) > 0 }
