package cluster

// The leader computes a stream's kept.json before it logs a drop or an expiry, and logs the file first. The state
// refuses to end records that the file does not include. Every node then has the file, and so has every checkpoint of
// the log. The records that the file has seen are committed, and come before it in the log.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"slices"
	"sync"
	"time"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/host"
	"example.com/ledger/stream"
)

const (
	// keptBytesMax bounds the files of all streams, which are in memory and in each checkpoint of the log.
	keptBytesMax = 256 << 20
	// keptPieceBytes is small, so that appends do not queue behind a piece.
	keptPieceBytes = 128 << 10
	// carryRetry is how long a standing policy waits after its state has failed.
	carryRetry = time.Minute
)

// keptStates is a node's work on the files kept.json. It holds listed.carrying from reading a file to replacing it.
type keptStates struct {
	node    nodeView
	carrier host.Carrier
	log     *slog.Logger

	mu       sync.Mutex
	failures map[[16]byte]carryFailures // by stream ID
}

type carryFailures struct {
	count uint64
	retry time.Time
}

// remoteOf is host.Carrier.Remote.
func (t *tiering) remoteOf(_ context.Context, dir string) host.Remote {
	if t.o.Tier == nil {
		return nil
	}
	return t.o.Tier.Open(dir, t.cluster, t.paceUpload)
}

// A loggedState is a stream's kept.json at one entry of the log.
type loggedState struct {
	e *engine
	l *listed

	content        []byte // nil if there is no file
	revision       uint64
	hasCheckpoints bool
	hasBucket      bool
	deleted        []journal.Range // see state.Stream.Deleted
	othersBytes    int             // of the other streams' files
}

