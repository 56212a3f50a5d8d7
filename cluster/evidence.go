package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// tamperEvidence is a node's work on tamper evidence: it enables it, announces the node's keys and answers other
// nodes. What it knows of each stream must end with the engine, so that is in the engine's keepers.
//
// It does not change after Open and has no lock or goroutine of its own. Callers, the transport and the engine's
// tend run it. It takes the locks of keepers and keeper.
type tamperEvidence struct {
	node        evidenceNode
	o           *Options
	fsys        disk.FS
	roles       *roles
	level       *atomic.Uint32 // of the format
	replaced    *atomic.Uint64 // counts files for Status.Replaced
	readOptions func(*stream.Stream) stream.ReadOptions
}

// An evidenceNode is the part of a Node that tamperEvidence uses.
type evidenceNode interface {
	nodeView
	running() *engine
	open(ctx context.Context, name string) (*engine, *stream.Stream, error)
	caughtUp(ctx context.Context) error
	members() state.Members
	peers() []state.Member
	addressOf(node uint64) string
	callJSON(ctx context.Context, to uint64, r question, answer any) error
}

// EnableEvidence starts tamper evidence for a stream, or for all partitions of a set, and signs and anchors the
// records that it has. It cannot be undone. Calling it again only signs, so it is safe to retry.
//
// Errors: those of CheckEvidence, ErrUnknown, stream.ErrNotFound, stream.ErrOption for a compacted stream or a
// single partition, and those of evidence.Log.Checkpoint.
func (n *Node) EnableEvidence(ctx context.Context, name string, s evidence.Start) error {
	return n.evidence.enable(ctx, name, s)
}

func (t *tamperEvidence) enable(ctx context.Context, name string, s evidence.Start) error {
	e, l, err := t.node.lookup(ctx, name)
	if err != nil {
		return err
	}
	if l.set != [16]byte{} && l.name == name {
		return fmt.Errorf("%w: %s is one partition; a replicated set gets tamper evidence as a whole",
			stream.ErrOption, name)
	}
	if !l.evidence.Enabled {
		if err := t.check(ctx); err != nil {
			return err
		}
	}
	unlock, err := e.keepers.altering.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return e.keepers.signAll(ctx, name, s)
}

// signAll signs a stream or each partition of a set, and first starts the evidence of those that lack it.
func (ks *keepers) signAll(ctx context.Context, name string, s evidence.Start) error {
	var logs []*evidence.Log
	for l := range ks.e.catalog.group(name) {
		signer, err := ks.startedSigner(ctx, l, s)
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
	return p.n.evidence.logOf(ctx, p.name, p.id)
}

func (t *tamperEvidence) logOf(ctx context.Context, name string, id [16]byte) (*evidence.Log, error) {
	e, _, err := t.node.open(ctx, name)
	if err != nil {
		return nil, err
	}
	l := e.catalog.find(name)
	if l == nil {
		return nil, missing(name, false)
	}
	k, err := e.keepers.keeperOf(l)
	if err = cmp.Or(checkID(name, id, l.id), err); err != nil {
		return nil, err
	}
	if l.evidence.Enabled && t.node.led(ctx).Here {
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
		if err = t.node.caughtUp(ctx); err == nil {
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
func (n *Node) EvidenceStats(name string) *stream.EvidenceStats { return n.evidence.stats(name) }

func (t *tamperEvidence) stats(name string) *stream.EvidenceStats {
	e := t.node.newest()
	if e == nil {
		return nil
	}
	l := e.catalog.find(name)
	if l == nil || !l.evidence.Enabled {
		return nil
	}
	if k, err := e.keepers.keeperOf(l); err == nil {
		return new(k.stats())
	}
	return &stream.EvidenceStats{Anchors: len(t.o.Evidence.Anchors), Error: errEngineEnded.Error()}
}

// HasEvidenceKey reports whether this node has a key with which to sign while it leads.
func (n *Node) HasEvidenceKey() bool { return len(n.o.Evidence.Keys) > 0 }

// auditAdoption signs the intent to replicate each stream below root that has evidence. The first leader signs
// the outcome. So a stream that this node cannot sign is refused while it is still an ordinary one.
func auditAdoption(fsys disk.FS, root string, o evidence.Options) error {
	names, _ := streamsIn(fsys, root) // adopt reports the errors
	var infos []stream.Info
	for _, name := range names {
		p, err := planAdoption(fsys, root, name)
		if err != nil {
			return fmt.Errorf("stream %s: %w", name, err)
		}
		infos = append(infos, p.infos...)
	}
	var refusals []error // all at once: after a restore, each needs a new generation
	for _, info := range infos {
		if !info.Evidence || info.Durability == stream.Replicated { // an earlier attempt has signed it
			continue
		}
		refusals = append(refusals, signAdoption(fsys, info, o))
	}
	if err := errors.Join(refusals...); err != nil {
		return fmt.Errorf("a stream with tamper evidence is adopted only by a node that can sign it: %w", err)
	}
	return nil
}

func signAdoption(fsys disk.FS, info stream.Info, o evidence.Options) error {
	r, err := stream.OpenReaderWith(info.Dir, stream.ReadOptions{FS: fsys})
	if err != nil {
		return err
	}
	log, err := evidence.Host{FS: fsys, Adopting: true}.Open(r, o)
	if err == nil {
		info.Durability, info.SyncEvery, info.Backlog = stream.Replicated, 0, stream.Backlog{}
		_, err = log.Begin(context.Background(),
			stream.Action{Kind: stream.ActionAlter, Reason: "adopted by a cluster", After: info})
	}
	return errors.Join(err, r.Close())
}