// withState calls f while nobody else on this node replaces the stream's file.
func withState(ctx context.Context, e *engine, l *listed, f func(loggedState) error) error {
	unlock, err := l.carrying.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	now := loggedState{e: e, l: l}
	err = e.lookAt(ctx, l.number, func(s *state.State, st *state.Stream) error {
		now.content, now.revision = st.KeptFile(), st.Carried.Revision
		now.hasCheckpoints, now.hasBucket = st.Carried.Reach.HasCheckpoints, st.Tier.Settings != ""
		now.deleted = st.Deleted()
		for _, other := range s.Streams() {
			if other != st {
				now.othersBytes += len(other.KeptFile())
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return f(now)
}

// change is replace for a user's change, which the audit log of a stream with tamper evidence records first.
func (old loggedState) change(ctx context.Context, content []byte, reason, principal string) error {
	if bytes.Equal(content, old.content) {
		return nil
	}
	a := &audit{principal: principal}
	err := a.begin(ctx, old.e, old.l, func(*keeper) (stream.Action, error) {
		return stream.Action{Kind: stream.ActionState, Reason: reason,
			OldState: statefile.Digest(old.content), NewState: statefile.Digest(content)}, nil
	})
	if err != nil {
		return err
	}
	return a.end(old.replace(ctx, a, content, false))
}

// replace logs the file that follows.
func (old loggedState) replace(ctx context.Context, a *audit, content []byte, isAdvance bool) error {
	if bytes.Equal(content, old.content) {
		return nil
	}
	f, err := statefile.Decode(metafile.StateFile, content, metafile.FormatID(old.l.id))
	if err != nil {
		return err
	}
	if total := old.othersBytes + len(content); total > keptBytesMax && len(content) > len(old.content) {
		return fmt.Errorf("%w: the kept state of all streams would have %d bytes, and a cluster's limit is 256 MiB",
			stream.ErrOption, total)
	}
	reach := state.ReachOf(f)
	if err := old.e.checkSeen(reach); err != nil {
		return err
	}
	piece := state.KeptPiece{Revision: old.revision}
	for piece.Data = range slices.Chunk(content, keptPieceBytes) {
		if piece.Offset+len(piece.Data) == len(content) {
			piece.Reach, piece.Sum, piece.IsAdvance = &reach, crc32.ChecksumIEEE(content), isAdvance
		}
		err := a.propose(ctx, old.e, old.l.name, command.Command{Kind: command.Carry, Stream: old.l.number}, piece)
		if err != nil {
			return err
		}
		piece.Offset += len(piece.Data)
	}
	return nil
}

// checkSeen refuses checkpoints that this node has computed from other records than a majority has. Those may be in any
// partition, or in a second stream.
func (e *engine) checkSeen(r state.Reach) error {
	for _, l := range e.catalog.where(func(l *listed) bool { return r.Seen[metafile.FormatID(l.id)] > 0 }) {
		if err := e.health.diverged(l.number); err != nil {
			return fmt.Errorf("%s: %w", l.name, err)
		}
	}
	return nil
}

// isOff reports whether a user has erased the state.
func (old loggedState) isOff() bool {
	f, _ := statefile.Decode(metafile.StateFile, old.content, metafile.FormatID(old.l.id)) // the carrier reports the error
	return f.IsOff
}

// carry logs the checkpoints that include the due records of a stream, and reports whether it may have any.
func (k *keptStates) carry(ctx context.Context, e *engine, l *listed, due []stream.Range) (isKept bool, err error) {
	err = withState(ctx, e, l, func(old loggedState) error {
		st := e.store.Stream(l.number)
		if st == nil {
			return missing(l.name, false)
		}
		isKept = old.hasCheckpoints || (old.deleted == nil && !old.isOff() && k.carrier.Begins(st.Info()))
		if !isKept {
			return nil
		}
		return k.noteOutcome(ctx, l, k.advance(ctx, old, st.Info(), due))
	})
	return isKept, err
}

func (k *keptStates) advance(ctx context.Context, old loggedState, info stream.Info, due []stream.Range) error {
	e, l := old.e, old.l
	// The carrier reads the files of all partitions, which may have been lost.
	err := e.lookAt(ctx, l.number, func(_ *state.State, st *state.Stream) (err error) {
		for _, member := range st.Group() {
			err = errors.Join(err, e.store.WriteKept(member))
		}
		return err
	})
	if err != nil {
		return err
	}
	content, err := k.carrier.Carry(ctx, info, due)
	if err != nil || content == nil {
		return err
	}
	if err := k.requireLevel(ctx); err != nil {
		return err
	}
	return old.replace(ctx, new(audit), content, true)
}

// noteOutcome counts and explains a failure of the checkpoints themselves.
func (k *keptStates) noteOutcome(ctx context.Context, l *listed, err error) error {
	isOfCluster := func(kind error) bool { return errors.Is(err, kind) }
	passing := []error{ErrNotLeader, ErrBusy, ErrUnknown, ErrClosed, state.ErrKeptChanged}
	if ctx.Err() != nil || slices.ContainsFunc(passing, isOfCluster) {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	count := k.failures[l.id].count
	if err != nil {
		k.failures[l.id] = carryFailures{count + 1, time.Now().Add(carryRetry)}
		return statefile.NotCarried(err)
	}
	if count > 0 {
		k.failures[l.id] = carryFailures{count: count}
	}
	return nil
}

func (k *keptStates) failuresOf(id [16]byte) carryFailures {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.failures[id]
}

func (k *keptStates) requireLevel(ctx context.Context) error {
	return k.node.requireLevel(ctx, state.LevelTables, "kept positions and orders")
}

// CheckKeeping returns ErrLevel if the cluster cannot keep positions and orders yet.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (n *Node) CheckKeeping(ctx context.Context) error { return n.kept.requireLevel(ctx) }

// StateErrors returns how often this node has failed to carry the positions and orders of a stream forward.
func (n *Node) StateErrors(name string) uint64 {
	if e := n.newest(); e != nil {
		if l := e.catalog.find(name); l != nil {
			return n.kept.failuresOf(l.id).count
		}
	}
	return 0
}

// Keep adds the checkpoints of a file in the format of kept.json to those of a plain stream or a partition. For
// principal, see Node.Alter.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func (n *Node) Keep(ctx context.Context, name string, content []byte, principal string) error {
	e, l, err := n.find(ctx, name)
	if err == nil {
		err = errors.Join(n.kept.requireLevel(ctx), n.room())
	}
	if err != nil {
		return err
	}
	id := metafile.FormatID(l.id)
	added, err := statefile.Decode("the new checkpoints", content, id)
	if err != nil {
		return err
	}
	unlock, err := l.retaining.lock(ctx) // no drop is logged between the check and the file
	if err != nil {
		return err
	}
	defer unlock()
	return withState(ctx, e, l, func(old loggedState) (err error) {
		f := statefile.File{Stream: id}
		if old.content != nil {
			if f, err = statefile.Decode(metafile.StateFile, old.content, id); err != nil {
				return err
			}
		}
		if !f.Add(added, old.deleted, old.hasBucket) {
			return fmt.Errorf("%w: retention has overtaken the query; run it again", stream.ErrBusy)
		}
		next, err := f.Encode()
		if err != nil {
			return err
		}
		return old.change(ctx, next, added.Addition(), principal)
	})
}

// EraseState erases the positions and orders that retention has carried forward in a stream or a set, and keeps it from
// carrying any: see stream.Change. For principal, see Node.Alter. Errors: ErrNotLeader, ErrBusy, ErrUnknown, ErrLevel,
// stream.ErrNotFound.
func (n *Node) EraseState(ctx context.Context, name, principal string) error {
	return n.each(ctx, name, func(e *engine, l *listed) error {
		if err := n.kept.node.requireLevel(ctx, state.LevelKept, "erasing the kept state"); err != nil {
			return err
		}
		erased, err := statefile.File{Stream: metafile.FormatID(l.id), IsOff: true}.Encode()
		if err != nil {
			return err
		}
		err = withState(ctx, e, l, func(old loggedState) error {
			return old.change(ctx, erased, statefile.Erasure, principal)
		})
		if err != nil {
			return err
		}
		return n.kept.noteOutcome(ctx, l, nil)
	})
}

// alterState erases the checkpoints if a valid change asks for that, and otherwise refuses one that would end them.
func (n *Node) alterState(ctx context.Context, e *engine, l *listed, name, principal string, c stream.Change) error {
	st := e.store.Stream(l.number)
	if st == nil {
		return missing(name, false)
	}
	old := st.Info()
	next, err := old.With(c)
	switch {
	case err == nil && c.NoState:
		return n.EraseState(ctx, name, principal)
	case err == nil:
		return n.kept.carrier.CheckChange(old, next)
	case c.NoState:
		return err
	}
	return nil // the log refuses the change
}
